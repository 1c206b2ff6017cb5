"""The name of a Node, read from the client certificate of its kubelet."""

import base64
import re
from typing import Final

_PEM: Final = re.compile(rb"-----BEGIN CERTIFICATE-----([^-]*)")
_USER: Final = b"system:node:"
_COMMON_NAME: Final = re.compile(
    rb"\x06\x03\x55\x04\x03[\x0c\x13](?:([\x00-\x7f])|\x81(.)|\x82(..))(?=" + _USER + rb")", re.DOTALL
)
"""In DER: the identifier 2.5.4.3, the tag of a UTF8String or PrintableString, and its three length forms.

The standard library has no public reader of certificates, and the static file cannot load a compiled one.
"""


def node_name_in(pem: bytes) -> str:
    """Return NAME if the first certificate is for `system:node:NAME`, else "". Damage raises ValueError.

    The agent learns the name of its Node this way, from the kubelet's client certificate.
    """
    first_certificate = _PEM.search(pem)
    der = base64.b64decode(first_certificate[1]) if first_certificate else b""
    match = _COMMON_NAME.search(der)
    if match is None:
        return ""
    length_bytes = b"".join(match.groups(default=b""))  # only one of the three forms has matched
    start = match.end()
    common_name = der[start : start + int.from_bytes(length_bytes)]
    return common_name.removeprefix(_USER).decode()
