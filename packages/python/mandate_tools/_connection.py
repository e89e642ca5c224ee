"""Mandate's operations for agents, over HTTP."""

from __future__ import annotations

import contextlib
import functools
import http.client
import json
import os
import re
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any

from ._errors import AccessError, CallError, invalid
from ._json import encode
from ._options import Options

Fields = dict[str, Any]

RETRY_SECONDS = 0.5
REMEDY = "start Mandate (mandate dev) or check MANDATE_URL"
_MAX_RESULT_BYTES = 15 * 1024 * 1024


class Connection:
    """Each operation can be repeated. The methods block."""

    def __init__(self, options: Options) -> None:
        self.url = (options.url or os.environ.get("MANDATE_URL", "")).strip().rstrip("/")
        self.agent_key = (options.agent_key or os.environ.get("MANDATE_AGENT_KEY", "")).strip()
        self.retry_seconds = options.retry_seconds
        advice = "Tell the user to set it to the value from: mandate keys create NAME"
        if not re.fullmatch(r"https?://[!-~]+", self.url, re.IGNORECASE):
            raise invalid(f"MANDATE_URL is not an HTTP address. {advice}", AccessError)
        if not re.fullmatch(r"[!-~]+", self.agent_key):
            raise invalid(f"MANDATE_AGENT_KEY is not a key. {advice}", AccessError)

    def post(
        self,
        path: str,
        given: Fields | Callable[[], Fields],
        until: float = 0,
        cancelled: threading.Event | None = None,
    ) -> Fields:
        """Retries until the given time, and at least for retry_seconds. A function makes a body for each try."""
        give_up_at = None
        while True:
            body = given() if callable(given) else given
            data = encode(body)
            if len(data) > _MAX_RESULT_BYTES:
                raise invalid(f"the result has {len(data)} bytes, and the limit is {_MAX_RESULT_BYTES}.")
            give_up_at = give_up_at or max(until, time.time() + self.retry_seconds)
            answer = self.send(path, data, body.get("waitSeconds", 0) + max(self.retry_seconds, 1))
            if answer is not None:
                return answer
            if time.time() >= give_up_at or (cancelled and cancelled.is_set()):
                if not path and "attempt" in body:
                    self._give_back(encode({**body, "unstarted": True}))
                problem = "Not executed: Mandate, which must permit it, does not answer."
                advice = f"Make the same call again later, or tell the user to {REMEDY}. Do not try it in another way."
                raise CallError("unreachable", f"{problem} {advice}")
            time.sleep(RETRY_SECONDS)

    def send(self, path: str, data: bytes, timeout: float) -> Fields | None:
        """Returns None if Mandate does not answer."""
        headers = {"Authorization": f"Bearer {self.agent_key}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api/calls{path}", data, headers)
        with contextlib.suppress(OSError, http.client.HTTPException):
            response: Any
            try:
                response = _get_opener().open(request, timeout=timeout)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                code: Any = response.status
                if code < 500 and code not in (408, 429):
                    return _read_answer(code, response.read(), path)
        return None

    def _give_back(self, data: bytes, delay: int = 1) -> None:
        """Reports that an attempt without an answer will never start. Retries for eight minutes in the background."""
        with contextlib.suppress(CallError):
            if self.send("", data, 1) is None and delay <= 256:
                timer = threading.Timer(delay, self._give_back, (data, delay * 2))
                timer.daemon = True
                timer.start()


def to_action_path(action_id: str, operation: str) -> str:
    return f"/{urllib.parse.quote(action_id, safe='')}/{operation}"


class _NoRedirects(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_: Any, **__: Any) -> None:
        return None


@functools.cache
def _get_opener() -> urllib.request.OpenerDirector:
    return urllib.request.build_opener(_NoRedirects)


def _read_answer(code: int, data: bytes, path: str) -> Fields:
    with contextlib.suppress(ValueError, LookupError, TypeError):
        body = json.loads(data)
        if code == 200 and isinstance(body["status"], str) and ("id" in body or "message" in body):
            return body
        reason = str(body["error"]["message"])
        option = _find_new_option(code, reason, path)
        if option:
            raise invalid(f"this Mandate is too old for {option}. Tell the user to upgrade it.")
        if code != 404:
            raise invalid(reason, AccessError if code in (401, 403) else CallError)
    raise invalid(f"the answer (HTTP {code}) is not Mandate's. Tell the user to check MANDATE_URL.", AccessError)


def _find_new_option(code: int, reason: str, path: str) -> str | None:
    """Returns the option that a server has refused because it does not know it."""
    if code == 404 and path == "/watched":
        return "the option watch"
    if code == 404 and path.endswith("/withdraw"):
        return "withdrawals"
    if code != 400:
        return None
    if re.search(r"\b(alias|formerly): unknown field", reason):
        return "a tool whose name or arguments differ from those of its function"
    if re.search(r"\bcontext(Failed)?: unknown field", reason):
        return "the option context"
    return 'repeatable="ask"' if 'repeatable: must be true or false, given "ask"' in reason else None
