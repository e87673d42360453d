"""Files that are neither scripts nor tickets are refused by their content, with the name of their format."""

import io
import zipfile

import pytest

import failsim
from tests.support.license_server import CLUSTER, EDIT, found

COMPOUND = b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1" + bytes(504)
TASK = "- name: seats\n  win_regedit:\n    path: HKLM:\\SOFTWARE\\Kestrel\\License\n"


def zipped(name):
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        archive.writestr(zipfile.ZipInfo(name), "<document/>")
    return data.getvalue()


REFUSED = {
    "pdf": (b"%PDF-1.7\n%\xe2\xe3\xcf\xd3\n1 0 obj\n", "PDF"),
    "pdf after a blank line": (b"\r\n%PDF-1.4\n" + bytes(900), "PDF"),
    "doc": (COMPOUND + "WordDocument".encode("utf-16-le"), "Word"),
    "msg": (COMPOUND, "Outlook"),
    "docx": (zipped("word/document.xml"), "Word"),
    "zip": (zipped("change.txt"), "ZIP"),
    "rtf": (b"{\\rtf1\\ansi Stop the role.\\par}", "RTF"),
    "word xml": (b'<?xml version="1.0"?>\n<?mso-application progid="Word.Document"?>\n<pkg:package>', "Word"),
    "xml": (b'<?xml version="1.0"?>\n<RegistrySettings clsid="1">', "XML"),
    "xml in utf-16": ('<?xml version="1.0"?>\r\n<Task version="1.2"></Task>'.encode("utf-16"), "XML"),
    "xml without a declaration": (b"<!-- seats -->\n<Settings>\n<Seats>80</Seats>\n</Settings>\n", "XML"),
    "playbook": (b"---\n# seats\n- name: Seats\n  hosts: LIC2\n  roles: [kestrel]\n", "Ansible"),
    "tasks": (TASK.replace("\n", "\r\n").encode(), "Ansible"),
}


@pytest.mark.parametrize("file", ["change.txt", "change.ps1"])
@pytest.mark.parametrize("case", REFUSED)
def test_an_unsupported_format_is_named_whatever_the_file_is_called(case, file):
    data, name = REFUSED[case]
    with pytest.raises(failsim.ScenarioError, match=rf"\A{file}:1:1: this is .*{name}.*; (save|write) .*\Z"):
        failsim.runbook(file, CLUSTER.load(), text=data)


@pytest.mark.parametrize(
    "text",
    [
        f"<!-- reviewed -->\n{EDIT}",
        f"<# seats #>\n$seats = 80\n{EDIT}",
        f"// Converted from a file that began with %PDF-1.7\n{EDIT}",
    ],
)
def test_a_text_that_only_resembles_such_a_format_is_read(text):
    assert found(text) == "kept"
