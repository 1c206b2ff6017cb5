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
        UnicodeDecodeError: `data` is not in `encoding`. The error's `object` begins with all the text before
            the fault, and `start` and `end` are positions in it.
    """
    with io.BytesIO() as output:
        try:
            for piece in decoded_pieces(data, encoding):
                is_at_start = output.tell() == 0
                text = piece.removeprefix("\ufeff") if is_at_start else piece
                output.write(text.encode())
        except UnicodeDecodeError as error:
            # The error describes only the piece that failed. Put the earlier pieces before it.
            error.object = output.getvalue() + error.object
            error.start += output.tell()
            error.end += output.tell()
            raise
        utf8 = output.getvalue().replace(b"\r\n", b"\n")
    # Add a missing last line end, as kubectl does. It changes the value of a block scalar that ends the file.
    return utf8 if utf8.endswith(b"\n") else utf8 + b"\n"
