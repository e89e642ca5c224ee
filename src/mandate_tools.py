"""Puts the tools of an agent under Mandate: each call is judged by the rules, approved if they require it, and
executed once. This file needs only the standard library of Python 3.9 or newer, so that a copy of it works anywhere.
"""

from __future__ import annotations

import asyncio
import collections
import concurrent.futures
import contextlib
import contextvars
import copy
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
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from typing import Any, Callable, Iterable, TypeVar

__all__ = ["CallError", "NothingHappened", "flush_reports", "get_action_id", "govern"]

_Tool = TypeVar("_Tool", bound=Callable[..., Any])
_MAX_CALL_BYTES = 250_000
_MAX_CONTEXT_BYTES = 32_768
_CONTEXT_SECONDS = 10
_MAX_RESULT_BYTES = 15 * 1024 * 1024
# Proxies close connections that stay silent for 30 seconds.
_POLL_SECONDS = 25
_RETRY_SECONDS = 0.5
# A cancelled run waits this long for a server that does not answer.
_WITHDRAW_SECONDS = 5
# While watching, facts that are at hand are read before the tool changes them. A slower look-up runs beside the tool.
_HEAD_START_SECONDS = 0.005
_MAX_REPORTS = 10_000
# A program that ends waits this long for a server that stays silent.
_REPORT_SECONDS = 5
_REMEDY = "start Mandate (mandate dev) or check MANDATE_URL"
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


def flush_reports() -> None:
    """Sends the reports of watched calls. Only needed before os._exit, or before a serverless function returns."""
    _reports.flush()


def govern(
    *,
    session: str | int | Callable[[], str | int],
    name: str | None = None,
    context: dict[str, Any] | Callable[..., Any] | None = None,
    watch: bool = False,
    wait_seconds: float = 300,
    pause: Callable[[dict[str, str]], Any] | None = None,
    withdraw_on_abort: bool = False,
    key: Callable[[dict[str, Any]], str | int | None] | None = None,
    repeatable: bool | str = False,
    nothing_happened: Callable[[Exception], bool] | type | tuple[type, ...] | None = None,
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

    session           the conversation or job; equal calls of one session are one action
    name              the name in rules and requests; default: that of the function
    context           facts for rules and approvers, or a function of the arguments (and, if it takes two parameters,
                      of the tool's name) that returns them; at most 32 KB, within 10 seconds, in another thread
    watch             executes each call untouched, and only reports it
    wait_seconds      how long a call waits for a decision before the model reads "Not executed yet"
    pause             LangGraph's `interrupt`, to pause the run instead of waiting
    withdraw_on_abort withdraws the request if the call is cancelled or interrupted while it waits
    key               identifies an action across sessions, from the arguments; False if a call needs no key
    repeatable        executes an equal call again; with "ask", a person decides
    nothing_happened  the classes of errors after which the tool has certainly had no effect, or a test of an error
    look_up           returns the result of a call whose outcome is unknown, or None if it finds no effect
    store             if False, results stay in this process
    ignore            parameters that the framework fills in, such as its runtime
    raises            for callers other than a model: raises CallError instead of returning its text, and adds no notes
    timeout_seconds   how long the tool may run before its outcome counts as unknown
    retry_seconds     how long to keep trying if Mandate does not answer
    url, agent_key    default: MANDATE_URL and MANDATE_AGENT_KEY
    """
    ignored = {"self", "cls", *([ignore] if isinstance(ignore, str) else ignore)}

    def decorate(tool):
        if not inspect.isroutine(tool) or inspect.isgeneratorfunction(tool) or inspect.isasyncgenfunction(tool):
            advice = "govern needs a function that returns its result. Put it below the framework's decorator."
            if watch is not True:
                raise TypeError(advice)
            _warn_once(f"a tool is not watched: {advice}")
            return tool
        is_async = inspect.iscoroutinefunction(tool)
        for option, given in [("look_up", look_up), ("context", context)]:
            if inspect.iscoroutinefunction(given) and not is_async and watch is not True:
                raise TypeError(f"govern: {option} can be async only if the tool is.")
        signature = inspect.signature(tool)
        # As an argument, the id of a call would make each repeat a new action.
        id_names = {each.name for each in signature.parameters.values() if "InjectedToolCallId" in str(each.annotation)}

        def start(args, kwargs):
            bound = signature.bind(*args, **kwargs)
            call = _Call(_Server(url, agent_key, retry_seconds), bound, ignored | id_names, store)
            given = session() if callable(session) else session
            if not isinstance(given, (str, int, uuid.UUID)):
                raise _invalid("the tool has no session. Tell the user to pass the id of the conversation to govern.")
            call.body.update(session=str(given), tool=name or tool.__name__, repeatable=repeatable)
            identity = key(call.arguments) if key else False
            call.body.update({} if identity is False else {"key": _to_key(identity, call.body["tool"])})
            call.body.update({} if watch is True else {"store": store, "timeoutSeconds": timeout_seconds})
            call.model_id = _find_call_id(bound, ignored | id_names, id_names)
            call.body["callId"] = (call.model_id or _number_in_task(call.body) or call.attempt)[:200]
            call.context, call.nothing_happened = context, nothing_happened
            call.key, call.withdraws = key, withdraw_on_abort
            call.loop = asyncio.get_running_loop() if is_async else None
            return call

        def refuse(error, is_pair):
            if raises:
                raise error
            return (error.message, None) if is_pair else error.message

        @functools.wraps(tool)
        def governed(*args, **kwargs):
            is_pair = _needs_pair(tool)
            try:
                call = start(args, kwargs)
                if call.begin(wait_seconds, pause):
                    try:
                        with _running(call.id):
                            result = tool(*call.bound.args, **call.bound.kwargs)
                    except BaseException as error:
                        call.fail(error)
                    else:
                        call.finish(result)
                if call.doubt and look_up:
                    # A search that fails has found nothing.
                    with contextlib.suppress(Exception):
                        call.settle(look_up(call.arguments, call.id))
                return call.conclude(raises, is_pair)
            except CallError as error:
                return refuse(error, is_pair)

        @functools.wraps(tool)
        async def governed_async(*args, **kwargs):
            is_pair = _needs_pair(tool)
            try:
                call = start(args, kwargs)
                if await call.begin_async(wait_seconds, pause):
                    try:
                        with _running(call.id):
                            result = await tool(*call.bound.args, **call.bound.kwargs)
                    except BaseException as error:
                        await _in_thread(call.fail, error)
                    else:
                        await _in_thread(call.finish, result)
                if call.doubt and look_up:
                    with contextlib.suppress(Exception):
                        found = look_up(call.arguments, call.id)
                        await _in_thread(call.settle, await found if inspect.isawaitable(found) else found)
                return call.conclude(raises, is_pair)
            except CallError as error:
                return refuse(error, is_pair)

        @functools.wraps(tool)
        def watched(*args, **kwargs):
            with _Watch(start, args, kwargs) as watching:
                concurrent.futures.wait(watching.pending, _HEAD_START_SECONDS)
                return tool(*args, **kwargs)

        @functools.wraps(tool)
        async def watched_async(*args, **kwargs):
            with _Watch(start, args, kwargs) as watching:
                for pending in map(asyncio.wrap_future, watching.pending):
                    await asyncio.wait([pending], timeout=_HEAD_START_SECONDS)
                    # The look-up goes on, but must not call back into a loop that may be closed by then.
                    pending.cancel()
                return await tool(*args, **kwargs)

        if watch is True:
            return watched_async if is_async else watched
        return governed_async if is_async else governed

    return decorate


def _to_key(value, tool):
    """Refuses a call whose key is missing or differs each time, because it could run again in another session."""
    is_address = type(value).__str__ is object.__str__ and " at 0x" in repr(value)
    if value is not None and value != "" and not is_address:
        return str(value)
    if inspect.iscoroutine(value):
        value.close()
    shown = f"a {type(value).__name__}" if is_address else repr(value)
    raise _invalid(f"the key of {tool} is {shown}. Check the arguments, or tell the user to correct the option key.")


@contextlib.contextmanager
def _running(action_id):
    token = _action_id.set(action_id)
    try:
        yield
    finally:
        _action_id.reset(token)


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
            # A program that reuses its list or model must not change a call that has been judged.
            for name, value in self.arguments.items():
                self.places[name][name] = value
            self.body = {"input": _to_json(self.arguments, "")}
        except (TypeError, RecursionError) as error:
            advice = "Use only text, numbers, booleans, lists and objects, or name the parameter in govern's ignore."
            raise _invalid(f"the arguments are not JSON ({error}). {advice}") from None
        size = len(_encode(self.body))
        if size > _MAX_CALL_BYTES:
            advice = "Make it with shorter arguments."
            raise _invalid(f"the call has {size} bytes, and the limit is {_MAX_CALL_BYTES}. {advice}")
        self.id = self.result = self.doubt = None
        self.model_id = self.context = self.nothing_happened = self.loop = self.key = None
        self.is_reversible = self.withdraws = False
        self.notes = []
        self.cancelled = threading.Event()

    @property
    def arguments(self):
        """Returns a copy, so that no function of the program can change the arguments of another."""
        return {name: _copy(place[name]) for name, place in self.places.items()}

    def begin(self, wait_seconds, pause):
        """Returns whether the tool must be executed."""
        try:
            answer = self.wait_for_claim(wait_seconds, pause)
        except (KeyboardInterrupt, SystemExit):
            self.withdraw()
            raise
        is_changed = self.has_changed()
        status, self.id, edits = answer["status"], answer.get("id"), answer.get("edits", {})
        if status == "done" and "result" in answer:
            self.result = _revive(answer["result"], self.model_id)
            if not answer["isReplay"]:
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
            if not obstacle and not self.keeps_key():
                advice = f"Make the call again with these arguments: {changes}."
                obstacle = f"an approver changed an argument on which the key depends. {advice}"
        if status == "unknown":
            self.doubt = CallError(status, answer["message"], self.id)
        if status != "run":
            return False
        if is_changed or answer["startWithinMs"] <= 0:
            late = "the permission arrived too late. Make the same call again."
            reason = "the program changed the arguments after it made the call." if is_changed else late
            self.report(outcome="failed", unstarted=True, error=reason)
            raise CallError("failed", f"Not executed: {reason}", self.id)
        if obstacle:
            self.fail(NothingHappened(obstacle))
        self.is_reversible = answer.get("reversible", False)
        return True

    def keeps_key(self):
        """An edit from order 1 to order 2 would be recorded under the key of order 1, and order 2 could run again."""
        with contextlib.suppress(Exception):
            found = self.key(self.arguments) if self.key else False
            return self.body.get("key") == (None if found is False else str(found))
        return False

    def has_changed(self):
        """Returns whether the program has changed an object that could not be copied."""
        with contextlib.suppress(TypeError, RecursionError):
            return _to_json(self.arguments, "") != self.body["input"]
        return True

    def withdraw(self):
        """Never raises, because the caller has left, and a request that stays open executes nothing."""
        if not self.withdraws or self.id is None:
            return
        server = _Server(self.server.url, self.server.agent_key, min(self.server.retry_seconds, _WITHDRAW_SECONDS))
        try:
            body = {"session": self.body["session"], "reason": "The run was aborted."}
            server.post(f"/{urllib.parse.quote(self.id, safe='')}/withdraw", body)
        except CallError as error:
            _warn(f"request {self.id} is not withdrawn: {error.message.removeprefix('Not executed: ')}")

    async def begin_async(self, wait_seconds, pause):
        beginning = _start_thread(self.begin, wait_seconds, pause)
        try:
            return await asyncio.wrap_future(beginning)
        except asyncio.CancelledError:
            # A thread cannot be cancelled, so a claim that it has just got is given back.
            def give_back():
                if beginning.exception() is None and beginning.result():
                    self.report(outcome="failed", unstarted=True, error="the call was cancelled.")
                self.withdraw()

            self.cancelled.set()
            _start_thread(give_back)
            if self.withdraws:
                # The other thread may wait for its answer until the program has ended.
                await _in_thread(self.withdraw)
            raise

    def wait_for_claim(self, wait_seconds, pause):
        """Waits without an attempt, so that a caller that is cancelled or dies meanwhile has claimed nothing."""
        until = time.time() + wait_seconds

        def can_wait(answer):
            # The end of an equal call that is running would not resume a paused run.
            is_patient = answer["status"] == "waiting" and (not pause or answer.get("isRunning"))
            return is_patient and time.time() < until and not self.cancelled.is_set()

        def to_claim():
            """Called for each try, because facts from before an outage are stale."""
            nonlocal look_up, sent_at, tries
            if answer.get("status") != "run":
                look_up = _LookUp(self, answer.get("edits"))
            claim = {**self.body, **look_up.wait(self.cancelled.is_set), "attempt": self.attempt}
            sent_at, tries = time.time(), tries + 1
            return claim

        answer, look_up, sent_at, tries, announced, is_first = {}, None, 0, 0, None, True
        while not self.cancelled.is_set():
            answer = self.server.post("", to_claim, 0 if is_first or pause else until, self.cancelled)
            self.id = answer.get("id", self.id)
            # The permission may have run out on its way. The same attempt can ask how much of it is left.
            if answer["status"] == "run" and 0 < answer["startWithinMs"] < (time.time() - sent_at) * 1000:
                continue
            # The unknown outcome may be that of an earlier try, whose answer was lost. If not, the report is refused.
            if answer["status"] == "unknown" and tries > 1:
                tries, path = 0, f"/{urllib.parse.quote(answer['id'], safe='')}/outcome"
                unstarted = {"attempt": self.attempt, "outcome": "failed", "unstarted": True}
                if self.server.post(path, unstarted)["status"] == "recorded":
                    continue
            if answer["status"] == "failed" and look_up.error and not self.cancelled.is_set():
                # Other errors may quote facts, which are not for the model.
                if self.had_no_effect(look_up.error):
                    answer["message"] = f"Not executed: {_to_text(look_up.error)}"
                else:
                    _warn(look_up.explain())
                raise CallError("failed", answer["message"], answer.get("id")) from look_up.error
            while can_wait(answer):
                # A call can also wait for a limit, or for an equal call.
                if answer["id"] != announced and f"request {answer['id']}" in answer["message"]:
                    announced = answer["id"]
                    where = f"at {self.server.url}/requests/{announced} or with: mandate approve {announced}"
                    _warn(f"{self.body['tool']} waits for a person. Decide {where}")
                # JSON has no number for an endless wait.
                total = max(0, min(2**53, until - time.time()))
                waits = {"waitSeconds": min(_POLL_SECONDS, total), "totalWaitSeconds": total}
                answer = self.server.post("", {**self.body, **look_up.fields, **waits}, until, self.cancelled)
                self.id = answer.get("id", self.id)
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

    def finish(self, result):
        self.result, self.doubt = result, None
        self.report(outcome="happened", **({"result": result} if self.store else {}))

    def settle(self, found):
        if found is not None:
            self.finish(found)

    def had_no_effect(self, error):
        test = self.nothing_happened
        if isinstance(error, NothingHappened):
            return True
        with contextlib.suppress(Exception):
            # Only True counts, because any other object would permit a repetition by accident.
            is_match = isinstance(error, test) if isinstance(test, (type, tuple)) else test(error) is True
            return is_match and isinstance(error, Exception)
        return False

    def fail(self, error):
        text = _to_text(error)
        is_certain = self.had_no_effect(error)
        is_harmless = self.is_reversible and isinstance(error, Exception)
        self.report(outcome="failed" if is_certain or is_harmless else "unknown", error=text)
        if is_certain or is_harmless:
            start = "Not executed" if is_certain else "The tool failed"
            raise CallError("failed", f"{start}: {text}", self.id) from error
        if not isinstance(error, Exception):
            raise error
        message = (
            f"It is not known whether this call took effect: {text} (action {self.id}). If the error plainly refuses "
            "the call, correct the arguments or tell the user. Otherwise do not try to do the same in another way."
        )
        self.doubt = CallError("unknown", message, self.id)
        self.doubt.__cause__ = error

    def conclude(self, is_bare, is_pair):
        if self.doubt:
            raise self.doubt
        note = "" if is_bare else " ".join(self.notes)
        if is_pair and isinstance(self.result, (list, tuple)) and len(self.result) == 2:
            return _add_note(self.result[0], note), self.result[1]
        return _add_note(self.result, note)

    def report(self, **report):
        """Never raises: the caller needs the result even if Mandate is away, and then records an unknown outcome."""
        path = f"/{urllib.parse.quote(self.id, safe='')}/outcome"
        try:
            self.server.post(path, {"attempt": self.attempt, **_to_json(_flatten(report), "")})
        except Exception as error:
            if isinstance(error, CallError) and error.status == "unreachable":
                return
            # The outcome matters more than a result that is too large or no JSON.
            with contextlib.suppress(CallError):
                self.server.post(path, {"attempt": self.attempt, "outcome": report["outcome"]})


class _LookUp:
    """Looks up the context of a call with the approvers' edits. It starts at once, and never raises."""

    def __init__(self, call, edits=None):
        self.tool, self.edits, self.fields, self.error = call.body["tool"], edits, {}, None
        self.give_up_at = time.monotonic() + _CONTEXT_SECONDS
        self.future = None
        if call.context is None:
            return
        self.future = concurrent.futures.Future()
        self.future.set_running_or_notify_cancel()
        arguments = call.arguments
        for name, value in (edits or {}).items():
            # An invalid edit is refused after the claim.
            with contextlib.suppress(KeyError, TypeError, ValueError, ArithmeticError):
                value = _like(arguments[name], value)
            arguments[name] = value
        if not callable(call.context) or inspect.iscoroutinefunction(call.context):
            self.run(call, arguments)
        else:
            _start_thread(self.run, call, arguments)

    def run(self, call, arguments):
        try:
            facts = call.context
            if callable(facts):
                facts = facts(*[arguments, self.tool][: _count_parameters(facts)])
            if not inspect.isawaitable(facts):
                self.accept(facts)
            elif call.loop is None:
                getattr(facts, "close", bool)()
                raise TypeError("it can be async only if the tool is.")
            else:
                asyncio.run_coroutine_threadsafe(self.run_async(facts), call.loop)
        except BaseException as error:
            self.future.set_result(error)

    async def run_async(self, facts):
        try:
            self.accept(await asyncio.wait_for(facts, _CONTEXT_SECONDS))
        except BaseException as error:
            self.future.set_result(error)

    def accept(self, facts):
        found = _to_json({} if facts is None else facts, "")
        if not isinstance(found, dict):
            raise TypeError(f"it must be a dictionary, and is a {type(facts).__name__}.")
        size = len(_encode(found))
        if size > _MAX_CONTEXT_BYTES:
            advice = "Return only the needed facts."
            raise ValueError(f"it has {size} bytes, and the limit is {_MAX_CONTEXT_BYTES}. {advice}")
        self.future.set_result(found)

    def wait(self, must_stop):
        """Returns the fields that the look-up adds to a call."""
        if self.future is None or self.fields:
            return self.fields
        while not self.future.done() and time.monotonic() < self.give_up_at and not must_stop():
            concurrent.futures.wait([self.future], 0.05)
        late = TimeoutError(f"its look-up has not ended in time (at most {_CONTEXT_SECONDS} seconds).")
        found = self.future.result() if self.future.done() else late
        if isinstance(found, dict):
            self.fields = {"context": found, **({"edits": self.edits} if self.edits else {})}
        else:
            self.fields, self.error = {"contextFailed": True}, found
        return self.fields

    def explain(self):
        return f"the context of {self.tool} is missing: {_to_text(self.error)}"


def _count_parameters(function):
    """Returns how many arguments to pass: the second only if it is required, and none if there is no parameter."""
    parameters = inspect.signature(function).parameters.values()
    required = sum(each.default is each.empty and each.kind <= each.POSITIONAL_OR_KEYWORD for each in parameters)
    return max(required, min(len(parameters), 1))


class _Watch:
    """Reports a call that runs as it does without Mandate. Nothing that fails here reaches the tool's caller."""

    def __init__(self, start, args, kwargs):
        self.call, self.pending = None, []
        try:
            call = start(args, kwargs)
            self.look_up = _LookUp(call)
            self.call, self.pending = call, [self.look_up.future] if callable(call.context) else []
        except Exception as error:
            _warn_unrecorded(error)

    def __enter__(self):
        self.token = _action_id.set(self.call.attempt if self.call else uuid.uuid4().hex)
        return self

    def __exit__(self, kind, error, _):
        with contextlib.suppress(ValueError):
            _action_id.reset(self.token)
        # A tool that LangGraph interrupts runs again, and is reported then.
        if self.call is None or (kind and kind.__name__ == "GraphInterrupt"):
            return
        outcome = {"outcome": "happened"}
        if kind:
            outcome = {"outcome": "failed" if self.call.had_no_effect(error) else "unknown", "error": _to_text(error)}
        try:
            _reports.add(self.call.server, {**self.call.body, "attempt": self.call.attempt, **outcome}, self.look_up)
        except RuntimeError as cause:
            _warn_unrecorded(cause)


class _Reports:
    """Sends the reports of watched calls in their order, which decides what counts as a repeat."""

    def __init__(self):
        self.waiting, self.lock = collections.deque(), threading.Lock()
        self.thread, self.is_flushing, self.ended_at = None, False, None

    def add(self, server, body, look_up):
        with self.lock:
            if len(self.waiting) >= _MAX_REPORTS:
                raise RuntimeError(f"{_MAX_REPORTS} reports are waiting.")
            self.waiting.append((server, body, look_up, time.monotonic() + server.retry_seconds))
            if self.thread is None:
                # No daemon, so that a short program's reports arrive.
                thread = threading.Thread(target=self.send_all, name="mandate-reports", daemon=False)
                thread.start()
                self.thread = thread

    def flush(self):
        thread, self.is_flushing = self.thread, True
        if thread:
            thread.join()
        self.is_flushing = False

    def is_overdue(self):
        """Returns whether the program has ended more than a second ago."""
        if self.ended_at is None and not threading.main_thread().is_alive():
            self.ended_at = time.monotonic()
        return self.ended_at is not None and time.monotonic() > self.ended_at + 1

    def send_all(self):
        is_away = False
        while True:
            with self.lock:
                if not self.waiting or (is_away and (self.is_flushing or not threading.main_thread().is_alive())):
                    self.thread = None
                    return
                server, body, look_up, give_up_at = self.waiting[0]
            is_away = not self.send(server, body, look_up)
            if not is_away or time.monotonic() >= give_up_at:
                self.waiting.popleft()
            if is_away and self.waiting:
                time.sleep(_RETRY_SECONDS)

    def send(self, server, body, look_up):
        """Returns False if Mandate does not answer."""
        try:
            data = _encode({**body, **look_up.wait(self.is_overdue)})
            if look_up.error:
                _warn_once(look_up.explain())
            # A longer patience than the default is meant for a slow server.
            seconds = server.retry_seconds if server.retry_seconds > 20 else _REPORT_SECONDS
            if server.send("/watched", data, seconds) is None:
                _warn_unrecorded(f"Mandate does not answer. To fix it, {_REMEDY}.")
                return False
        except Exception as error:
            _warn_unrecorded(error)
        return True


_reports = _Reports()
if hasattr(os, "register_at_fork"):
    # A child has neither the thread nor the duty to send its parent's reports.
    os.register_at_fork(after_in_child=_reports.__init__)


class _NoRedirects(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_):
        return None


class _Server:
    """Mandate's operations for agents. Each can be repeated."""

    def __init__(self, url, agent_key, retry_seconds):
        self.url = (url or os.environ.get("MANDATE_URL", "")).strip().rstrip("/")
        self.agent_key = (agent_key or os.environ.get("MANDATE_AGENT_KEY", "")).strip()
        self.retry_seconds = retry_seconds
        advice = "Tell the user to set it to the value from: mandate keys create NAME"
        if not re.fullmatch(r"https?://[!-~]+", self.url, re.IGNORECASE):
            raise _invalid(f"MANDATE_URL is not an HTTP address. {advice}")
        if not re.fullmatch(r"[!-~]+", self.agent_key):
            raise _invalid(f"MANDATE_AGENT_KEY is not a key. {advice}")

    def post(self, path, given, until=0, cancelled=None):
        """Retries until the given time, and at least for retry_seconds. `given` is a body, or makes one for each try."""
        give_up_at = None
        while True:
            body = given() if callable(given) else given
            data = _encode(body)
            if len(data) > _MAX_RESULT_BYTES:
                raise _invalid(f"the result has {len(data)} bytes, and the limit is {_MAX_RESULT_BYTES}.")
            give_up_at = give_up_at or max(until, time.time() + self.retry_seconds)
            answer = self.send(path, data, body.get("waitSeconds", 0) + max(self.retry_seconds, 1))
            if answer is not None:
                return answer
            if time.time() >= give_up_at or (cancelled and cancelled.is_set()):
                if not path and "attempt" in body:
                    self.give_back(_encode({**body, "unstarted": True}))
                advice = f"Make the same call again later, or tell the user to {_REMEDY}. Do not try it in another way."
                raise CallError("unreachable", f"Not executed: Mandate, which must permit it, does not answer. {advice}")
            time.sleep(_RETRY_SECONDS)

    def send(self, path, data, timeout):
        """Returns None if Mandate does not answer."""
        headers = {"Authorization": f"Bearer {self.agent_key}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"{self.url}/api/calls{path}", data, headers)
        with contextlib.suppress(OSError, http.client.HTTPException):
            try:
                response = _opener().open(request, timeout=timeout)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                if not _is_temporary(response.status):
                    return _read_answer(response.status, response.read(), path)
        return None

    def give_back(self, data, delay=1):
        """Reports that an attempt without an answer will never start. Retries for eight minutes in the background."""
        with contextlib.suppress(CallError):
            if self.send("", data, 1) is None and delay <= 256:
                timer = threading.Timer(delay, self.give_back, (data, delay * 2))
                timer.daemon = True
                timer.start()


def _encode(body):
    return _to_well_formed(json.dumps(body, ensure_ascii=False, separators=(",", ":"))).encode()


def _to_well_formed(text):
    """Replaces half a character, as in a text that was cut in an emoji, with U+FFFD, because UTF-8 has no halves."""
    return text if text.isascii() else text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def _is_temporary(code):
    return code >= 500 or code in (408, 429)


@functools.lru_cache(maxsize=None)
def _opener():
    return urllib.request.build_opener(_NoRedirects)


def _read_answer(code, data, path):
    with contextlib.suppress(ValueError, LookupError, TypeError):
        body = json.loads(data)
        if code == 200 and isinstance(body["status"], str) and ("id" in body or "message" in body):
            return body
        reason = str(body["error"]["message"])
        option = _find_new_option(code, reason, path)
        if option:
            raise _invalid(f"this Mandate is too old for {option}. Tell the user to upgrade it.")
        if code != 404:
            raise _invalid(reason)
    raise _invalid(f"the answer (HTTP {code}) is not Mandate's. Tell the user to check MANDATE_URL.")


def _find_new_option(code, reason, path):
    """Returns the option that a server has refused because it does not know it."""
    if code == 404 and path == "/watched":
        return "the option watch"
    if code == 404 and path.endswith("/withdraw"):
        return "withdrawals"
    if code == 400 and re.search(r"\bcontext(Failed)?: unknown field", reason):
        return "the option context"
    return 'repeatable="ask"' if code == 400 and 'repeatable: must be true or false, given "ask"' in reason else None


def _warn(text):
    # The program may have closed the stream.
    with contextlib.suppress(Exception):
        sys.stderr.write("Mandate: " + re.sub(r"[\x00-\x1f\x7f-\x9f]+", " ", text) + "\n")


_warn_once = functools.lru_cache(maxsize=100)(_warn)


def _warn_unrecorded(reason):
    _warn_once(f"a watched call is not recorded: {_to_text(reason).removeprefix('Not executed: ')}")


def _to_text(error):
    with contextlib.suppress(Exception):
        return (str(error) or type(error).__name__)[:1000]
    return type(error).__name__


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


def _copy(value):
    """Copies what `_to_json` reads, with its types. Anything else, such as a model's private client, stays shared."""
    if isinstance(value, (enum.Enum, type)):
        return value
    if type(value) is str:
        return _to_well_formed(value)
    if isinstance(value, tuple) and (type(value) is tuple or hasattr(value, "_make")):
        return getattr(value, "_make", tuple)([_copy(each) for each in value])
    if isinstance(value, (list, dict)):
        is_list = isinstance(value, list)
        items = [_copy(each) for each in value] if is_list else {_copy(k): _copy(v) for k, v in value.items()}
        if type(value) in (list, dict):
            return items
        # A subclass can forbid changes.
        with contextlib.suppress(Exception):
            made = copy.copy(value)
            if made is not value:
                made.clear()
                (made.extend if is_list else made.update)(items)
                return made
    elif hasattr(value, "model_dump") or dataclasses.is_dataclass(value):
        with contextlib.suppress(TypeError, AttributeError, copy.Error):
            made = copy.copy(value)
            names = [each.name for each in dataclasses.fields(made)] if dataclasses.is_dataclass(made) else vars(made)
            for name in list(names):
                object.__setattr__(made, name, _copy(getattr(made, name)))
            if getattr(made, "__pydantic_extra__", None):
                object.__setattr__(made, "__pydantic_extra__", _copy(made.__pydantic_extra__))
            return made
    return value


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


# The frameworks. Their modules are used only if the program has loaded them.

# The values that LangChain treats as more than a result. A stored result can name no other class.
_OUTPUTS = {
    "Command": "langgraph.types",
    "Send": "langgraph.types",
    **{f"{role}Message": "langchain_core.messages" for role in ("Tool", "AI", "Human", "System", "Remove")},
}
_MAX_TASKS = 10_000
_task_counts = collections.OrderedDict()
_task_lock = threading.Lock()


def _find_call_id(bound, hidden, id_names):
    """Returns the model's id of a call, if the framework passes it or an object that has it."""
    for name, value in bound.arguments.items():
        if name in hidden:
            is_id = name in id_names or name == "tool_call_id"
            found = value if is_id else getattr(value, "tool_call_id", None)
            if isinstance(found, str) and found:
                return found
    return None


def _number_in_task(body):
    """Returns an id for a call in a node of LangGraph. It is the same when the node is resumed or retried."""
    current = getattr(sys.modules.get("langchain_core.runnables.config"), "var_child_runnable_config", None)
    settings = ((current and current.get()) or {}).get("configurable", {})
    # LangGraph makes this counter anew for each resume.
    task, execution = settings.get("checkpoint_ns"), getattr(settings.get("__pregel_scratchpad"), "call_counter", None)
    if not task or execution is None:
        return None
    tries = getattr(getattr(settings.get("__pregel_runtime"), "execution_info", None), "node_attempt", 1)
    with _task_lock:
        counts = _task_counts.setdefault(execution, collections.Counter())
        _task_counts.move_to_end(execution)
        if len(_task_counts) > _MAX_TASKS:
            _task_counts.popitem(last=False)
        key = (tries, body["tool"], hash(_encode(body["input"])))
        counts[key] += 1
        return f"{task[-100:]}#{counts[key]}"


def _needs_pair(tool):
    """Returns whether the caller is this function's tool of LangChain, and expects content and an artifact."""
    frame = inspect.currentframe()
    for _ in range(8):
        frame = frame and frame.f_back
        if frame and frame.f_globals.get("__name__", "").startswith("langchain_core.tools"):
            owner = frame.f_locals.get("self")
            functions = [inspect.unwrap(getattr(owner, each, None)) for each in ("func", "coroutine")]
            is_own = inspect.unwrap(tool) in functions
            return is_own and getattr(owner, "response_format", None) == "content_and_artifact"
    return False


def _get_output_class(name):
    return getattr(sys.modules.get(_OUTPUTS.get(name, "")), name, None)


def _is_output(value):
    return type(value) is _get_output_class(type(value).__name__)


def _flatten(value):
    """Turns the commands and messages in a result into dictionaries that name their class."""
    if _is_output(value):
        names = getattr(type(value), "model_fields", None) or getattr(value, "__dataclass_fields__", ("node", "arg"))
        fields = {each: getattr(value, each) for each in names if each != "PARENT"}
        return {"$class": type(value).__name__, **_flatten(fields)}
    if isinstance(value, dict):
        return {each: _flatten(item) for each, item in value.items()}
    return [_flatten(each) for each in value] if isinstance(value, (list, tuple)) else value


def _revive(value, call_id):
    """Restores what `_flatten` has stored, as the answer to the given call."""
    if isinstance(value, list):
        return [_revive(each, call_id) for each in value]
    if not isinstance(value, dict):
        return value
    fields = {each: _revive(item, call_id) for each, item in value.items()}
    kind = _get_output_class(str(fields.get("$class")))
    if kind is None:
        return fields
    del fields["$class"]
    if call_id and fields.get("tool_call_id", call_id) != call_id:
        # With its old id, the message would replace the first answer.
        fields.update(tool_call_id=call_id, id=None)
    if isinstance(fields.get("update"), list) and all(isinstance(each, list) for each in fields["update"]):
        fields["update"] = [tuple(each) for each in fields["update"]]
    return kind(**fields)


def _add_note(result, note):
    if not note or _is_output(result):
        return result
    return f"{note}\n\n{result}" if isinstance(result, str) else {"note": note, "result": result}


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
