"""A real Chromium, driven through chromedriver with the WebDriver protocol (w3.org/TR/webdriver2)."""

import base64
import contextlib
import os
import shutil
import subprocess
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

import httpx

from tests.support.controlplane.ports import free_ports
from tests.support.gobuild.programs import skip_or_fail

TAB, ENTER, ESCAPE, UP, DOWN = "\ue004", "\ue007", "\ue00c", "\ue013", "\ue015"
_FLAGS = (
    "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
    "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage",
    "--hide-scrollbars", "--disable-lcd-text",
    "--host-resolver-rules=MAP * ~NOTFOUND", "--no-proxy-server",
)  # fmt: skip


class Browser:
    """One tab."""

    def __init__(self, client: httpx.Client, session: str) -> None:
        self._client, self._session = client, session

    def _post(self, path: str, **body: Any) -> Any:
        return _value(self._client.post(f"{self._session}/{path}", json=body))

    def _devtools(self, command: str, **params: Any) -> Any:
        return self._post("goog/cdp/execute", cmd=command, params=params)

    def open(
        self,
        page: Path,
        now: datetime,
        size: tuple[int, int] = (1280, 800),
        scheme: str = "light",
        *,
        has_script: bool = True,
    ) -> None:
        """Open a file, in a window of this size and colour scheme, while the clock shows `now`."""
        self.resize(*size)
        self._devtools(
            "Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}]
        )
        clock = self._devtools(
            "Page.addScriptToEvaluateOnNewDocument", source=f"Date.now = () => {now.timestamp() * 1000}"
        )
        self._post("url", url=page.as_uri())
        self._devtools("Page.removeScriptToEvaluateOnNewDocument", **clock)
        if has_script:
            self.wait_for("performance.getEntriesByName('drawn').length")

    def enter_frame(self, index: int) -> None:
        """Run the next commands in a frame of the page, until `open`."""
        self._post("frame", id=index)

    def resize(self, width: int, height: int) -> None:
        self._devtools(
            "Emulation.setDeviceMetricsOverride",
            width=width,
            height=height,
            deviceScaleFactor=1,
            mobile=False,
        )

    def value(self, expression: str) -> Any:
        """Return the value of a JavaScript expression."""
        return self._post("execute/sync", script=f"return {expression}", args=[])

    def wait_for(self, expression: str) -> None:
        self.value(
            f"new Promise(function poll(done) {{ ({expression}) ? done() : setTimeout(poll, 20, done) }})"
        )

    def texts(self, selector: str) -> list[str]:
        """Return the text of each visible element."""
        return self.value(
            f"[...document.querySelectorAll({selector!r})].filter(e => "
            "e.checkVisibility()).map(e => e.textContent)"
        )

    def click(self, selector: str) -> None:
        (element,) = self._post("element", using="css selector", value=selector).values()
        self._post(f"element/{element}/click")

    def press(self, keys: str) -> None:
        actions = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self._post("actions", actions=[{"type": "key", "id": "keyboard", "actions": actions}])

    def console(self) -> list[str]:
        """Return the messages since the last call. They include what the Content-Security-Policy blocks."""
        return [entry["message"] for entry in self._post("se/log", type="browser")]

    def screenshot(self, path: Path) -> None:
        """Write the whole page as a PNG."""
        self.resize(*self.value("[innerWidth, document.body.offsetHeight]"))
        path.write_bytes(base64.b64decode(self._devtools("Page.captureScreenshot")["data"]))


def _value(response: httpx.Response) -> Any:
    assert response.is_success, response.text
    return response.json()["value"]


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    """Start the browser with an empty profile. It resolves no host names."""
    program, driver = shutil.which("chromium"), shutil.which("chromedriver")
    if program is None or driver is None:
        skip_or_fail("not in a real browser: install the packages chromium and chromium-driver")
    # As root, Chromium does not start with its sandbox.
    flags = [*_FLAGS, *(["--no-sandbox"] if os.geteuid() == 0 else [])]
    wanted = {
        "goog:chromeOptions": {"binary": program, "args": flags},
        "goog:loggingPrefs": {"browser": "ALL"},
        "timeouts": {"script": 120_000},
    }
    (port,) = free_ports(1)
    with contextlib.ExitStack() as stack:
        process = stack.enter_context(
            subprocess.Popen([driver, f"--port={port}"], stdout=subprocess.PIPE, text=True)
        )
        stack.callback(process.terminate)
        assert any("started successfully" in line for line in process.stdout), "chromedriver did not start"
        client = stack.enter_context(
            httpx.Client(base_url=f"http://127.0.0.1:{port}", trust_env=False, timeout=240)
        )
        made = _value(client.post("/session", json={"capabilities": {"alwaysMatch": wanted}}))
        session = f"/session/{made['sessionId']}"
        stack.callback(client.delete, session)
        yield Browser(client, session)
