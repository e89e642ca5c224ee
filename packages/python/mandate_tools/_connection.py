"""Mandate's operations for agents, over HTTP."""

from __future__ import annotations

import contextlib
import functools
import http.client
import json
import os
import re
import ssl
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any

from ._errors import AccessError, CallError, invalid, to_text
from ._json import encode
from ._older_servers import find_too_old
from ._options import Options
from ._texts import UNREACHABLE, describe_failure, read_reason
from ._warnings import warn_once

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
        self.failure: BaseException | None = None
        advice = "Set it to the value from: mandate keys create NAME"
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
        outage_message: str = UNREACHABLE,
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
                explanation = self.explain_failure()
                warn_once(explanation)
                cause = ConnectionError(explanation)
                cause.__cause__ = self.failure
                raise CallError("unreachable", outage_message) from cause
            time.sleep(RETRY_SECONDS)

    def send(self, path: str, data: bytes, timeout: float) -> Fields | None:
        """Returns None if Mandate does not answer."""
        headers = {"Authorization": f"Bearer {self.agent_key}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api/calls{path}", data, headers)
        try:
            with _open_request(request, timeout) as response:
                code: int = response.status
                if code < 500 and code not in (408, 429):
                    return _read_answer(code, response.read(), path)
                self.failure = http.client.HTTPException(f"HTTP {code}")
        except urllib.error.URLError as error:
            self.failure = error.reason if isinstance(error.reason, BaseException) else error
        except (OSError, http.client.HTTPException) as error:
            self.failure = error
        return None

    def explain_failure(self) -> str:
        """Returns why the last request got no answer, for the developer."""
        remedy = REMEDY
        if isinstance(self.failure, ssl.SSLCertVerificationError):
            remedy = "check the server's certificate, or set SSL_CERT_FILE to that of its authority"
        elif isinstance(self.failure, ssl.SSLError):
            remedy = "check whether MANDATE_URL must start with http or with https"
        # An address can hold a password.
        address = re.sub(r"//[^/]*@", "//", self.url)
        return f"Mandate does not answer at {address}: {to_text(self.failure)}. To fix it, {remedy}."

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


def _open_request(request: urllib.request.Request, timeout: float) -> Any:
    """Returns the response, whatever its status."""
    try:
        return _get_opener().open(request, timeout=timeout)
    except urllib.error.HTTPError as error:
        return error


def _read_answer(code: int, data: bytes, path: str) -> Fields:
    with contextlib.suppress(ValueError, LookupError, TypeError):
        body = json.loads(data)
        if code == 200 and _is_answer(body, path):
            return body
        reason = str(body["error"]["message"])
        if too_old := find_too_old(code, reason, path):
            raise too_old
        if code in (401, 403):
            raise invalid(reason, AccessError)
        if code != 404:
            raise CallError("invalid", describe_failure(read_reason(reason)))
    raise invalid(f"the answer (HTTP {code}) is not Mandate's. Check MANDATE_URL.", AccessError)


def _is_answer(body: Fields, path: str) -> bool:
    """Tells an answer from the `{"status": "ok"}` of another service."""
    if path.startswith("/due"):
        return body["status"] in ("listed", "approved", "ended", "not_due", "released")
    if path == "/waiting":
        return body["status"] == "listed"
    if path == "/waiting/withdrawal":
        return body["status"] in ("answered", "refused")
    return isinstance(body["status"], str) and ("id" in body or "message" in body)
