"""Text files in the encodings that Windows' programs write."""

from __future__ import annotations

import codecs

import pytest
from hypothesis import given
from hypothesis import strategies as st

from failsim.files.text import TextError, decode, encode_text, is_code_page, read_text

LINE = "reg add HKLM\\SOFTWARE\\Contoso /v Ort /d Zürich"


@pytest.mark.parametrize(
    ("data", "encoding"),
    [
        (LINE.encode(), "utf-8"),
        (codecs.BOM_UTF8 + LINE.encode(), "utf-8"),
        (LINE.encode("utf-16"), "utf-16le"),
        (codecs.BOM_UTF16_BE + LINE.encode("utf-16-be"), "utf-16be"),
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
        (codecs.BOM_UTF8 + "Grüße\nä".encode()[:-1], "1:1: the file is damaged"),
        ("ab\nc".encode("utf-16")[:-1], "1:2: found a null byte: the file is binary, truncated, or UTF-16 without"),
        ("a\ud83d\n".encode("utf-16", "surrogatepass"), "1:1: the file is damaged"),
        (LINE.encode("utf-32"), "1:1: the file is damaged, or is not in UTF-8, UTF-16"),
        (LINE.encode("utf-16-le"), "1:2: found a null byte"),
        (b"\x7fELF\1\1\0\0\0\0", "1:7: found a null byte"),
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


@pytest.mark.parametrize("data", [b"", codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE])
def test_an_empty_file_has_no_text_and_no_warning(data, caplog):
    assert (read_text(data).text, read_text(data).assumed, caplog.text) == ("", False, "")


@pytest.mark.parametrize("code_page", [1252, 1251, 932])
def test_no_installed_guesser_is_asked(code_page, monkeypatch):
    monkeypatch.setattr("bs4.dammit._chardet_dammit", lambda _: pytest.fail("asked a guesser"))
    for byte in range(1, 256):
        data = b"a" + bytes([byte]) + b" b"
        decoded = decode(data, code_page)
        assert encode_text(decoded.text, decoded.encoding).decode(decoded.encoding) == decoded.text


def test_a_file_that_is_invalid_in_the_stated_code_page_is_refused():
    with pytest.raises(TextError, match="code page 932"):
        read_text(b"a\x81 b", 932)
