"""Why a request has failed on the network, in words for a message.

The texts of some of aiohttp's errors contain Python objects, such as the TLS context or a half-read response.
"""

import aiohttp


def failure_cause(error: Exception) -> str:
    """Return the cause of an error of aiohttp or of a socket; empty if the error has no text."""
    match error:
        case aiohttp.ClientConnectorCertificateError():
            return str(error.certificate_error)
        case aiohttp.ClientConnectorError():
            return str(error.os_error)
        case aiohttp.ServerDisconnectedError():
            return "Server disconnected"
        case aiohttp.ClientPayloadError():
            return "the response is incomplete, or cannot be decoded"
        case _:
            return str(error)
