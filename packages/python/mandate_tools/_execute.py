"""Executes a call at most once: claim, run, report."""

import asyncio
import contextlib
import dataclasses
import inspect
import json
from collections.abc import Awaitable, Callable
from typing import Any, NamedTuple

from ._action_id import running_action
from ._answers import DoneAnswer, RunAnswer
from ._arguments import Arguments, copy_arguments
from ._ask import Wait, withdraw_abandoned
from ._call import Attempt, Call, CallResult
from ._errors import CallError, LaterError, TemporaryError, to_text
from ._options import Options
from ._outcome_report import report_outcome
from ._pending import follow, is_pending
from ._results.returned_error import find_error
from ._stored import from_stored
from ._texts import DONE_WITHOUT_RESULT, NOT_DONE, TELL_NOT_DONE, describe_duplicate, describe_failure
from ._threads import in_thread, start_thread
from ._tool_errors import report_tool_error, warn_of_unknown_result
from ._warnings import warn_once

_CALL_AGAIN = "Make the same call again."


def run_once(options: Options, call: Call, execute: Callable[[Arguments], Any]) -> CallResult:
    execution = _Execution(Attempt(options, call))
    if execution.begin():
        try:
            with running_action(execution.action_id):
                result = execute(execution.arguments)
        except BaseException as error:
            execution.fail(error)
        else:
            if is_pending(result):
                return execution.follow(result)
            execution.end(result)
    if execution.is_unknown and options.look_up:
        # A search that fails has found nothing.
        with contextlib.suppress(Exception):
            found = options.look_up(copy_arguments(execution.arguments), execution.action_id)
            if inspect.isawaitable(found):
                getattr(found, "close", bool)()
                warn_once("look_up is not used, because it is async and the tool was not called with await.")
            else:
                execution.settle(found)
    return execution.conclude()


async def run_once_async(options: Options, call: Call, execute: Callable[[Arguments], Awaitable[Any]]) -> CallResult:
    execution = _Execution(Attempt(options, call, asyncio.get_running_loop()))
    if await execution.begin_async():
        await execution.validate_edit()
        try:
            with running_action(execution.action_id):
                result = await execute(execution.arguments)
        except BaseException as error:
            await execution.report_async(execution.fail, error)
        else:
            if is_pending(result):
                return execution.follow(result)
            await execution.report_async(execution.end, result)
    if execution.is_unknown and options.look_up:
        with contextlib.suppress(Exception):
            found = options.look_up(copy_arguments(execution.arguments), execution.action_id)
            await in_thread(execution.settle, await found if inspect.isawaitable(found) else found)
    return execution.conclude()


class _BadEdit(NamedTuple):
    reason: str
    for_model: str


def _explain_bad_edit(edits: Arguments, error: Exception) -> _BadEdit:
    changes = json.dumps(edits, ensure_ascii=False)
    reason = f"an approver's changes {changes} are invalid: {to_text(error).removesuffix('.')}."
    return _BadEdit(reason, describe_failure(reason, TELL_NOT_DONE))


class _Execution:
    """The steps that a function and a coroutine share. They block."""

    def __init__(self, attempt: Attempt) -> None:
        self.attempt, self.options = attempt, attempt.options
        self.arguments = attempt.arguments
        self.action_id = ""
        self.is_reversible = False
        self.edits: Arguments | None = None
        self.start_within_seconds = 0.0
        self.result: Any = None
        self.notes: list[str] = []
        self.has_unknown_result = False
        # Set while the outcome is unknown, and there's no result for the caller.
        self.doubt: CallError | None = None

    @property
    def is_unknown(self) -> bool:
        return self.doubt is not None or self.has_unknown_result

    @property
    def judged_input(self) -> Arguments:
        return {**self.attempt.body["input"], **(self.edits or {})}

    def begin(self) -> bool:
        """Returns whether the tool must be executed."""
        try:
            answer = Wait(self.attempt).for_claim()
        except KeyboardInterrupt, SystemExit:
            self._withdraw()
            raise
        self.action_id = answer.get("id", "")
        if answer["status"] == "run":
            self._accept_claim(answer)
            return True
        if answer["status"] == "done":
            self._accept_result(answer)
        elif answer["status"] == "unknown":
            self.doubt = CallError("unknown", answer["message"], self.action_id, is_tool_error=True)
        elif answer["status"] == "waiting" and self.options.later and answer["waitsFor"] != "call":
            raise LaterError("waiting", answer["message"], self.action_id)
        else:
            message = answer.get("message", "Not done.")
            error = CallError(answer["status"], message, answer.get("id"), is_tool_error="error" in answer)
            error.requested_changes = answer.get("requestedChanges")
            raise error
        # The note and `look_up` need the arguments with which the duplicate call ran.
        self._edit(answer.get("edits"))
        return False

    def _accept_claim(self, answer: RunAnswer) -> None:
        """Raises if the tool must not start, although Mandate has permitted it."""
        bad_edit = self._edit(answer.get("edits"))
        obstacle = self._find_obstacle(answer)
        if obstacle:
            self._give_back(obstacle)
        if bad_edit:
            self._refuse_edit(bad_edit)
        self.edits = answer.get("edits")
        self.start_within_seconds = answer["startWithinMs"] / 1000
        self.is_reversible = answer.get("reversible", False)

    def _give_back(self, obstacle: str) -> None:
        """The approval stays usable."""
        self._report(outcome="failed", error=obstacle, unstarted=True)
        message = NOT_DONE + obstacle if obstacle.endswith(_CALL_AGAIN) else describe_failure(obstacle, TELL_NOT_DONE)
        raise CallError("failed", message, self.action_id)

    def _refuse_edit(self, edit: _BadEdit) -> None:
        self._report(outcome="failed", error=edit.reason)
        raise CallError("failed", edit.for_model, self.action_id)

    async def validate_edit(self) -> None:
        validate = self.attempt.call.validate_edit
        if validate is None or not self.edits:
            return
        try:
            await asyncio.wait_for(validate(self.arguments), self.start_within_seconds)
        except TimeoutError:
            # A slow validator must not start the tool after its permission has run out.
            await in_thread(self._give_back, f"validating an approver's changes took too long. {_CALL_AGAIN}")
        except asyncio.CancelledError:
            # The approval stays usable.
            start_thread(lambda: self._report(outcome="failed", unstarted=True, error="the call was cancelled."))
            raise
        except Exception as error:
            await in_thread(self._refuse_edit, _explain_bad_edit(self.edits, error))

    def _accept_result(self, answer: DoneAnswer) -> None:
        if "result" not in answer:
            sentences = [answer.get("message", DONE_WITHOUT_RESULT), answer.get("note")]
            raise CallError("done", " ".join(filter(None, sentences)), self.action_id)
        call = self.attempt.call
        stored = from_stored(answer["result"], call.call_id)
        self.result = call.restore(stored) if call.restore else stored
        if not answer["isReplay"]:
            self.notes.append(describe_duplicate(answer["at"]))
        if "note" in answer:
            self.notes.append(answer["note"])

    async def begin_async(self) -> bool:
        beginning = start_thread(self.begin)

        def give_back() -> None:
            """A thread cannot be cancelled, so a claim that it has just got is given back."""
            if beginning.exception() is None and beginning.result():
                self._report(outcome="failed", unstarted=True, error="the call was cancelled.")
            self._withdraw()

        try:
            return await asyncio.wrap_future(beginning)
        except asyncio.CancelledError:
            self.attempt.cancelled.set()
            start_thread(give_back)
            if self.options.withdraw_on_abort:
                # The other thread may wait for its answer until the program has ended.
                await in_thread(self._withdraw)
            raise

    def _edit(self, edits: Arguments | None) -> _BadEdit | None:
        """Applies the approvers' edits, or returns why the tool must not get them."""
        if not edits:
            return None
        changes = json.dumps(edits, ensure_ascii=False)
        self.notes.append(f"An approver changed these arguments before the call ran: {changes}.")
        try:
            self.arguments = self.attempt.call.edit(self.arguments, edits)
        except Exception as error:
            return _explain_bad_edit(edits, error)
        # An edit from order 1 to order 2 would be recorded under the key of order 1, and order 2 could run again.
        with contextlib.suppress(Exception):
            if self.attempt.find_key(self.arguments) == self.attempt.body.get("key"):
                return None
        advice = f"Make the call again with these arguments: {changes}."
        reason = f"an approver changed an argument on which the key depends. {advice}"
        return _BadEdit(reason, NOT_DONE + reason)

    def _find_obstacle(self, answer: RunAnswer) -> str | None:
        """Returns why a permitted call must not start."""
        if answer["startWithinMs"] <= 0:
            return f"the permission arrived too late. {_CALL_AGAIN}"
        # An object that cannot be copied is still shared with the program.
        with contextlib.suppress(TypeError, RecursionError):
            if self.attempt.call.to_json(self.attempt.arguments) == self.attempt.body["input"]:
                return None
        return "the program changed the arguments after it made the call."

    def _withdraw(self) -> None:
        attempt = self.attempt
        if self.options.withdraw_on_abort and attempt.action_id:
            withdraw_abandoned(self.options, attempt.action_id, attempt.body["session"], "The run was aborted.")

    async def report_async(self, report: Callable[[Any], None], outcome: Any) -> None:
        reporting = asyncio.wrap_future(start_thread(report, outcome))
        while self.attempt.call.outlasts_cancellation and not reporting.done():
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.wait([reporting])
        await reporting

    def end(self, result: Any, can_delay: bool = True) -> None:
        error = find_error(self.attempt.call, self.judged_input, result)
        if error is None:
            self._finish(result)
            return
        self.result = result
        failure = self._report_error(error, can_delay)
        is_retried = can_delay and self.attempt.call.is_retried and isinstance(failure, TemporaryError)
        if is_retried or isinstance(failure, LaterError):
            # The returned error would tell the caller that the call is over, although it gets another attempt.
            raise failure
        if failure.status == "unknown":
            self.has_unknown_result = True
            warn_of_unknown_result(self.attempt, error)

    def follow(self, work: Any) -> CallResult:
        """Reports the outcome only when the work has ended. Its errors reach the caller as they are."""

        def on_end(result: Any, error: BaseException | None) -> None:
            if error is None:
                self.end(result, can_delay=False)
            else:
                self._report_error(error, can_delay=False)

        return CallResult(follow(work, self.action_id, on_end))

    def settle(self, found: Any) -> None:
        if is_found(self.attempt.call, self.judged_input, found):
            self._finish(found)

    def _finish(self, result: Any) -> None:
        self.result, self.doubt = result, None
        self._report(outcome="happened", **({"result": result} if self.options.store else {}))

    def _report_error(self, error: BaseException, can_delay: bool = True) -> CallError:
        return report_tool_error(
            self.attempt, self.action_id, error, is_reversible=self.is_reversible, can_delay=can_delay
        )

    def fail(self, error: BaseException) -> None:
        failure = self._report_error(error)
        if failure.status != "unknown":
            raise failure from error
        if not isinstance(error, Exception):
            raise error
        self.doubt = failure
        self.doubt.__cause__ = error

    def conclude(self) -> CallResult:
        if self.doubt:
            raise self.doubt
        return CallResult(self.result, " ".join(self.notes) or None)

    def _report(self, **report: Any) -> None:
        report_outcome(self.attempt, self.action_id, **report)


def is_found(call: Call, arguments: Arguments, found: Any) -> bool:
    """A search may also say "nothing" with `False`, an empty list or an error."""
    if found is None or (isinstance(found, list) and len(found) == 0):
        return False
    return find_error(dataclasses.replace(call, is_read=False), arguments, found) is None
