"""Text files in the encodings that Windows' programs write."""

from __future__ import annotations

import codecs

import pytest
from hypothesis import given
from hypothesis import strategies as st

from failsim.files.text import TextError, is_code_page, read_text

LINE = "reg add HKLM\\SOFTWARE\\Contoso /v Ort /d Zürich"


@pytest.mark.parametrize(
    ("data", "encoding"),
    [
        (LINE.encode(), "utf-8"),
        (codecs.BOM_UTF8 + LINE.encode(), "utf-8"),
        (LINE.encode("utf-16"), "utf-16-le"),
        (LINE.encode("utf-16-le"), "utf-16-le"),
        (codecs.BOM_UTF16_BE + LINE.encode("utf-16-be"), "utf-16-be"),
        (LINE.encode("utf-16-be"), "utf-16-be"),
        (LINE.encode("cp1252"), "cp1252"),
    ],
)
def test_text_decodes_the_same_in_every_encoding(data: bytes, encoding: str) -> None:
    for end in (b"", "\x1a".encode(encoding)):
        found = read_text(data + end)
        assert (found.text, found.encoding) == (LINE, encoding)
        assert found.assumed == (encoding == "cp1252")


def test_the_code_page_can_be_named() -> None:
    assert read_text("Łódź".encode("cp1250"), 1250).text == "Łódź"
    assert read_text("東京 x".encode("cp932"), 932).text == "東京 x"
    assert read_text("«CAFÉ»".encode("cp1252")).text == "«CAFÉ»", "two bytes of it could be UTF-8"
    assert is_code_page(1250)
    assert not is_code_page(7)


@pytest.mark.parametrize(
    ("data", "message"),
    [
        ("Grüße\nä".encode()[:-1], "2:1: byte 0xc3 is not valid UTF-8; the file may be truncated"),
        ("ab\nc".encode("utf-16")[:-1], "2:1: byte 0x63 is not valid UTF-16-LE"),
        (b"\x7fELF\1\1\0\0\0\0", "1:1: expected a text file, found binary data"),
    ],
)
def test_invalid_text_is_reported_with_its_position(data: bytes, message: str) -> None:
    with pytest.raises(TextError) as caught:
        read_text(data)
    assert str(caught.value).startswith(message)


@given(st.binary(max_size=80), st.sampled_from([437, 874, 932, 1250, 1252]))
def test_arbitrary_bytes_are_decoded_or_rejected(data: bytes, code_page: int) -> None:
    try:
        place = (1, 1) if read_text(data, code_page) else (0, 0)
    except TextError as error:
        place = (error.line, error.column)
    assert min(place) >= 1
