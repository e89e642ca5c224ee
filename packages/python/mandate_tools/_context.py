"""Looks up the facts of a call."""

import asyncio
import concurrent.futures
import contextlib
import inspect
import time
from collections.abc import Awaitable, Callable
from typing import Any

from ._arguments import Arguments, copy_arguments
from ._call import Attempt
from ._connection import Fields
from ._errors import to_text
from ._json import encode, to_json
from ._options import count_required
from ._signatures import read_signature
from ._threads import start_thread

_MAX_CONTEXT_BYTES = 32_768
_CONTEXT_SECONDS = 10


class LookUp:
    """Looks up the context of a call with the approvers' edits. It starts at once, and never raises."""

    def __init__(self, attempt: Attempt, edits: Arguments | None = None) -> None:
        self.attempt, self.edits = attempt, edits
        self.fields: Fields = {}
        self.error: BaseException | None = None
        self.give_up_at = time.monotonic() + _CONTEXT_SECONDS
        self.future: concurrent.futures.Future[Fields | BaseException] = concurrent.futures.Future()
        self.future.set_running_or_notify_cancel()
        context = attempt.options.context
        if context is None:
            return
        arguments = {**copy_arguments(attempt.arguments), **(edits or {})}
        if edits:
            # An invalid edit is refused after the claim.
            with contextlib.suppress(Exception):
                arguments = attempt.call.edit(copy_arguments(attempt.arguments), edits)
        if not callable(context) or inspect.iscoroutinefunction(context):
            self._run(arguments)
        else:
            start_thread(self._run, arguments)

    def _run(self, arguments: Arguments) -> None:
        attempt = self.attempt
        try:
            facts = attempt.options.context
            if callable(facts):
                count = max(count_required(facts), min(len(read_signature(facts).parameters), 1))
                facts = facts(*[arguments, attempt.tool, attempt.call.runtime][:count])
            if not inspect.isawaitable(facts):
                self._accept(facts)
            elif attempt.loop is None:
                getattr(facts, "close", bool)()
                raise TypeError("it can be async only if the tool is.")
            else:
                asyncio.run_coroutine_threadsafe(self._run_async(facts), attempt.loop)
        except BaseException as error:
            self.future.set_result(error)

    async def _run_async(self, facts: Awaitable[Any]) -> None:
        try:
            self._accept(await asyncio.wait_for(facts, _CONTEXT_SECONDS))
        except BaseException as error:
            self.future.set_result(error)

    def _accept(self, facts: object) -> None:
        found = to_json({} if facts is None else facts)
        if not isinstance(found, dict):
            raise TypeError(f"it must be a dictionary, and is a {type(facts).__name__}.")
        size = len(encode(found))
        if size > _MAX_CONTEXT_BYTES:
            advice = "Return only the needed facts."
            raise ValueError(f"it has {size} bytes, and the limit is {_MAX_CONTEXT_BYTES}. {advice}")
        self.future.set_result(found)

    def has_ended(self) -> bool:
        return self.attempt.options.context is None or self.future.done() or time.monotonic() >= self.give_up_at

    def wait(self, must_stop: Callable[[], bool]) -> Fields:
        """Returns the fields that the look-up adds to a call."""
        if self.attempt.options.context is None or self.fields:
            return self.fields
        while not self.has_ended() and not must_stop():
            concurrent.futures.wait([self.future], 0.05)
        late = TimeoutError(f"its look-up has not ended in time (at most {_CONTEXT_SECONDS} seconds).")
        found = self.future.result() if self.future.done() else late
        if isinstance(found, dict):
            self.fields = {"context": found, **({"edits": self.edits} if self.edits else {})}
        else:
            self.fields, self.error = {"contextFailed": True}, found
        return self.fields

    def explain(self) -> str:
        return f"the context of {self.attempt.tool} is missing: {to_text(self.error)}"
