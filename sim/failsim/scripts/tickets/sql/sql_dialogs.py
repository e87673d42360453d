"""The meaning of a sentence in SQL Server Configuration Manager or SSMS, given what is selected there.

A sentence is split into phrases of at most one verb. Each phrase navigates, edits one box, or controls a service.
A box is a field of a dialog, such as TCP Port. A switch is a startup parameter, such as `-T1222`.
A verb is a key of `sql_words.VERB_CLASSES`, so `click` also stands for "select", and `set` for "change".
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from failsim.commands.arguments import ClusterNames, find_name
from failsim.scripts.tickets.items import ParameterEdit, ServiceControl, SqlAction
from failsim.scripts.tickets.sql.sql_words import SERVICE_VERBS, Kind, Word, list_instance_names
from failsim.sql_server.display_names import BOXES, Box, SqlTool
from failsim.sql_server.settings import PROTOCOLS, SETTINGS, Setting, SettingData, address_setting, static_port

STARTUP = "startup parameters"
"""The subject of a `ParameterEdit`. Other subjects are the titles of settings."""

_BOXES = {box.setting: box for box in BOXES}
_OBJECTS = (Kind.BOX, Kind.ENABLED, Kind.PARAMETERS, Kind.SWITCH, Kind.VALUE, Kind.OK)
_EDITS = ("set", "type", "add", "remove", "enable", "disable", "ensure")
_FILE_SWITCHES = ("-d", "-e", "-l")
"""The startup parameters that name a file. An instance has one of each."""


class NotUnderstoodError(Exception):
    """The words are known, but not their combination."""


@dataclass
class Selection:
    """The current selection in the tool, which carries over from one sentence to the next.

    `box`, `protocol`: keys of `SETTINGS`. `switch`: a startup parameter. `service`: `engine` or `agent`.
    `verb`: the verb that introduced a list. `buttons`: the clicks that only complete the last step.
    `unsupported`: a page is open whose boxes have the same names but another meaning, such as Client Protocols.
    """

    tool: SqlTool | None = None
    instance: str = ""
    server: str = ""
    service: str = ""
    protocol: str = ""
    address: str = ""
    box: str = ""
    switch: str = ""
    verb: str = ""
    buttons: tuple[str, ...] = ()
    unsupported: bool = False


@dataclass
class Reading:
    """The reading of one sentence, which updates `selection`. Its methods raise NotUnderstoodError.

    `wanted`: subjects that it selects without a value. `checks`: it says "make sure". `saves`: it clicks OK or Apply.
    """

    selection: Selection
    names: ClusterNames
    actions: list[tuple[Selection, SqlAction]] = field(default_factory=list)
    wanted: list[str] = field(default_factory=list)
    checks: bool = False
    saves: bool = False
    closes: bool = False

    def read(self, words: Sequence[Word], text: str) -> None:
        selection = self.selection
        selection.tool = next((SqlTool(word.meaning) for word in words if word.kind is Kind.TOOL), selection.tool)
        in_tool = re.search(r"click|select|choose|service|engine|manager|sscm|studio|ssms|>", text, re.IGNORECASE)

        # A line without a verb takes that of its list's introduction. `TCP/IP > TCP Port = 1433` means `set`.
        verb = selection.verb or ("set" if ">" in text and "=" in text else "")
        has_verb = False
        for phrase in _split_phrases(words):
            own_verb = next((word.meaning for word in phrase if word.kind is Kind.VERB), "")
            if own_verb in SERVICE_VERBS and not in_tool:
                raise NotUnderstoodError  # it may mean the whole role, or the node
            has_verb = has_verb or bool(own_verb)
            verb = own_verb or verb

            # A phrase without a verb continues an edit, as the second one does in `enable TCP/IP and Named Pipes`.
            continues = verb in _EDITS and phrase[0].kind not in (Kind.PREPOSITION, Kind.OK)
            self._read_phrase(verb if own_verb or continues else "", phrase)

        if has_verb:
            selection.verb = verb if text.endswith(":") and verb in _EDITS else ""
        if selection.tool is None:
            raise NotUnderstoodError

    def _read_phrase(self, verb: str, phrase: Sequence[Word]) -> None:
        """Select what the phrase names, and then apply its verb."""
        selection = self.selection
        places = [word for word in phrase if word.kind in (Kind.PAGE, Kind.SERVICE, Kind.SERVER, Kind.TOOL)]
        objects = [word for word in phrase if word.kind in _OBJECTS]
        kinds = {word.kind for word in phrase}
        for word in phrase:
            self._select(word)

        if Kind.SWITCH in kinds:
            self._edit_parameters(verb, [word.text for word in objects if word.kind is not Kind.PARAMETERS], phrase)
        elif [word.kind for word in objects] == [Kind.OK] and verb in ("", "click"):
            self.saves = True
            selection.box = ""
            selection.buttons = ("yes",)
        elif verb in SERVICE_VERBS and not objects:
            self._control_service(verb)
        elif verb == "close" and not objects:
            self.closes = Kind.TOOL in kinds
        elif objects:
            self._edit_box(verb, objects, static=Kind.STATIC in kinds)
        elif verb == "type" and [word.text[-4:] for word in places] == [".msc"]:
            return  # in the Run dialog box
        elif verb in _EDITS and places:
            raise NotUnderstoodError  # `disable Named Pipes and SQL Server Agent`
        elif verb in _EDITS and Kind.VERB in kinds:
            self._read_bare_verb(verb)

    def _select(self, word: Word) -> None:
        """Update the selection if the word names a tool, a page, an IP address, a server or a service."""
        selection = self.selection
        if word.kind in (Kind.TOOL, Kind.PAGE):
            selection.box = ""
            if word.meaning:
                selection.tool = SqlTool(word.meaning)
            if "protocol" in word.text.lower():
                selection.address = ""
        elif word.kind is Kind.ADDRESS:
            selection.tool = SqlTool.MANAGER
            selection.address = word.text.replace(" ", "").upper().replace("ALL", "All")  # IP2, IPAll
        elif word.kind is Kind.SERVER:
            if selection.tool is not SqlTool.SSMS:
                raise NotUnderstoodError  # it may be the computer to log on to
            selection.server = word.text
            selection.instance = ""
            selection.service = "engine"
        elif word.kind is Kind.SERVICE:
            # `SQL Server (CRM)`, `Protocols for CRM`
            explicit = re.search(
                r"\( ?([\w$]+) ?\)|for (?!the |your )(?:instance )?([\w$]+)\Z", word.text, re.IGNORECASE
            )
            known = (find_name(part, list_instance_names(self.names)) for part in word.text.split())
            name = (explicit[1] or explicit[2]) if explicit else next(filter(None, known), "")
            if name and not selection.server.lower().endswith(f"\\{name.lower()}"):
                selection.instance = name
                selection.server = ""
            selection.unsupported = False
            selection.box = ""
            selection.service = "" if word.meaning == "protocols" else word.meaning
            if not selection.service:
                selection.tool = SqlTool.MANAGER

    def _read_bare_verb(self, verb: str) -> None:
        """Handle a button or menu item, or a verb that refers to the selection: `click Enable`, `clear it`."""
        selection = self.selection
        if verb in selection.buttons:  # `click Add` after typing a parameter, which is already recorded
            selection.buttons = ()
        elif verb == "remove" and selection.switch:
            self._record(ParameterEdit(selection.switch, ""))
        elif verb not in ("set", "type"):  # those introduce a list of values
            self._edit_box(verb, ())
        elif not selection.box:  # a later line must give some value
            self.wanted.append("")

    def _control_service(self, verb: str) -> None:
        selection = self.selection
        if not selection.service:
            raise NotUnderstoodError
        self._record(ServiceControl(verb, agent=selection.service == "agent"))
        selection.buttons = ("yes",)

    def _edit_parameters(self, verb: str, texts: Sequence[str], phrase: Sequence[Word]) -> None:
        selection = self.selection
        if any(word.kind is Kind.PARAMETERS for word in phrase):
            selection.tool = selection.tool or SqlTool.MANAGER
        if selection.tool is not SqlTool.MANAGER or len(texts) != sum(word.kind is Kind.SWITCH for word in phrase):
            raise NotUnderstoodError

        # The switch to replace is named first (`change -T1 to -T2`), or is selected, or is for the same file.
        *others, switch = map(_normalize_switch, texts)
        if len(others) > 1 or (others and verb != "set"):
            raise NotUnderstoodError
        file_switch = switch[:2] if switch[:2] in _FILE_SWITCHES else ""
        old = others[0] if others else selection.switch or file_switch

        # `old` may be only `-d`, which stands for that parameter with any path.
        if verb in ("click", "go"):
            selection.switch = switch
        elif verb in ("remove", "disable"):
            self._record(ParameterEdit(switch, ""))
            selection.buttons = ("remove",)
        elif verb in ("set", "type") and old and switch not in _FILE_SWITCHES:
            self._record(ParameterEdit(old, switch))
            selection.buttons = ("set",)
        elif verb in ("add", "enable", "type") and not file_switch:
            self._record(ParameterEdit("", switch))
            selection.buttons = ("add",)
        else:
            raise NotUnderstoodError

    def _edit_box(self, verb: str, objects: Sequence[Word], *, static: bool = False) -> None:
        """Set, clear or select one box. `static`: the phrase speaks of a static port."""
        selection = self.selection
        values = [word.text for word in objects if word.kind is Kind.VALUE]
        labels = [word for word in objects if word.kind is not Kind.VALUE]
        if [word.kind for word in labels] == [Kind.PARAMETERS] and not values:
            selection.tool = selection.tool or SqlTool.MANAGER
            selection.box = ""
            if verb in _EDITS:
                self.wanted.append(STARTUP)
            return
        if (
            not labels
            and verb == "click"
            and [value.lower() for value in values] == ["yes"]
            and "yes" in selection.buttons
        ):
            return  # it confirms the last step

        # Some verbs imply the value. Without a value, the phrase only selects the box.
        box, setting = self._find_box(labels, values)
        if verb in ("enable", "disable") and box.is_toggle and not values:
            values = [f"{verb}d"]
        elif verb == "remove" and all(map(str.isdecimal, values)):
            values = ["blank"]
        elif not values and verb in ("", "click", "go", "set", "type"):
            if verb in _EDITS or setting not in PROTOCOLS.values():  # a click on a protocol only navigates
                self.wanted.append(setting.title)
            return
        elif verb not in ("click", "set", "type", "ensure"):
            raise NotUnderstoodError

        data = box.parse(re.sub(r"\A(?:blank|empty)\Z", "", values[0], flags=re.I)) if len(values) == 1 else None
        if data is None or (static and box.setting != "tcp_port"):
            raise NotUnderstoodError
        self.checks = self.checks or verb == "ensure"
        self._store(setting, data, static=static, deletes=box.tool is SqlTool.SSMS and data == "")

    def _find_box(self, labels: Sequence[Word], values: Sequence[str]) -> tuple[Box, Setting]:
        """Select the box that a phrase names or implies."""
        selection = self.selection
        for label in labels[:-1]:  # `set TCP Port of TCP/IP` is not supported, `TCP/IP Enabled = Yes` is
            if label.kind is not Kind.BOX or SETTINGS[label.meaning] not in PROTOCOLS.values():
                raise NotUnderstoodError
            selection.protocol = label.meaning
        if labels:
            if labels[-1].kind not in (Kind.BOX, Kind.ENABLED):
                raise NotUnderstoodError
            selection.box = labels[-1].meaning or "enabled"
        elif values and re.search("mode|logins", values[0], re.IGNORECASE):
            selection.box = next((box.setting for box in BOXES if box.radio and box.parse(values[0]) is not None), "")

        # Every protocol and every IP address has a box called Enabled, so the selection decides.
        name = selection.box
        if name == "enabled":
            name = "tcp" if selection.address else selection.protocol
        box = _BOXES.get(name)
        if box is None or box.tool is not selection.tool:
            raise NotUnderstoodError
        is_of_address = selection.box == "enabled" and selection.address
        setting = address_setting(selection.address, "Enabled") if is_of_address else box.at(selection.address)
        if setting is None:
            raise NotUnderstoodError

        if setting in PROTOCOLS.values():
            selection.protocol = box.setting
            if box.setting != "tcp":
                selection.address = ""
        if box.tool is not SqlTool.SSMS:
            selection.service = ""
        selection.switch = ""
        selection.buttons = ()
        return box, setting

    def _store(self, setting: Setting, data: SettingData, *, static: bool, deletes: bool) -> None:
        address = self.selection.address or "IPAll"
        value = None if deletes else data
        edits = static_port([str(data)], address) if static else (setting.edit(value),)
        for edit in edits:
            self._record(edit)

    def _record(self, action: SqlAction) -> None:
        selection = self.selection
        if selection.unsupported:
            raise NotUnderstoodError
        selection.box = ""
        selection.switch = ""
        self.actions.append((Selection(selection.tool, selection.instance, selection.server), action))


def _split_phrases(words: Sequence[Word]) -> Iterator[list[Word]]:
    """Split at commas, `and` and verbs. `click Enable` and `make sure ... is set` have only one verb."""
    phrase: list[Word] = []
    for word in words:
        verbs = [earlier.meaning for earlier in phrase if earlier.kind is Kind.VERB]
        if word.kind is Kind.VERB and verbs == ["ensure"] and word.meaning == "set":
            continue
        if word.kind in (Kind.BREAK, Kind.VERB) and phrase:
            yield phrase
            phrase = []
        if word.kind is not Kind.BREAK:
            phrase.append(word)
    if phrase:
        yield phrase


def _normalize_switch(text: str) -> str:
    """Return a startup parameter as it is stored: `-T1222` for `trace flag 1222`."""
    if text.startswith("-"):
        return text
    return "-T" + re.sub(r"\D", "", text)
