"""Puts the tools of an agent under Mandate: each call is judged by the rules, approved if they require it, and
executed once. This file needs only the standard library of Python 3.9 or newer, so that a copy of it works anywhere.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import contextvars
import dataclasses
import datetime
import decimal
import enum
import functools
import http.client
import inspect
import json
import math
import os
import pathlib
import re
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from typing import Any, Callable, Iterable, TypeVar

__all__ = ["CallError", "NothingHappened", "get_action_id", "govern"]

_Tool = TypeVar("_Tool", bound=Callable[..., Any])
_MAX_CALL_BYTES = 250_000
_MAX_RESULT_BYTES = 15 * 1024 * 1024
# Proxies close connections that stay silent for 30 seconds.
_POLL_SECONDS = 25
_RETRY_SECONDS = 0.5
_action_id: contextvars.ContextVar[str] = contextvars.ContextVar("mandate_action_id")


class CallError(Exception):
    """A governed call has no result. The message is written for the model."""

    def __init__(self, status: str, message: str, action_id: str | None = None):
        super().__init__(status, message, action_id)
        self.status, self.message, self.action_id = status, message, action_id

    def __str__(self) -> str:
        return self.message


class NothingHappened(Exception):
    """A tool raises this if it certainly had no effect. After any other error, the outcome is unknown."""


def get_action_id() -> str:
    """Returns the id of the running action, which a governed tool can use as an idempotency key."""
    return _action_id.get()


def govern(
    *,
    session: str | int | Callable[[], str | int],
    name: str | None = None,
    wait_seconds: float = 300,
    pause: Callable[[dict[str, str]], Any] | None = None,
    key: Callable[[dict[str, Any]], str | int | None] | None = None,
    repeatable: bool = False,
    look_up: Callable[[dict[str, Any], str], Any] | None = None,
    store: bool = True,
    ignore: Iterable[str] = (),
    raises: bool = False,
    timeout_seconds: int = 60,
    retry_seconds: float = 20,
    url: str | None = None,
    agent_key: str | None = None,
) -> Callable[[_Tool], _Tool]:
    """Returns a decorator for a function or a coroutine function. It goes below the framework's own decorator.

    session          the conversation or job; equal calls of one session are one action
    name             the name in rules and requests; default: that of the function
    wait_seconds     how long a call waits for a decision before the model reads "Not executed yet"
    pause            LangGraph's `interrupt`, to pause the run instead of waiting
    key              identifies an action across sessions, from the arguments
    repeatable       executes an equal call again
    look_up          returns the result of a call whose outcome is unknown, or None if it finds no effect
    store            if False, results stay in this process
    ignore           parameters that the framework fills in, such as a context
    raises           for callers other than a model: raises CallError instead of returning its text, and adds no notes
    timeout_seconds  how long the tool may run before its outcome counts as unknown
    retry_seconds    how long to keep trying if Mandate does not answer
    url, agent_key   default: MANDATE_URL and MANDATE_AGENT_KEY
    """
    hidden = {"self", "cls", *([ignore] if isinstance(ignore, str) else ignore)}

    def decorate(tool):
        if not inspect.isroutine(tool) or inspect.isgeneratorfunction(tool) or inspect.isasyncgenfunction(tool):
            raise TypeError("govern needs a function that returns its result. Put it below the framework's decorator.")
        if inspect.iscoroutinefunction(look_up) and not inspect.iscoroutinefunction(tool):
            raise TypeError("govern: look_up can be async only if the tool is.")
        signature = inspect.signature(tool)

        def start(args, kwargs):
            call = _Call(_Server(url, agent_key, retry_seconds), signature.bind(*args, **kwargs), hidden, store)
            given = session() if callable(session) else session
            if not isinstance(given, (str, int, uuid.UUID)):
                raise _invalid("the tool has no session. Tell the user to pass the id of the conversation to govern.")
            identity = key(call.arguments) if key else None
            call.body.update(session=str(given), tool=name or tool.__name__, repeatable=repeatable, store=store)
            call.body.update(timeoutSeconds=timeout_seconds, **({} if identity is None else {"key": str(identity)}))
            return call

        @functools.wraps(tool)
        def governed(*args, **kwargs):
            try:
                call = start(args, kwargs)
                if call.begin(wait_seconds, pause):
                    try:
                        with call.running():
                            result = tool(*call.bound.args, **call.bound.kwargs)
                    except BaseException as error:
                        call.fail(error)
                    else:
                        call.finish(result)
                if call.doubt and look_up:
                    # A search that fails has found nothing.
                    with contextlib.suppress(Exception):
                        call.settle(look_up(call.arguments, call.id))
                return call.conclude(raises)
            except CallError as error:
                if raises:
                    raise
                return error.message

        @functools.wraps(tool)
        async def governed_async(*args, **kwargs):
            try:
                call = start(args, kwargs)
                if await call.begin_async(wait_seconds, pause):
                    try:
                        with call.running():
                            result = await tool(*call.bound.args, **call.bound.kwargs)
                    except BaseException as error:
                        await _in_thread(call.fail, error)
                    else:
                        await _in_thread(call.finish, result)
                if call.doubt and look_up:
                    with contextlib.suppress(Exception):
                        found = look_up(call.arguments, call.id)
                        await _in_thread(call.settle, await found if inspect.isawaitable(found) else found)
                return call.conclude(raises)
            except CallError as error:
                if raises:
                    raise
                return error.message

        return governed_async if inspect.iscoroutinefunction(tool) else governed

    return decorate


class _Call:
    """One call: ask, claim, report. Its methods block."""

    def __init__(self, server, bound, hidden, store):
        bound.apply_defaults()
        self.server, self.bound, self.store = server, bound, store
        # Where each argument is kept: in the bound arguments, or in their **kwargs.
        self.places = {}
        for name, value in bound.arguments.items():
            if bound.signature.parameters[name].kind is inspect.Parameter.VAR_KEYWORD:
                self.places.update({each: value for each in value if each not in hidden})
            elif name not in hidden:
                self.places[name] = bound.arguments
        self.attempt = uuid.uuid4().hex
        try:
            self.body = {"callId": self.attempt, "input": _to_json(self.arguments, "")}
        except (TypeError, RecursionError) as error:
            advice = "Use only text, numbers, booleans, lists and objects, or name the parameter in govern's ignore."
            raise _invalid(f"the arguments are not JSON ({error}). {advice}") from None
        self.id = self.result = self.doubt = None
        self.notes = []
        self.cancelled = threading.Event()

    @property
    def arguments(self):
        return {name: place[name] for name, place in self.places.items()}

    def begin(self, wait_seconds, pause):
        """Returns whether the tool must be executed."""
        answer = self.wait_for_claim(wait_seconds, pause)
        status, self.id, edits = answer["status"], answer.get("id"), answer.get("edits", {})
        if status == "done" and "result" in answer:
            self.result = answer["result"]
            self.notes.append(f"This call was already executed at {answer['at']} and was not repeated.")
        elif status not in ("run", "unknown"):
            raise CallError(status, answer.get("message", "Not executed."), self.id)
        obstacle = None
        if edits:
            changes = json.dumps(edits, ensure_ascii=False)
            self.notes.append(f"An approver changed these arguments before the call ran: {changes}.")
            try:
                for name, value in edits.items():
                    self.places[name][name] = _like(self.places[name][name], value)
            except (KeyError, TypeError, ValueError, ArithmeticError) as error:
                obstacle = f"an approver's changes {changes} are invalid: {error}."
        if status == "unknown":
            self.doubt = CallError(status, answer["message"], self.id)
        if status != "run":
            return False
        if answer["startWithinMs"] <= 0:
            late = "the permission arrived too late. Make the same call again."
            self.report(outcome="failed", unstarted=True, error=late)
            raise CallError("failed", f"Not executed: {late}", self.id)
        if obstacle:
            self.fail(NothingHappened(obstacle))
        return True

    async def begin_async(self, wait_seconds, pause):
        beginning = _start_thread(self.begin, wait_seconds, pause)
        try:
            return await asyncio.wrap_future(beginning)
        except asyncio.CancelledError:
            # A thread cannot be cancelled, so a claim that it has just got is given back.
            def give_back():
                if beginning.exception() is None and beginning.result():
                    self.report(outcome="failed", unstarted=True, error="the call was cancelled.")

            self.cancelled.set()
            _start_thread(give_back)
            raise

    def wait_for_claim(self, wait_seconds, pause):
        """Waits without an attempt, so that a caller that is cancelled or dies meanwhile has claimed nothing."""
        until = time.time() + wait_seconds

        def can_wait(answer):
            # The end of an equal call that is running would not resume a paused run.
            is_patient = answer["status"] == "waiting" and (not pause or answer.get("isRunning"))
            return is_patient and time.time() < until and not self.cancelled.is_set()

        is_first = True
        while not self.cancelled.is_set():
            sent_at = time.time()
            claim = {**self.body, "attempt": self.attempt}
            answer = self.server.post("", claim, 0 if is_first or pause else until, self.cancelled)
            # The permission may have run out on its way. The same attempt can ask how much of it is left.
            if answer["status"] == "run" and 0 < answer["startWithinMs"] < (time.time() - sent_at) * 1000:
                continue
            while can_wait(answer):
                # JSON has no number for an endless wait.
                total = max(0, min(2**53, until - time.time()))
                waits = {"waitSeconds": min(_POLL_SECONDS, total), "totalWaitSeconds": total}
                answer = self.server.post("", {**self.body, **waits}, until, self.cancelled)
            if answer["status"] == "waiting" and pause:
                # LangGraph's interrupt raises, except that it first returns the values of earlier resumes.
                pause({"mandate": answer["id"]})
            elif answer["status"] != "ready":
                return answer
            # An approved call that a limit holds back is ready at once, each time.
            if not is_first:
                time.sleep(_RETRY_SECONDS)
            is_first = False
        raise CallError("failed", "Not executed: the call was cancelled.")

    @contextlib.contextmanager
    def running(self):
        token = _action_id.set(self.id)
        try:
            yield
        finally:
            _action_id.reset(token)

    def finish(self, result):
        self.result, self.doubt = result, None
        self.report(outcome="happened", **({"result": result} if self.store else {}))

    def settle(self, found):
        if found is not None:
            self.finish(found)

    def fail(self, error):
        text = (str(error) or type(error).__name__)[:1000]
        is_certain = isinstance(error, NothingHappened)
        self.report(outcome="failed" if is_certain else "unknown", error=text)
        if is_certain:
            raise CallError("failed", f"Not executed: {text}", self.id) from error
        if not isinstance(error, Exception):
            raise error
        advice = "A person will check. Do not try it in another way."
        message = f"It is not known whether this call took effect: {text} (action {self.id}). {advice}"
        self.doubt = CallError("unknown", message, self.id)
        self.doubt.__cause__ = error

    def conclude(self, is_bare):
        if self.doubt:
            raise self.doubt
        note = " ".join(self.notes)
        if is_bare or not note:
            return self.result
        return f"{note}\n\n{self.result}" if isinstance(self.result, str) else {"note": note, "result": self.result}

    def report(self, **report):
        """Never raises: the caller needs the result even if Mandate is away, and then records an unknown outcome."""
        path = f"/{urllib.parse.quote(self.id, safe='')}/outcome"
        try:
            self.server.post(path, {"attempt": self.attempt, **_to_json(report, "")})
        except Exception as error:
            if isinstance(error, CallError) and error.status == "unreachable":
                return
            # The outcome matters more than a result that is too large or no JSON.
            with contextlib.suppress(CallError):
                self.server.post(path, {"attempt": self.attempt, "outcome": report["outcome"]})


class _NoRedirects(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_):
        return None


class _Server:
    """Mandate's two operations for agents. Both can be repeated."""

    def __init__(self, url, agent_key, retry_seconds):
        self.url = (url or os.environ.get("MANDATE_URL", "")).strip().rstrip("/")
        self.agent_key = (agent_key or os.environ.get("MANDATE_AGENT_KEY", "")).strip()
        self.retry_seconds = retry_seconds
        advice = "Tell the user to set it to the value from: mandate keys create NAME"
        if not re.fullmatch(r"https?://[!-~]+", self.url, re.IGNORECASE):
            raise _invalid(f"MANDATE_URL is not an HTTP address. {advice}")
        if not re.fullmatch(r"[!-~]+", self.agent_key):
            raise _invalid(f"MANDATE_AGENT_KEY is not a key. {advice}")

    def post(self, path, body, until=0, cancelled=None):
        """Retries until the given time, and at least for retry_seconds."""
        data = _encode(body)
        limit = _MAX_RESULT_BYTES if path else _MAX_CALL_BYTES
        if len(data) > limit:
            raise _invalid(f"the call has {len(data)} bytes, and the limit is {limit}. Make it with shorter arguments.")
        headers = {"Authorization": f"Bearer {self.agent_key}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api/calls{path}", data, headers)
        timeout = body.get("waitSeconds", 0) + max(self.retry_seconds, 1)
        give_up_at = max(until, time.time() + self.retry_seconds)
        while True:
            with contextlib.suppress(OSError, http.client.HTTPException):
                try:
                    response = _opener().open(request, timeout=timeout)
                except urllib.error.HTTPError as error:
                    response = error
                with response:
                    if not _is_temporary(response.status):
                        return _read_answer(response.status, response.read())
            if time.time() >= give_up_at or (cancelled and cancelled.is_set()):
                if not path and "attempt" in body:
                    self.give_back(_encode({**body, "unstarted": True}), headers)
                advice = "Make the same call again later, or tell the user. Do not try it in another way."
                raise CallError("unreachable", f"Not executed: Mandate, which must permit it, does not answer. {advice}")
            time.sleep(_RETRY_SECONDS)

    def give_back(self, data, headers, delay=1):
        """Reports that an attempt without an answer will never start. Retries for eight minutes in the background."""
        with contextlib.suppress(OSError, http.client.HTTPException):
            try:
                response = _opener().open(urllib.request.Request(f"{self.url}/api/calls", data, headers), timeout=1)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                if not _is_temporary(response.status):
                    return
        if delay <= 256:
            timer = threading.Timer(delay, self.give_back, (data, headers, delay * 2))
            timer.daemon = True
            timer.start()


def _encode(body):
    return json.dumps(body, ensure_ascii=False, separators=(",", ":")).encode("utf-8", "backslashreplace")


def _is_temporary(code):
    return code >= 500 or code in (408, 429)


@functools.lru_cache(maxsize=None)
def _opener():
    return urllib.request.build_opener(_NoRedirects)


def _read_answer(code, data):
    with contextlib.suppress(ValueError, LookupError, TypeError):
        body = json.loads(data)
        if code == 200 and isinstance(body["status"], str) and ("id" in body or "message" in body):
            return body
        if code != 404:
            raise _invalid(str(body["error"]["message"]))
    raise _invalid(f"the answer (HTTP {code}) is not Mandate's. Tell the user to check MANDATE_URL.")


def _invalid(reason):
    return CallError("invalid", reason if reason.startswith("Not executed") else f"Not executed: {reason}")


def _to_json(value, name):
    """Refuses what JSON would change, because approvers must see the arguments that the tool gets."""
    if isinstance(value, enum.Enum):
        return _to_json(value.value, name)
    if value is None or isinstance(value, (bool, str)) or (isinstance(value, float) and math.isfinite(value)):
        return value
    if isinstance(value, int):
        # Larger numbers would be rounded, and two ids could become one.
        return value if abs(value) < 2**53 else str(value)
    if isinstance(value, decimal.Decimal) and value.is_finite():
        return float(value) if decimal.Decimal(repr(float(value))) == value else str(value)
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, (uuid.UUID, pathlib.PurePath)):
        return str(value)
    if isinstance(value, (list, tuple)):
        return [_to_json(each, name) for each in value]
    if isinstance(value, dict) and all(isinstance(each, (str, int)) for each in value):
        return {each: _to_json(item, name or each) for each, item in value.items()}
    if hasattr(value, "model_dump") and not isinstance(value, type):
        return _to_json(value.model_dump(), name)
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return _to_json({each.name: getattr(value, each.name) for each in dataclasses.fields(value)}, name)
    raise TypeError(f"{name} has {value if isinstance(value, float) else 'a ' + type(value).__name__}")


def _like(original, edited):
    """Gives an edited value the type of the argument that it replaces."""
    kind = type(original)
    if hasattr(kind, "model_validate"):
        return kind.model_validate(edited)
    if isinstance(original, (datetime.date, datetime.time)):
        return kind.fromisoformat(edited)
    if isinstance(original, (decimal.Decimal, uuid.UUID, pathlib.PurePath)):
        return kind(str(edited))
    if isinstance(original, enum.Enum):
        return kind(edited)
    if original is None or edited is None or {kind, type(edited)} == {int, float}:
        return edited
    if kind is type(edited) and _to_json(original, "") == original:
        return edited
    raise TypeError(f"the tool expects a {kind.__name__}")


def _start_thread(work, *args):
    """Uses a thread of its own, because calls that wait for minutes would use up the threads of the event loop."""
    future = concurrent.futures.Future()
    future.set_running_or_notify_cancel()

    def run():
        try:
            future.set_result(work(*args))
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=contextvars.copy_context().run, args=(run,), daemon=True).start()
    return future


async def _in_thread(work, *args):
    return await asyncio.wrap_future(_start_thread(work, *args))
