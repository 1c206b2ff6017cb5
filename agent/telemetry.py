"""What a running agent reports: log lines on standard error, /metrics and /readyz."""

import json
import sys
from datetime import UTC, datetime
from threading import Thread
from typing import TYPE_CHECKING, TextIO

from fivespot._version import VERSION
from fivespot.adapters.streams import unescaped
from fivespot.adapters.telemetry.health import Check, answer
from fivespot.core.errors import FivespotError
from fivespot.core.texts.phrases import escape_controls
from fivespot.core.times.instant import format_instant

if TYPE_CHECKING:
    from socketserver import BaseServer


class Telemetry:
    """The state of an agent, for people and for Prometheus. A change of a problem is logged once.

    Args:
        as_json: whether a log line is a JSON object.
        stream: where log lines go; standard error by default.
    """

    def __init__(self, *, as_json: bool, stream: TextIO | None = None) -> None:
        self._as_json = as_json
        self._stream = stream or unescaped(sys.stderr)
        self._problems: dict[str, str] = {}
        self.detector = ""
        self.reason = ""
        """Why the agent uses that detector."""
        self.matches = 0
        self.overflows = 0
        """How often the kernel's queue of events has overflowed."""
        self.requests = 0

    def log(self, level: str, message: str, *, at: datetime | None = None, **fields: object) -> None:
        """Write one line. `at` is the time of what it reports; now by default."""
        time = format_instant(at or datetime.now(UTC))
        if self._as_json:
            line = json.dumps({"timestamp": time, "level": level, "message": message, **fields}, default=str)
        else:
            line = " ".join([time, level, message, *(f"{name}={value}" for name, value in fields.items())])
        self._stream.write(f"{escape_controls(line)}\n")
        self._stream.flush()

    def set_problem(self, part: str, problem: str, *, level: str = "error") -> None:
        """Set what is wrong with a part of the agent, and log a change. An empty text means that it works."""
        if problem != self._problems.get(part, ""):
            if problem:
                self.log(level, problem)
            else:
                self.log("info", f"{part}: ok")
        self._problems[part] = problem

    def use_detector(self, name: str, reason: str) -> None:
        """Record how the agent notices new programs (netlink or poll) and why, for /metrics. Log a change."""
        if (name, reason) != (self.detector, self.reason):
            self.detector = name
            self.reason = reason
            self.log("info", f"detector {name}: {reason}")

    def _checks(self) -> list[Check]:
        # The server's thread calls this, also before the daemon's first step has set any part.
        problems = self._problems.copy() or {"start": "the agent has not started to watch yet"}
        return [Check(*item) for item in problems.items()]

    def readiness(self) -> tuple[int, str]:
        """Return the HTTP code and the text of /readyz."""
        code, text = answer(self._checks(), verbose=True)
        return code, f"{text.rstrip()}\ndetector {self.detector}: {self.reason}\n"

    def metrics(self) -> str:
        """Return the text of /metrics, in the format of Prometheus."""
        labels = ",".join(
            f"{name}={json.dumps(value, ensure_ascii=False)}"
            for name, value in (("version", VERSION), ("detector", self.detector), ("reason", self.reason))
        )
        ready = int(not any(check.problem for check in self._checks()))
        return (
            f"# TYPE fivespot_agent_info gauge\nfivespot_agent_info{{{labels}}} 1\n"
            f"# TYPE fivespot_agent_ready gauge\nfivespot_agent_ready {ready}\n"
            f"# TYPE fivespot_agent_matches_total counter\nfivespot_agent_matches_total {self.matches}\n"
            f"# TYPE fivespot_agent_requests_total counter\nfivespot_agent_requests_total {self.requests}\n"
            "# TYPE fivespot_agent_event_overflows_total counter\n"
            f"fivespot_agent_event_overflows_total {self.overflows}\n"
        )

    def page(self, path: str) -> tuple[int, str]:
        """Return the HTTP code and the text for a GET of this path."""
        if path == "/metrics":
            return 200, self.metrics()
        if path == "/readyz":
            return self.readiness()
        return 404, "there are /metrics and /readyz\n"

    def serve(self, address: str, port: int) -> "BaseServer":
        """Serve /metrics and /readyz in a thread. Raise FivespotError if the port cannot be used."""
        from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer  # noqa: PLC0415 - saves memory

        telemetry = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                code, text = telemetry.page(self.path)
                self.send_response(code)
                self.send_header("Content-Type", "text/plain; charset=utf-8")
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *_: object) -> None:
                """Log nothing: probes would fill the log."""

        try:
            server = ThreadingHTTPServer((address, port), Handler)
        except OSError as error:
            message = f"--metrics-port {port} on {address}: {error.strerror}; choose another port"
            raise FivespotError(message) from None
        Thread(target=server.serve_forever, name="metrics", daemon=True).start()
        return server
