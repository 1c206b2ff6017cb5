"""Recognize the API server of `5spot sandbox`, whose clock is not ours."""

from datetime import datetime
from typing import Final
from urllib.parse import urlsplit

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.core.errors import FivespotError
from fivespot.core.times.instant import parse_instant

TIME_FIELD: Final = "sandboxTime"
"""The field with the virtual time in the sandbox's response to /version."""


async def sandbox_time(gateway: Gateway) -> datetime | None:
    """Return the virtual time of the server if it is a sandbox; else None.

    Only a server on 127.0.0.1 is asked, so that one on another machine cannot claim to be a sandbox.
    """
    if urlsplit(gateway.server).hostname != "127.0.0.1":
        return None
    try:
        return parse_instant(str((await gateway.version()).get(TIME_FIELD)))
    except FivespotError, ValueError:
        return None
