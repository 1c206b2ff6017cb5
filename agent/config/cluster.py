"""The configuration that the controller writes for one Node's agent: a ConfigMap in that Node's cluster."""

import json
import time
from collections.abc import Callable, Generator
from contextlib import closing
from http.client import HTTPResponse
from random import Random
from typing import Final, NoReturn
from urllib.parse import quote

import attrs

from fivespot.adapters.kube.client.backoff import STREAM_BACKOFF
from fivespot.adapters.kube.client.errors import ApiError, ApiRequest
from fivespot.agent.kube.access import Access, NoAccess
from fivespot.agent.kube.client import ApiClient
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.config_map import config_text_in
from fivespot.core.agent.config.file import InvalidConfig, parse
from fivespot.core.names import AGENT_CONFIG_KEY, AGENT_CONFIG_PREFIX, OWNER_FIRST_KEY, SYSTEM_NAMESPACE
from fivespot.core.protocol.features import AGENT_FIELDS
from fivespot.core.protocol.owner_first import has_default_owner_first

_WATCH: Final = 60
"""Seconds that a watch lasts."""
_PAUSE: Final = 1.0
"""Seconds between two readings, however fast the ConfigMap changes."""


@attrs.frozen
class HostSetup:
    """What the controller wants on a host: the text of `reclaim.toml`, and `spec.reclaim.ownerFirst`."""

    text: bytes
    owner_first: bool


def configurations(
    access: Callable[[], Access], node: str, telemetry: Telemetry
) -> Generator[bytes, None, None]:
    """Yield the `reclaim.toml` from the Node's ConfigMap after each change, and once a minute.

    This is for an agent that runs in a pod and installs nothing on its host. It cannot apply `ownerFirst`, so
    a warning is logged when the spec asks for it. The default is no reason to warn.
    """
    was_asked = False
    with closing(host_setups(access, node, telemetry)) as setups:
        for setup in setups:
            is_asked = setup.owner_first and not has_default_owner_first(setup.text.decode())
            if is_asked and not was_asked:
                telemetry.log(
                    "warning",
                    "spec.reclaim.ownerFirst has no effect: "
                    "an agent in a pod cannot set the weights of its host; use deploy/node-agent",
                )
            was_asked = is_asked
            yield setup.text


def host_setups(
    access: Callable[[], Access], node: str, telemetry: Telemetry
) -> Generator[HostSetup, None, NoReturn]:
    """Yield the configuration for the agent of a Node after each change, and once a minute.

    In an outage, and after a change that is not valid, yield the last valid configuration again, so that
    the caller can apply it again. While the ConfigMap is missing or has no configuration, yield nothing: the
    controller may be removing the agent.
    """
    last_valid: HostSetup | None = None
    failures = 0
    random = Random()  # noqa: S311 - for the jitter of retries
    with closing(_ConfigMap(access, node)) as config_map:
        while True:
            try:
                version, setup = config_map.read()
                problem = _problem(setup.text)
                message = f"{config_map.name}{problem}" if problem else ""
                telemetry.set_problem("ConfigMap", message, level="warning")
                if not problem:
                    last_valid = setup
                elif not setup.text:  # the ConfigMap or its key is missing
                    last_valid = None
                if last_valid is not None:
                    yield last_valid
                config_map.wait_for_change(version)
                failures = 0
                time.sleep(_PAUSE)
            except (ApiError, NoAccess) as error:
                failures += 1
                telemetry.set_problem("ConfigMap", str(error))
                if last_valid is not None:
                    yield last_valid
                time.sleep(STREAM_BACKOFF.delay(failures, random))


def _problem(text: bytes) -> str:
    """Return why a configuration is unusable, as the end of a message about its ConfigMap; else empty."""
    if not text:
        return (
            f" has no key {AGENT_CONFIG_KEY}, or does not exist; "
            f"the controller writes it for machines with {AGENT_FIELDS}"
        )
    try:
        parse(text)
    except InvalidConfig as error:
        return f", {error}; the previous configuration stays in force"
    return ""


class _ConfigMap(ApiClient):
    """One ConfigMap. It is listed by name: only a list has the version from which a watch misses nothing."""

    def __init__(self, access: Callable[[], Access], node: str) -> None:
        super().__init__(access, seconds=_WATCH + 10)  # so that a quiet watch is no failure
        self._object = (SYSTEM_NAMESPACE, f"{AGENT_CONFIG_PREFIX}{node}")
        self.name = f"ConfigMap {'/'.join(self._object)}"
        selector = quote(f"metadata.name={self._object[1]}")
        self._path = f"/api/v1/namespaces/{SYSTEM_NAMESPACE}/configmaps?fieldSelector={selector}"

    def read(self) -> tuple[str, HostSetup]:
        """Return the version of the list, and the configuration. Its text is empty without a ConfigMap."""
        return self.request(ApiRequest("list", "configmaps", *self._object), self._path, _decode_list)

    def wait_for_change(self, version: str) -> None:
        """Watch the ConfigMap from `version`. Return when it changes, or after a minute at the latest."""
        path = f"{self._path}&watch=true&resourceVersion={version}&timeoutSeconds={_WATCH}"
        self.request(ApiRequest("watch", "configmaps", *self._object), path, HTTPResponse.readline)


def _decode_list(response: HTTPResponse) -> tuple[str, HostSetup]:
    listed = json.load(response)
    config_map = listed["items"][0] if listed["items"] else {}
    data = config_map.get("data") or {}
    setup = HostSetup(config_text_in(data).encode(), data.get(OWNER_FIRST_KEY) == "true")
    return listed["metadata"]["resourceVersion"], setup
