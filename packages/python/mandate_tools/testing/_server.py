"""The routes that an agent key can use."""

import contextlib
import dataclasses
import functools
import http.server
import json
import re
import socketserver
import threading
from typing import Any

from .._errors import to_text
from .._warnings import warn
from ._actions import Fields, ToolCall
from ._answers import STOPPED
from ._due import lease, list_due, release
from ._outcomes import give_back, record_watched, report_outcome
from ._state import State
from ._wait import answer_call
from ._waiting import list_waiting
from ._withdraw import withdraw_request, withdraw_waiting


class _Refusal(Exception):
    """An answer that the real server would give too, so that it is no failure of the test."""

    def __init__(self, code: int, message: str) -> None:
        super().__init__(message)
        self.code = code


class FakeServer(socketserver.ThreadingTCPServer):
    """Is no HTTPServer, because that looks up the machine's name, which can take seconds."""

    daemon_threads = True
    # Models make many calls at once.
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        # The fakes by their agent keys. One that has stopped is None.
        self.states: dict[str, State | None] = {}


@functools.cache
def start_server(_process_id: int) -> FakeServer:
    """Starts one server for all fakes of a process, and never closes it.

    A call that is on its way must still learn of its test's end. It would retry a closed port for five minutes.
    """
    server = FakeServer()
    threading.Thread(target=server.serve_forever, name="fake-mandate", daemon=True).start()
    return server


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Any

    def do_POST(self) -> None:
        code = 200
        try:
            answer = self._respond()
        except _Refusal as error:
            code = error.code
            answer = {"error": {"message": str(error)}}
        data = json.dumps(answer).encode()
        # The caller may have left.
        with contextlib.suppress(OSError):
            self.send_response(code)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

    def _respond(self) -> Fields:
        body = None
        with contextlib.suppress(ValueError, OSError):
            body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        agent_key = self.headers.get("Authorization", "").removeprefix("Bearer ")
        if agent_key not in self.server.states:
            raise _Refusal(
                401, "The agent key is not that of this test. Use MANDATE_AGENT_KEY, or the member agent_key."
            )
        if not isinstance(body, dict):
            raise _Refusal(400, "The body must be a JSON object.")
        state: State | None = self.server.states[agent_key]
        if state is None:
            return STOPPED
        with state.changed:
            try:
                return _route(state, self.path, body)
            except _Refusal:
                raise
            # pytest.fail raises no Exception.
            except BaseException as error:
                state.failures.append(error)
                warn(to_text(error))
                # A client would retry after 500.
                raise _Refusal(400, to_text(error)) from error
            finally:
                state.changed.notify_all()

    def log_message(self, format: str, *args: Any) -> None:
        pass


def _route(state: State, path: str, body: Fields) -> Fields:
    match = re.fullmatch(r"/api/calls(?:/due)?/([^/]+)/(\w+)", path)
    named_id, operation = match.groups() if match else ("", None)
    state.mark_overdue()
    if path == "/api/calls" and body.get("unstarted"):
        return give_back(state, _read_call(body))
    if path == "/api/calls":
        return answer_call(state, _read_call(body))
    if path == "/api/calls/watched":
        return record_watched(state, _read_call(body), body["outcome"])
    if path == "/api/calls/due":
        return list_due(state)
    if path == "/api/calls/waiting":
        return list_waiting(state, _read_line(body, "session"))
    if path == "/api/calls/waiting/withdrawal":
        action_id = _read_line(body, "actionId") if "actionId" in body else None
        return withdraw_waiting(state, _read_line(body, "session"), action_id, body.get("reason"))
    if operation == "lease":
        return lease(state, named_id, body)
    if operation == "release":
        return release(state, named_id, body)
    if operation == "outcome":
        return report_outcome(state, named_id, body)
    if operation == "withdraw":
        return withdraw_request(state, named_id, body)
    raise _Refusal(404, f"The fake Mandate has no route {path}.")


def _read_call(body: Fields) -> ToolCall:
    """Adds the defaults, and checks the values that an application chooses."""
    for name in ("session", "tool", "key") if "key" in body else ("session", "tool"):
        _read_line(body, name)
    seconds = body.get("timeoutSeconds", 60)
    if seconds not in range(1, 3601):
        raise _Refusal(400, f"timeoutSeconds: must be a whole number from 1 to 3600, given {seconds}")
    given = {re.sub("(?=[A-Z])", "_", name).lower(): value for name, value in body.items()}
    given["call_id"] = body.get("callId") or body.get("attempt")
    return ToolCall(**{each.name: given[each.name] for each in dataclasses.fields(ToolCall) if each.name in given})


def _read_line(body: Fields, name: str) -> str:
    value = body.get(name)
    if not isinstance(value, str) or not re.fullmatch(r"[^\x00-\x1f\x7f-\x9f]{1,200}", value):
        raise _Refusal(400, f"{name}: must be one line of 1 to 200 characters, given {json.dumps(value)}")
    return value
