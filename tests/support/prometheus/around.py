"""A target for Prometheus to scrape, and a receiver for Alertmanager."""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

from tests.support.controlplane.processes import StoppedAtTheEnd


class _Quiet(BaseHTTPRequestHandler):
    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - the library's name
        """Log nothing."""

    def answer(self, code: int, body: bytes, kind: str) -> None:
        self.send_response(code)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class _Server(StoppedAtTheEnd):
    """A web server in a thread, on loopback."""

    def __init__(self, handler: type[_Quiet], port: int = 0) -> None:
        self._server = ThreadingHTTPServer(("127.0.0.1", port), handler)
        self._server.daemon_threads = True
        self.address = f"127.0.0.1:{self._server.server_port}"
        self._thread = Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True)

    def _begin(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._server.shutdown()
        self._thread.join()
        self._server.server_close()


class DeskExporter(_Server):
    """A target that exposes the metric `desk_busy`.

    Attributes:
        busy: the metric's value.
        more: further lines of its page.
    """

    def __init__(self) -> None:
        self.busy = 0
        self.more = ""
        desk = self

        class Handler(_Quiet):
            def do_GET(self) -> None:
                self.answer(200, f"desk_busy {desk.busy}\n{desk.more}".encode(), "text/plain; version=0.0.4")

        super().__init__(Handler)
        self._begin()


class Pager(_Server):
    """A webhook of Alertmanager.

    Attributes:
        alerts: the labels of each alert that it has received.
    """

    def __init__(self) -> None:
        self.alerts: list[dict[str, str]] = []
        pager = self

        class Handler(_Quiet):
            def do_POST(self) -> None:
                sent = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                pager.alerts += [alert["labels"] for alert in sent["alerts"]]
                self.answer(200, b"", "text/plain")

        super().__init__(Handler)
        self._begin()
