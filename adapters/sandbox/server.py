"""What the sandbox's API server answers besides objects: its time, and who the user is."""

from typing import Final

from aiohttp import web

from fivespot.adapters.apiserver.discovery import VERSION
from fivespot.adapters.apiserver.handler import ADMIN, status_response
from fivespot.adapters.apiserver.operations import Content
from fivespot.adapters.apiserver.requests import RequestInfo
from fivespot.adapters.apiserver.server import ApiServer
from fivespot.adapters.kube.client.sandbox_time import TIME_FIELD
from fivespot.core.instant import format_instant

_REVIEWS: Final = {
    "selfsubjectreviews": ("SelfSubjectReview", {"userInfo": {"username": ADMIN}}),
    "selfsubjectaccessreviews": ("SelfSubjectAccessReview", {"allowed": True}),
}


class SandboxServer(ApiServer):
    """An API server whose only user may do everything."""

    async def _respond(
        self, request: web.BaseRequest, user: str | None, what: RequestInfo, content: Content
    ) -> web.StreamResponse:
        if user and what.resource.strip("/") == "version":
            return status_response(200, {**VERSION, TIME_FIELD: format_instant(self.world.time())})
        if user and what.verb == "create" and what.resource in _REVIEWS:
            kind, status = _REVIEWS[what.resource]
            return status_response(
                201, {"apiVersion": f"{what.group}/{what.version}", "kind": kind, "status": status}
            )
        return await super()._respond(request, user, what, content)
