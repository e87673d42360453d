"""Parser for regedit actions in prose: `set Port to 8080`, `right-click it, Rename, type Old`.

A state machine follows the phrases of a sentence: the operator selects a value or key, then changes it. The output
is PowerShell commands, which keep a value's type as regedit does. Known registry names determine where a key path
ends and which word is a value name.

Start at `RegeditState.edit`: it opens the key that a sentence names, splits the rest into phrases, and passes each to
`_parse_phrase`. For a phrase, an empty list means that it changes nothing, and None that it is not understood.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence

from failsim.json_types import Frozen
from failsim.registry import EMPTY, KeyTree
from failsim.scripts.tickets.cluster_actions import quoted
from failsim.scripts.tickets.document.attachments import REG_FILE_NAME
from failsim.scripts.tickets.lexicon import make_word_set
from failsim.scripts.tickets.verbs import VERBS
from failsim.syntax import lazy_re as re

_ROOT = re.compile_nocase(r"(?P<quote>[`\"']?)\b(?:HKEY_LOCAL_MACHINE|HKLM):?\\(?P<behind>.+)", re.DOTALL)
_PATH_END = re.compile_nocase(
    r"\s*(?:,|;|:\s|->|=|\s>\s|\u2192|\s\s|\.\s|[.:]?\Z|\s(?:and|set|change|create|delete|to|from|on|is|for|with|then)\s|\s[(|])"
)
"""The end of a key path whose names are unknown. One space does not end it, because a name may contain spaces."""

_IMPORTS = make_word_set("import merge apply load run execute double-click right-click open")
_THE_FILE = make_word_set("it this file following below attached attachment them")

LEAVES = re.compile_nocase(r"\b(?:close|exit|quit|leave)\b")
"""Verbs that close regedit."""


# An arrow, quoted text, a punctuation mark, or a word. A period or colon inside a word belongs to it: `D:\app.log`.
_TOKEN = re.compile(
    r"(?P<arrow>->|=>|\u2192)|[`\"'\u201c\u2018](?P<quoted>[^`\"'\u201d\u2019]*)[`\"'\u201d\u2019](?!\w)"
    r"|(?P<sign>[=,;>|]|[:.](?=\s|\Z))|(?P<word>(?:(?!->|=>|[.:](?:\s|\Z))[^\s,;()=>|\u2192`\"\u201c\u201d])+)"
)
_NEED_DATA = ("set", "change", "update")
"""Unlike "modify" and "edit", these verbs do not also mean opening a value in regedit."""


class EditToken(Frozen):
    """A word or punctuation mark. Quoted text is always a name or data."""

    text: str
    quoted: bool = False

    @property
    def said(self) -> str:
        """The lowercase text, with a past-tense verb in its base form; empty if quoted."""
        if self.quoted:
            return ""
        verb = VERBS.get(self.text.lower())
        return verb.base if verb is not None and verb.form == "past" else self.text.lower()


_ARROWS = frozenset(("->", "=>", "\u2192", "="))
_TO = make_word_set("to at as with")
_LOOSE_PREPOSITIONS = make_word_set("in on into by :")
"""Other words that may precede new data, if the value name is known."""

_SETS = make_word_set("""
    set change modify edit raise increase lower decrease reduce bump adjust update switch toggle flip configure
    correct turn point reset alter amend replace fix give
""")
_PUTS = make_word_set("enter type put write fill insert input")
_CHOOSES = make_word_set("""
    right-click double-click rightclick doubleclick click select choose open highlight find locate pick expand
    press hit right double
""")
_CALLS = make_word_set("name named call called")
_DELETES = frozenset(("delete", "remove"))
_ADDS = frozenset(("add", "create", "new"))
_RENAMES = frozenset(("rename",))
_VERBS = _SETS | _PUTS | _CHOOSES | _CALLS | _DELETES | _ADDS | _RENAMES

_FILLERS = make_word_set("""
    the a an value values data entry setting parameter registry of its existing back new current please now box
    field up it item this that subkey key for into you we i be again dialog menu button window our your afterwards
    then also following these manually finally first next in on under side pane left-hand right-hand
""")
_SEPARATORS = make_word_set(", ; > | . and then")
_INTO = make_word_set("for into in at as to")
# The text after a key, if it continues the phrase before the key: `set Port in KEY to 8080`.
_CONTINUES = re.compile_nocase(r"\W*(?:back\s+)?(?:to|from|at|as|in|:|=|->|=>|\u2192)\s")
_BUTTONS = make_word_set("""
    ok yes modify edit decimal hexadecimal base confirm apply menu regedit from context with click
""")
"""Buttons and menu items, which are not names."""

_NO_EDIT = make_word_set("""
    baseline gpo policy policies configmgr sccm intune ansible script installer wizard not never don't no if
    unless check verify ensure sure must should was were whether otherwise maybe
""")
"""Words that rule out a plain edit."""

_KEYS = frozenset(("key", "subkey"))
_TYPES = {
    **dict.fromkeys(("dword", "reg_dword"), "DWord"),
    **dict.fromkeys(("qword", "reg_qword"), "QWord"),
    **dict.fromkeys(("string", "reg_sz"), "String"),
    **dict.fromkeys(("expandable", "reg_expand_sz"), "ExpandString"),
}
_STATES = make_word_set("offline online stopped started running manual automatic disabled enabled")
"""States of a service or resource, which are set in other tools."""

_BITS = re.compile_nocase(r"\(?(?:32|64)[- ]bit\)?")
_FORMER = re.compile_nocase(
    r"\((?:(?:it\s+)?was|previously|formerly|currently|(?:old|default)(?:\s+value)?(?:\s+is|\s+was)?):?\s+"
    r"(?!offline|stopped|down|passive)[^\s()]+\)"
)
"""The data that a value had: `set Port to 8080 (was 80)`."""

_PLACE = re.compile_nocase(r"\A\W*\bon\s+(?:(?:the|both|all)\s+)?[\w-]+(?:\s+nodes?\b)?")
_LEADS_TO = re.compile_nocase(
    r"\s(?:in|under|below|of|at|within|(?<=values\s)to)(?:\s+the)?(?:\s+registry)?(?:\s+key)?\s*\Z"
)
"""The text before a key (`_PLACE`: after it): `change Port in KEY on DB1 to 8080`."""

_ASSIGNMENT_AFTER = re.compile_nocase(
    r"\W*?(?:=|->|=>|\u2192|:?\s*[^\s,;]+\s*(?:->|=>|\u2192)|(?:back\s+)?(?:to|from)\s)"
)
r"""The text after a path that ends in a value name: `...\Spooler\Port = 8080`."""


_COLUMNS = {
    **dict.fromkeys(("key", "path", "location", "hive", "subkey"), "key"),
    **dict.fromkeys(("name", "entry", "parameter", "setting"), "name"),
    **dict.fromkeys(("new", "to", "target", "after", "data", "should", "set", "desired"), "new"),
    **dict.fromkeys(("old", "from", "current", "before", "default", "was", "is"), "old"),
    "type": "type",
    "value": "value",
}


def classify_columns(cells: Sequence[str]) -> list[str]:
    """Return each column's meaning, given headers such as `Value | Old | New` or `Name | Value`."""
    headers = [cell.lower() for cell in cells]
    has_dates = any("until" in header for header in headers)  # `until 31 March | from 1 April`

    meanings = []
    for header in headers:
        if "until" in header or re.match(r"roll[- ]?back|back[- ]?out", header):
            meanings.append("old")
        elif has_dates and "from" in header:
            meanings.append("new")
        else:
            words = re.findall(r"[a-z]+", header)
            meanings.append(next((_COLUMNS[word] for word in words if word in _COLUMNS), ""))

    # `Value` is the data if another column has the name, and otherwise the name.
    value_meaning = "new" if "name" in meanings else "name"
    return [value_meaning if meaning == "value" else meaning for meaning in meanings]


class KeyMention(Frozen):
    """A key in a sentence, relative to HKEY_LOCAL_MACHINE, with the text before and after it."""

    key: str
    before: str
    behind: str


def _join_click_path(text: str, tree: KeyTree) -> str:
    """Convert a click path such as `HKEY_LOCAL_MACHINE > SOFTWARE > Contoso` to a key path."""
    root = re.search_nocase(
        r"\b(?:HKEY_LOCAL_MACHINE|HKLM)(?=\s*(?:>|,|/|->|\u2192|\u00bb)\s*(?:SOFTWARE|SYSTEM)\b)", text
    )
    if root is None:
        return text

    path = root[0]
    rest = text[root.end() :]
    while step := re.match(r"\s*(?:>|,|/|->|\u2192|\u00bb|and)\s*(?P<name>[\w-]+(?:[ .][\w-]+)*)", rest):
        # Take the longest known subkey. Below a key without known subkeys, take all the words of this step.
        names = [name for name, _ in tree.keys if re.match_nocase(rf"{re.escape(name)}(?![\w-])", step["name"])]
        name = max(names, key=len, default=None if tree.keys else step["name"])
        if name is None:
            break
        path = rf"{path}\{name}"
        rest = rest[step.start("name") + len(name) :]
        tree = tree.keys.get(name) or EMPTY
    return f"{text[: root.start()]}{path}{rest}"


def find_key_mention(text: str, tree: KeyTree = EMPTY) -> KeyMention | None:
    """Return the first key in a text. `tree`: the registry as far as it is known."""
    text = _join_click_path(text, tree)
    root = _ROOT.search(text)
    if root is None:
        return None

    behind = root["behind"]
    quote = root["quote"]
    if quote and quote in behind:
        key, _, rest = behind.partition(quote)
    else:
        # A path that leaves the known keys ends at the first separator, such as a comma or `and`.
        end = _measure_known_path(behind, tree)
        if not end or behind.startswith("\\", end):
            separator = _PATH_END.search(behind, end)
            end = separator.start() if separator else len(behind)
        key = behind[:end]
        rest = behind[end:]
    return KeyMention(key.strip().rstrip("\\. "), text[: root.start()], rest)


def strip_key_mention(text: str) -> str:
    """Return a sentence without its key and the node that follows the key."""
    named = find_key_mention(text)
    return text if named is None else f"{_LEADS_TO.sub(' ', f' {named.before}')} {_PLACE.sub('', named.behind)}"


def _measure_known_path(text: str, tree: KeyTree) -> int:
    """Return the length of the longest prefix that is an existing key. Names may contain spaces."""
    at = 0
    while True:
        rest = text[at:]
        prefixes = (name for name, _ in tree.keys if rest.lower().startswith(name.lower()))
        name = max(
            (prefix for prefix in prefixes if not re.match(r"[\w-]", rest[len(prefix) :])), key=len, default=None
        )
        if name is None:
            return max(0, at - 1)  # without the last backslash
        tree = tree.keys.get(name) or EMPTY
        at += len(name)
        if text[at : at + 1] != "\\":
            return at
        at += 1


def parse_import(text: str, file: str = "") -> str | None:
    """Parse a `.reg` import such as `double-click port.reg and confirm`. `file`: the file that `it` means."""
    words = _words(_tokenize(text))
    file_name = REG_FILE_NAME.search(text)
    verb_index = next((place for place, word in enumerate(words) if word in _IMPORTS), None)
    if verb_index is None or not _NO_EDIT.isdisjoint(words):
        return None
    if file_name is None and (not file or _THE_FILE.isdisjoint(words[verb_index:])):
        return None
    return f'reg import "{file if file_name is None else file_name[0]}"'


class RegeditState:
    """The state of regedit: the open `key`, and the `chosen` value or subkey.

    `makes`: the type of the value being created, `Key`, `New` (the type is not stated yet), or "".
    `renames`: the next input is a new name. `went`: the last sentence only navigated or selected.
    """

    def __init__(self, tree: KeyTree = EMPTY) -> None:
        self.tree = tree
        self.key = self.chosen = self.makes = ""
        self.renames = self.went = False

    def go(self, key: str) -> None:
        self.key = key
        self.chosen = ""
        self.makes = ""
        self.renames = False

    def knows(self, name: str) -> bool:
        """Return whether the open key has a value with this name."""
        return self._open_tree.values.get(name) is not None

    def edit(self, text: str) -> list[str]:
        """Return the commands for a sentence; empty if it is not understood or changes nothing."""
        self.went = False
        mention = find_key_mention(text, self.tree)
        if mention is not None:
            text = self._open_key(mention)
        if not self.key:
            return []

        before = (self.key, self.chosen, self.makes, self.renames)
        known = self.known
        commands: list[str] = []
        verb = ""
        for phrase in _split_phrases(_tokenize(_FORMER.sub(" ", _BITS.sub(" ", text)))):
            words = _words(phrase)
            inherited_verb = verb if verb in _SETS else ""  # `change Port to 1 and Mode to 2`
            verb = next((word for word in words if word in _VERBS), inherited_verb)
            has_foreign_verb = any(word in VERBS and word not in _VERBS and word not in known for word in words)
            parsed = None if _NO_EDIT.intersection(words) or has_foreign_verb else self._parse_phrase(phrase, verb)
            if parsed is None:  # one such phrase cancels the whole sentence
                self.key, self.chosen, self.makes, self.renames = before
                return []
            commands += parsed

        self.went = not commands and before != (self.key, self.chosen, self.makes, self.renames)
        return commands

    def row(self, cells: dict[str, str]) -> str | None:
        """Return the command for a table row, given its cells by column meaning; None if it is incomplete."""
        named = find_key_mention(cells.get("key", ""), self.tree)
        if named is not None:
            self.go(named.key)
        if not self.key or not cells.get("name") or "new" not in cells:
            return None
        kind = _TYPES.get(cells.get("type", "").lower(), self.makes if self.makes in _TYPES.values() else "")
        return self._set(cells["name"], cells["new"]) + (f" -Type {kind}" if kind else "")

    def _open_key(self, mention: KeyMention) -> str:
        """Open the key that a sentence names, and return the remaining text.

        If the sentence deletes, renames or sets the last name of the path, open its parent and keep that name.
        """
        behind = _PLACE.sub("", mention.behind)
        before = _LEADS_TO.sub(" ", mention.before)
        parent, _, name = mention.key.rpartition("\\")
        tokens_before = _tokenize(before)
        words_before = _words(tokens_before)

        # The last name of the path can be the object only if the sentence has no other before it.
        if parent and not _drop_buttons(_select_names(tokens_before)):
            last_verb = next((word for word in reversed(words_before) if word in _VERBS), "")
            if last_verb in _DELETES | _RENAMES and "values" not in words_before:
                self.go(parent)
                return f"{before} {'' if self._open_tree.values.get(name) else 'key'} `{name}` {behind}"

            words_after = _words(_tokenize(behind))
            assigns = _ASSIGNMENT_AFTER.match(behind) and len(words_after) > 1 and words_after[1] not in VERBS
            if assigns and self.tree.at(mention.key.split("\\")) is None:
                self.go(parent)
                return f"{before} `{name}` {behind}"

        self.go(mention.key)
        is_one_phrase = _CONTINUES.match(behind) or (words_before and words_before[-1] in _VERBS)
        return f"{before} {behind}" if is_one_phrase else f"{before} ; {behind}"

    def _parse_phrase(self, phrase: Sequence[EditToken], verb: str) -> list[str] | None:
        """Return the commands for one phrase; None if it is not understood and could change something.

        In `set Port to 8080`, the pivot is `to`; `left` and `right` are the names and data on its two sides.
        """
        known = self.known
        words = _words(phrase)
        pivot = _find_pivot(phrase, verb, known)
        start = words.index(verb) if verb in words[:pivot] else 0
        left = _select_names(phrase[start:pivot], known)
        right = _select_names(phrase[pivot + 1 :], known)

        # The first rule that fits decides. A rename or a creation in progress takes phrases that would otherwise edit.
        if "rename" in words or (self.renames and verb in _PUTS):
            return self._rename(left, right)
        if verb in _PUTS and left and right:
            if left[0].lower() in known and right[0].lower() not in known:  # `enter Port as 8080`
                return [self._set(left[0], right[0])]
            return [self._set(right[0], left[0])]  # `enter 8080 for Port`
        if verb in _PUTS and left and self.chosen:  # `type 8080`
            return [self._set(self.chosen, left[0])]
        if verb in _DELETES:
            return self._delete(left, words)
        if verb in _ADDS or self.makes or _TYPES.keys() & words:
            return self._create(words, left, right, verb)
        if right and (verb in _SETS or words[pivot] in _ARROWS):
            return self._parse_assignment(left, right[0], arrow=words[pivot] in _ARROWS)
        if verb == "give" and len(left) == 2:  # `give Port the value 8080`
            return [self._set(*left)]
        if verb in _CHOOSES | _SETS:
            return self._select(_drop_buttons(left), verb)

        may_change = VERBS.keys() & words or any(name.lower() in known for name in left)
        return None if may_change else []

    def _select(self, names: list[str], verb: str) -> list[str] | None:
        """Select the value or subkey that a phrase names. Return None if it names several, or lacks new data."""
        if len(names) > 1 or (names and verb in _NEED_DATA):
            return None
        if names:
            self.chosen = names[0]
        return []

    def _parse_assignment(self, left: list[str], data: str, *, arrow: bool) -> list[str] | None:
        """Parse `Port: 80 -> 8080` or `change the Port to 8080`; None if the value name is unclear."""
        names = [name for name in left if name.lower() in self.known] or left
        if not names and self.chosen:
            names = [self.chosen]
        if len(names) != 1 and not (arrow and len(names) == 2):  # before an arrow, the second is the old data
            return None
        if data.lower() in _STATES and names[0].lower() not in self.known:
            return None
        return [self._set(names[0], data)]

    def _create(self, words: list[str], left: list[str], right: list[str], verb: str) -> list[str] | None:
        """Create a value or key, whose name and data may come later."""
        # `New > DWORD Value > Port` arrives as three phrases, so `makes` remembers the kind until the name comes.
        value_type = next((_TYPES[word] for word in words if word in _TYPES), "")
        says_key = _KEYS.intersection(words)
        if verb in _ADDS or value_type or not self.makes:
            self.makes = value_type or ("Key" if says_key else "New")
            self.chosen = ""
        elif says_key and self.makes == "New":
            self.makes = "Key"

        names = _drop_buttons(left)
        if not names:
            return []
        if len(names) > 1 or self.makes == "New" or ("values" in words and not right):
            return None

        kind = self.makes
        self.makes = ""
        if kind == "Key":
            self.go(rf"{self.key}\{names[0]}")
            return [f"New-Item -Path {self._path()}"]
        self.chosen = names[0]
        default = "0" if kind.endswith("Word") else ""
        data = right[0] if right else default
        return [f"{self._set(self.chosen, data)} -Type {kind}"]

    def _rename(self, left: list[str], right: list[str]) -> list[str] | None:
        """Rename an item, or select it for renaming. Return None if the new name is missing."""
        if not right and not self.renames:
            self.chosen = left[0] if left else self.chosen
            self.renames = True
            return []
        if not right and not left:
            return None

        # `rename Port to Old` has both names. `rename it to Old` and a later `type Old` have only the new one.
        old = left[0] if right and left else self.chosen
        new = (right or left)[0]
        self.renames = False
        self.chosen = new
        if self._is_key(old):
            path = self._path(old)
            if self._is_open_key(old):
                self.key = "\\".join([*self.key.split("\\")[:-1], new])
            return [f"Rename-Item -LiteralPath {path} -NewName {quoted(new)}"]
        return [f"Rename-ItemProperty -LiteralPath {self._path()} -Name {quoted(old)} -NewName {quoted(new)}"]

    def _delete(self, names: list[str], words: list[str]) -> list[str] | None:
        """Delete the named or selected item. Return None if it is unclear which one is meant."""
        name = names[0] if names else self.chosen
        says_key = _KEYS.intersection(words)
        if len(names) > 1 or not (name or says_key):
            return None
        if says_key or self._is_key(name):
            return [f"Remove-Item -LiteralPath {self._path(name)} -Recurse"]
        if self._open_tree.values.get(name) or "value" in words or self.chosen:
            return [f"Remove-ItemProperty -LiteralPath {self._path()} -Name {quoted(name)}"]
        return None

    @property
    def _open_tree(self) -> KeyTree:
        """The known content of the open key."""
        return self.tree.at(self.key.split("\\")) or EMPTY

    @property
    def known(self) -> set[str]:
        """The value and subkey names of the open key, in lowercase."""
        return {name.lower() for names in (self._open_tree.values, self._open_tree.keys) for name, _ in names}

    def _is_open_key(self, name: str) -> bool:
        """Return whether a name means the open key itself, as an empty name does."""
        return not name or name.lower() == self.key.split("\\")[-1].lower()

    def _is_key(self, name: str) -> bool:
        return self._is_open_key(name) or self._open_tree.keys.get(name) is not None

    def _path(self, name: str = "") -> str:
        """Return the key, or one below it, for PowerShell."""
        below = "" if self._is_open_key(name) else f"\\{name}"
        return quoted(f"HKLM:\\{self.key}{below}")

    def _set(self, name: str, data: str) -> str:
        return f"Set-ItemProperty -LiteralPath {self._path()} -Name {quoted(name)} -Value {quoted(data)}"


def _tokenize(text: str) -> list[EditToken]:
    matches = _TOKEN.finditer(text)
    return [EditToken(match[0]) if match["quoted"] is None else EditToken(match["quoted"], True) for match in matches]


def _words(tokens: Iterable[EditToken]) -> list[str]:
    """Return the normalized word of each token, for comparison with keywords."""
    return [token.said for token in tokens]


def _drop_buttons(names: list[str]) -> list[str]:
    return [name for name in names if name.lower() not in _BUTTONS]


def _split_phrases(tokens: Sequence[EditToken]) -> Iterator[Sequence[EditToken]]:
    """Split a sentence into phrases at commas and `and`."""
    begin = 0
    for place, token in enumerate((*tokens, EditToken(","))):
        next_word = tokens[place + 1].said if place + 1 < len(tokens) else ""
        is_menu_arrow = token.said in _ARROWS and (place == begin or next_word in _ARROWS | _SEPARATORS | _VERBS)
        if token.said in _SEPARATORS or is_menu_arrow:
            if place > begin:
                yield tokens[begin:place]
            begin = place + 1


def _find_pivot(phrase: Sequence[EditToken], verb: str, known: Collection[str]) -> int:
    """Return the index of the token before the new data (or the name, in `enter 8080 for Port`), else the length."""
    words = list(enumerate(_words(phrase)))
    arrows = [place for place, word in words if word in _ARROWS]
    if arrows:
        return arrows[-1]

    prepositions = _INTO if verb in _PUTS else _TO
    for place, word in words:
        if word in prepositions and _select_names(phrase[place + 1 :], known):
            return place

    loose = [place for place, word in words if word in _LOOSE_PREPOSITIONS]
    if loose and any(token.text.lower() in known for token in phrase):
        return loose[-1]
    return len(phrase)


def _select_names(tokens: Iterable[EditToken], known: Collection[str] = ()) -> list[str]:
    """Return the names and data: quoted text and non-keywords, up to `from`."""
    names: list[str] = []
    for token in tokens:
        if token.said == "from":
            break
        is_keyword = token.said in _FILLERS | _VERBS | _TYPES.keys() or re.fullmatch(r"\W", token.text)
        if token.quoted or token.said in known or not is_keyword:
            names.append(token.text)
    return names
