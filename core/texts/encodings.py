"""Tell the encoding of a text from its byte order mark."""


def is_marked_utf16(data: bytes) -> bool:
    """Whether a text begins with a byte order mark of UTF-16, as PowerShell writes it."""
    return data.startswith((b"\xff\xfe", b"\xfe\xff"))
