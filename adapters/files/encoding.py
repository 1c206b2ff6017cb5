"""Files stay UTF-8 in memory. With one emoji, a `str` would take four bytes for each character."""

import codecs
import io
from collections.abc import Iterator
from typing import Final

PIECE: Final = 2**18
"""Bytes that are decoded at once."""


def decoded_pieces(data: bytes, encoding: str = "utf-8") -> Iterator[str]:
    """Yield the text in pieces. A UnicodeDecodeError has the position in its piece."""
    return codecs.iterdecode((data[at : at + PIECE] for at in range(0, len(data), PIECE)), encoding)


def as_utf8(data: bytes, encoding: str = "utf-8") -> bytes:
    """Return a text as UTF-8, without a byte order mark, and with LF at the end of every line.

    Raises:
        UnicodeDecodeError: its `object` has all lines before the fault.
    """
    with io.BytesIO() as text:
        try:
            for piece in decoded_pieces(data, encoding):
                text.write((piece if text.tell() else piece.removeprefix("\ufeff")).encode())
        except UnicodeDecodeError as error:
            error.object = text.getvalue() + error.object
            error.start, error.end = text.tell() + error.start, text.tell() + error.end
            raise
        found = text.getvalue().replace(b"\r\n", b"\n")
    # kubectl adds the last line end, too, which then belongs to a block scalar that ends there.
    return found if found.endswith(b"\n") else found + b"\n"
