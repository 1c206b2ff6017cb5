"""What the sandbox's API server answers besides objects: its time, and who the user is."""

from collections.abc import Callable
from datetime import datetime
from email.utils import format_datetime
from typing import Final

from aiohttp import web

from fivespot.cli.sandbox.apiserver.handler import ADMIN, status_response
from fivespot.cli.sandbox.apiserver.operations import Content
from fivespot.cli.sandbox.apiserver.requests import RequestInfo
from fivespot.cli.sandbox.apiserver.server import ApiServer
from fivespot.cli.sandbox.apiserver.version import VERSION
from fivespot.cli.shared.connection import SANDBOX_TIME_FIELD
from fivespot.core.names import NODE_AGENT
from fivespot.core.times.instant import format_instant

_REVIEWS: Final = {
    "selfsubjectreviews": ("SelfSubjectReview", {"userInfo": {"username": ADMIN}}),
    "selfsubjectaccessreviews": ("SelfSubjectAccessReview", {"allowed": True}),
}


class SandboxServer(ApiServer):
    """An API server whose only user may do everything.

    Attributes:
        real_agents: the names of the Nodes that a real node agent has asked for.
    """

    def __init__(self, *, tls: bool, now: Callable[[], datetime]) -> None:
        super().__init__(tls=tls, now=now)
        self.real_agents: set[str] = set()

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        response = await super()._handle(request)
        # A node agent uses this header to convert the times on its Node from the server's clock to its own.
        response.headers["Date"] = format_datetime(self.world.time(), usegmt=True)
        return response

    async def _respond(
        self, request: web.BaseRequest, user: str | None, what: RequestInfo, content: Content
    ) -> web.StreamResponse:
        if user and what.resource == "nodes" and request.headers.get("User-Agent") == NODE_AGENT:
            self.real_agents.add(what.name)
        if user and what.resource.strip("/") == "version":
            return status_response(200, {**VERSION, SANDBOX_TIME_FIELD: format_instant(self.world.time())})
        if user and what.verb == "create" and what.resource in _REVIEWS:
            kind, status = _REVIEWS[what.resource]
            return status_response(
                201, {"apiVersion": f"{what.group}/{what.version}", "kind": kind, "status": status}
            )
        return await super()._respond(request, user, what, content)
