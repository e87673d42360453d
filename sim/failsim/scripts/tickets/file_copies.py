r"""Parser for file copies in prose: "copy the file to NODE2", "put C:\Temp\port.reg on both nodes"."""

from failsim.scripts.tickets.cluster_actions import LEAD_IN
from failsim.scripts.tickets.entities import NodeNames
from failsim.syntax import lazy_re as re

_CARRIES = re.compile_nocase(
    rf"{LEAD_IN}(?P<verb>copy|transfer|distribute|place|put|send|upload|push|drop)\s+(?P<what>.+?)"
    r"\s+(?:over\s+)?(?:to|on|onto)\s+(?P<where>.+)",
    re.DOTALL,
)
_FILE = re.compile_nocase(
    r"\b(?:files?|exports?|backups?|folders?|director(?:y|ies))\b|\.(?:reg|hiv|dat|xml|txt|csv)\b"
)
_IT = re.compile_nocase(r"copy (?:it|them|both|all)\b")
"""With `copy`, a pronoun means a file. With `put` or `send`, it may mean a role."""

_OTHERS = re.compile_nocase(r"\b(?:other|both|all|every|each|second|passive|remaining)\b.*\b(?:nodes?|servers?)\b")


_PATH = re.compile_nocase(r"(?:[A-Z]:|\\\\)[^\s\"`,;]+")


def parse_file_copies(text: str, nodes: NodeNames) -> list[str]:
    """Return commands that copy the other nodes' files to the destination; empty if this is not a copy."""
    found = _CARRIES.fullmatch(text.strip(" .;`"))
    if found is None or (_FILE.search(found["what"]) is None and not _IT.match(f"{found['verb']} {found['what']}")):
        return []
    where = found["where"]
    there = [node for node in nodes if re.search_nocase(rf"(?<!\w){re.escape(node)}(?!\w)", where)]
    if not there and _OTHERS.search(where):
        there = list(nodes)
    if not there and (share := _PATH.search(where)):
        one = _PATH.search(found["what"])
        return [f'copy "{one[0]}" "{share[0]}"'] if one is not None else [f"rem {text}"]
    return [rf"robocopy \\{one}\c$ \\{other}\c$" for other in there for one in nodes if one != other]
