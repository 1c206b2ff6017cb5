"""Check the health of a server on a loopback port."""

import ssl
from http.client import HTTPConnection, HTTPException, HTTPSConnection


def answers(port: int, path: str, context: ssl.SSLContext | None = None) -> bool:
    """Whether the server answers a GET of `path` with 200. It uses TLS if there is a `context`.

    This does not use urllib, which would follow the environment's proxy settings even for 127.0.0.1.
    """
    connection = (
        HTTPConnection("127.0.0.1", port, timeout=2)
        if context is None
        else HTTPSConnection("127.0.0.1", port, timeout=2, context=context)
    )
    try:
        connection.request("GET", path)
        return connection.getresponse().status == 200
    except OSError, HTTPException:
        return False
    finally:
        connection.close()
