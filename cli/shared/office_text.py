"""Read the text of files that office programs write: sheets and calendars."""

from typing import Final

lazy import chardet

_UNICODE: Final = ("ascii", "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be")
_CODE_PAGES: Final = ("cp1252", "cp1251", "cp1253", "cp932", "gb18030", "cp949")
"""Western, Cyrillic, Greek, Japanese, Chinese and Korean Windows. With all that it knows, chardet misreads
many short Western sheets."""


def office_text(data: bytes) -> str:
    """Return the text without its byte order mark. A byte that its encoding lacks becomes U+FFFD."""
    # The only letter outside ASCII may be in the last row. chardet refuses a limit of 0.
    found = chardet.detect(data, include_encodings=_UNICODE + _CODE_PAGES, max_bytes=len(data) or 1)
    # chardet names no encoding for binary data, and one control character makes a short text binary.
    return data.decode(found["encoding"] or "utf-8", "replace")
