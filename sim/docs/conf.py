"""How the documentation is built: `python -m sphinx -W sim/docs OUT`.

The pages are Markdown that reads as well without it. The training notebooks are fetched from where trainers find them.
"""

import posixpath
import re
from pathlib import Path
from shutil import copytree, ignore_patterns
from typing import Any

project = "failsim"
author = "The failsim team"
extensions = ["myst_nb", "sphinx_copybutton"]
myst_heading_anchors = 3
nb_execution_mode = "off"  # they are executed, and compared with what they show, by the suite
copybutton_prompt_text = "$ "
exclude_patterns = ["README.md"]
smartquotes = False  # what is typed is shown as it is typed
nitpicky = False
html_theme = "furo"
html_title = "failsim"
html_theme_options: dict[str, Any] = {
    "light_css_variables": {"color-brand-primary": "#0072B2", "color-brand-content": "#0072B2"},
    "dark_css_variables": {"color-brand-primary": "#56B4E9", "color-brand-content": "#56B4E9"},
}
linkcheck_ignore = [r"https?://.*"]

PARENT_LINK = re.compile(r"(?<!!)\[(?P<text>[^][]+)\]\((?P<path>\.\./[^)#]*)[^)]*\)")


def fit(_app: Any, page: str, text: list[str]) -> None:
    """Let links lead to where things are in the site, and make anchors that are HTML known to it."""
    text[0] = re.sub(r'(?m)^- <a id="([\w-]+)"></a>', r"- (\1)=\n  ", text[0])
    text[0] = re.sub(r"\]\((\.\./)+notebooks/(?=[\w-]+\.ipynb)", f"]({'../' * page.count('/')}notebooks/", text[0])
    text[0] = PARENT_LINK.sub(lambda link: name_outside_file(link, page), text[0])
    if page == "index":
        text[0] = add_contents(text[0])


def name_outside_file(link: re.Match[str], page: str) -> str:
    """Replace a link to a file that is not part of the site, such as the evidence, with its path."""
    path = posixpath.normpath(posixpath.join("sim/docs", posixpath.dirname(page), link["path"]))
    if path.startswith("sim/docs/"):
        return link[0]
    if link["text"].strip("`/") == path:
        return f"`{path}` in the repository"
    return f"{link['text']} (`{path}` in the repository)"


def add_contents(index: str) -> str:
    """Build the sidebar from the sections and links of the index, because GitHub would show a toctree as code."""
    listed: set[str] = set()
    for section in index.split("\n## ")[1:]:
        links = re.findall(r"\]\((\w[\w/-]*)\.(?:md|ipynb)[)#]", section)
        pages = [link for link in dict.fromkeys(links) if link not in listed]
        listed.update(pages)
        caption = section.partition("\n")[0]
        index += "\n".join(["", "```{toctree}", ":hidden:", f":caption: {caption}", "", *pages, "```", ""])
    return index


def fetch(app: Any) -> None:
    """Lay the notebooks beside the pages."""
    notebooks = Path(app.srcdir, "notebooks")
    copytree(Path(app.srcdir, "../../notebooks"), notebooks, ignore=ignore_patterns("*.md", ".*"), dirs_exist_ok=True)


def setup(app: Any) -> None:
    """Fetch and fit the sources before they are read."""
    app.connect("builder-inited", fetch)
    app.connect("source-read", fit)
