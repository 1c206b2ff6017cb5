"""Read the text of files that office programs write: sheets and calendars."""

from typing import Final, NamedTuple

lazy import chardet

_UNICODE: Final = ("ascii", "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be")
_CODE_PAGES: Final = ("cp1252", "cp1250", "cp1251", "cp1253", "cp932", "gb18030", "cp949")
"""Western, Central European, Cyrillic, Greek, Japanese, Chinese and Korean Windows. With all that it knows,
chardet misreads many short Western sheets."""


class OfficeText(NamedTuple):
    """The text of a file, and the code page that was assumed for it; that is empty for Unicode."""

    text: str
    code_page: str


def office_text(data: bytes) -> str:
    """Return only the text of `decoded_office_text`."""
    return decoded_office_text(data).text


def decoded_office_text(data: bytes) -> OfficeText:
    """Return the text without its byte order mark. A byte that its encoding lacks becomes U+FFFD."""
    # The only letter outside ASCII may be in the last row. chardet refuses a limit of 0.
    found = chardet.detect(data, include_encodings=_UNICODE + _CODE_PAGES, max_bytes=len(data) or 1)
    # chardet names no encoding for binary data, and one control character makes a short text binary.
    encoding = found["encoding"] or "utf-8"
    return OfficeText(data.decode(encoding, "replace"), "" if encoding.lower() in _UNICODE else encoding)
