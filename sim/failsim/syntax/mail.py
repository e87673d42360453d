"""The text of a saved mail (.eml), without its MIME encoding.

Sources:  RFC 2045 (quoted-printable, base64), RFC 2046 (multipart) and RFC 3676 (format=flowed).
Errors:   `MailError` for a mail that is damaged or has a part that is not analyzed.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from failsim.files.text import TextError, collapse_spaces, read_text
from failsim.syntax import lazy_re as re

if TYPE_CHECKING:
    from email.message import Message

# The header block: an optional mbox `From ` line, then `Name: value` lines with their indented continuations.
_HEADERS = re.compile(r"\s*+(?:From .*\n)?(?:[!-9;-~]++:.*\n(?:[ \t].*\n)*+)++")
_ENCODED = re.compile(
    r"^Content-Transfer-Encoding:\s*(?:quoted-printable|base64)|^Content-Type:\s*multipart/|\bformat=\"?flowed",
    re.IGNORECASE | re.MULTILINE,
)
# `Content-Type: text/plain; charset=...`, also if the parameter is on a continuation line
_CHARSET = re.compile(r"^Content-Type:.*(?:\n[ \t].*)*?\bcharset=", re.IGNORECASE | re.MULTILINE)
_SIGNATURES = ("application/pkcs7-signature", "application/x-pkcs7-signature", "application/pgp-signature")
_SAVE = "copy the email's text into a .txt file"


class MailError(ValueError):
    """An email cannot be analyzed. The message says why and what to do."""


def is_encoded_mail(text: str, *, unknown_encoding: bool) -> bool:
    """Return whether the headers declare a MIME encoding, or a charset for text of unknown encoding."""
    headers = _HEADERS.match(text)
    return headers is not None and bool(
        _ENCODED.search(headers[0]) or (unknown_encoding and _CHARSET.search(headers[0]))
    )


def extract_mail_text(data: bytes, code_page: int) -> str:
    """Return the subject and the body. Raises MailError."""
    from email import message_from_bytes, policy  # noqa: PLC0415 - slow to import, and rarely needed

    try:
        mail = message_from_bytes(data.lstrip(), policy=policy.default)
        subject = collapse_spaces(str(mail["Subject"] or ""))
        body = "\n\n".join(_texts(mail, code_page))
    except RecursionError:
        raise MailError(f"the email's parts are nested too deeply; {_SAVE}") from None
    return f"Subject: {subject}\n\n{body}" if subject and body.strip() else body


def _texts(part: Message, code_page: int) -> Iterator[str]:
    kind = part.get_content_type()
    if part.get_content_maintype() == "image" or kind in _SIGNATURES:
        return
    if part.get_filename() or part.get_content_disposition() == "attachment":
        name = part.get_filename() or kind
        raise MailError(
            f"the email has the attachment {name!r}; save it, {_SAVE} in the same folder, and check that file"
        )
    if part.is_multipart():
        _check_whole(part)
        parts: list[Message] = part.get_payload()  # type: ignore[assignment]
        if kind == "multipart/alternative":
            # The parts are versions of one text. Prefer the plain one, and else the last, which is the richest.
            parts = [each for each in parts if each.get_content_type() == "text/plain"][:1] or parts[-1:]
        for each in parts:
            yield from _texts(each, code_page)
        return
    data = part.get_payload(decode=True)
    _check_whole(part)
    if kind not in ("text/plain", "text/html") or not isinstance(data, bytes):
        raise MailError(f"the email has a part of type {kind}, which failsim cannot analyze; {_SAVE}")
    charset = part.get_content_charset("us-ascii")
    try:
        text = read_text(data, code_page).text if charset == "us-ascii" else data.decode(charset)
    except LookupError, UnicodeError, TextError:
        raise MailError(f"the email cannot be read in its character set {charset!r}; {_SAVE}") from None
    text = text.removeprefix("\ufeff").replace("\r\n", "\n")
    if str(part.get_param("format")).lower() == "flowed":
        # Remove the space that protects the start of a line. Then join each line that ends in a space to the next,
        # unless it is the signature separator `-- `, or the next is empty or quoted.
        joint = "" if str(part.get_param("delsp")).lower() == "yes" else " "
        text = re.sub(r"(?<!^--) \n(?=[^\n>])", joint, re.sub(r"(?m)^ ", "", text), flags=re.MULTILINE)
    yield text


def _check_whole(part: Message) -> None:
    if part.defects:
        raise MailError(f"the email is damaged or truncated; save it again, or {_SAVE}")
