"""Runs a call as it runs without Mandate, and reports it afterwards."""

import asyncio
import concurrent.futures
import uuid
from collections.abc import Awaitable, Callable
from typing import Any

from ._action_id import running_action
from ._call import Attempt, Call
from ._context import LookUp
from ._options import Options
from ._pending import follow, is_pending
from ._reports import report_watched, warn_unrecorded
from ._results.returned_error import find_error
from ._tool_errors import classify_tool_error, to_reported_text

# Facts that are at hand are read before the tool changes them. A slower look-up runs beside the tool.
_HEAD_START_SECONDS = 0.005
# After these, LangGraph and Pydantic AI run the tool again, and it is reported then.
_PAUSES = ("GraphInterrupt", "ApprovalRequired")


def watch_call(options: Options, to_call: Callable[[], Call], run: Callable[[], Any]) -> Any:
    with _Watch(options, to_call, None) as watch:
        concurrent.futures.wait(watch.pending, _HEAD_START_SECONDS)
        with running_action(watch.action_id):
            watch.result = run()
    return watch.result


async def watch_call_async(options: Options, to_call: Callable[[], Call], run: Callable[[], Awaitable[Any]]) -> Any:
    with _Watch(options, to_call, asyncio.get_running_loop()) as watch:
        for pending in map(asyncio.wrap_future, watch.pending):
            await asyncio.wait([pending], timeout=_HEAD_START_SECONDS)
            # The look-up goes on, but must not call back into a loop that may be closed by then.
            pending.cancel()
        with running_action(watch.action_id):
            watch.result = await run()
    return watch.result


class _Watch:
    """Nothing that fails here reaches the tool's caller."""

    def __init__(self, options: Options, to_call: Callable[[], Call], loop: asyncio.AbstractEventLoop | None) -> None:
        self.look_up: LookUp | None = None
        self.result: Any = None
        try:
            self.look_up = LookUp(Attempt(options, to_call(), loop))
        except Exception as error:
            warn_unrecorded(error)
        self.action_id = self.look_up.attempt.id if self.look_up else uuid.uuid4().hex
        self.pending = [self.look_up.future] if self.look_up and callable(options.context) else []

    def __enter__(self) -> _Watch:
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        if is_pending(self.result):
            self.result = follow(self.result, self.action_id, self._report)
        else:
            self._report(self.result, error)

    def _report(self, result: Any, error: BaseException | None) -> None:
        if self.look_up is None or type(error).__name__ in _PAUSES:
            return
        attempt, outcome = self.look_up.attempt, {"outcome": "happened"}
        if error is None:
            error = find_error(attempt.call, attempt.body["input"], result)
        if error is not None:
            had_no_effect = classify_tool_error(attempt, error) is not None
            # The results of watched calls aren't stored.
            text = to_reported_text(error, stores_results=False)
            outcome = {"outcome": "failed" if had_no_effect else "unknown", "error": text}
        report_watched(attempt.connection, {**attempt.body, "attempt": attempt.id, **outcome}, self.look_up)
