"""What a test does in the place of rules and people."""

import inspect
import os
import time
import uuid
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal

from .._json import to_json
from .._reports import flush_reports
from .._threads import in_thread
from ._actions import Action, Fields, find_changes, tick, to_json_text
from ._answers import DID_NOT_HAPPEN, TESTER, UNDECIDED, UNUSED
from ._corrections import read_guidance
from ._environment import set_variables
from ._server import start_server
from ._state import Choice, State
from ._types import RecordedCall, RecordedStatus, Verdict


class FakeMandate:
    """A Mandate in this process. MANDATE_URL and MANDATE_AGENT_KEY point at it until `stop`.

    A decision takes a call or its id, which can be left out if only one call fits.
    """

    def __init__(self, *, timeout_seconds: float = 3) -> None:
        self._state = State(0)
        self.timeout_seconds = timeout_seconds
        self.agent_key: str = f"fake-{uuid.uuid4()}"
        self._server = start_server(os.getpid())
        self._server.states[self.agent_key] = self._state
        self.url: str = self._server.url
        self._restore_variables = set_variables({"MANDATE_URL": self.url, "MANDATE_AGENT_KEY": self.agent_key})

    @property
    def timeout_seconds(self) -> float:
        """How long a call may wait for the test's decision, and `wait_for_request` for a call."""
        return self._state.timeout_seconds

    @timeout_seconds.setter
    def timeout_seconds(self, seconds: float) -> None:
        if not isinstance(seconds, (int, float)) or not seconds > 0:
            raise TypeError(f"timeout_seconds is {seconds!r}. It must be a number above 0.")
        self._state.timeout_seconds = seconds

    @property
    def calls(self) -> list[RecordedCall]:
        """The calls so far, the oldest first."""
        with self._state.changed:
            self._state.mark_overdue()
            return [action.to_record() for action in self._state.actions]

    def allow(self, tool: str | None = None, *, irreversible: bool | None = None) -> None:
        """Allows the calls of a tool, or of all tools. The latest choice counts, and a call without one asks."""
        self._choose_for(tool, Verdict("allow", irreversible=irreversible))

    def ask(self, tool: str | None = None, *, irreversible: bool | None = None, show: Sequence[str] = ()) -> None:
        self._choose_for(tool, Verdict("ask", irreversible=irreversible, show=show))

    def deny(self, tool: str | None = None, *, because: str | None = None) -> None:
        self._choose_for(tool, Verdict("deny", because=because))

    def judge(self, choose: Choice) -> None:
        """Chooses verdicts by a function, which may run several times for a call. After None, earlier choices count."""
        _require_blocking("judge", choose)
        self._state.choices.append(choose)
        self._state.reads_facts = True

    def wait_for_request(self, tool: str | None = None) -> RecordedCall:
        """Returns the oldest call that waits for a decision, as soon as there is one."""
        state = self._state
        give_up_at = time.monotonic() + state.timeout_seconds
        with state.changed:
            while True:
                for action in state.actions:
                    if action.status == "waiting" and tool in (None, action.call.tool):
                        return action.to_record()
                if time.monotonic() >= give_up_at or state.is_stopped:
                    what = f"No call of {tool}" if tool else "No call"
                    raise AssertionError(
                        f"{what} has asked within {state.timeout_seconds} seconds. {self._list_calls()}"
                    )
                state.wait_for_change(give_up_at)

    async def wait_for_request_async(self, tool: str | None = None) -> RecordedCall:
        """Does what `wait_for_request` does, without blocking the event loop."""
        return await in_thread(self.wait_for_request, tool)

    def on_request(self, decide: Callable[[RecordedCall], object]) -> None:
        """Passes each new request to a function, which can decide it. It replaces the previous function."""
        _require_blocking("on_request", decide)
        self._state.on_request = decide

    def approve(self, call: RecordedCall | str | None = None, *, edits: Mapping[str, Any] | None = None) -> None:
        with self._state.changed:
            action = self._pick("approve", call, "waiting")
            edited = {**action.arguments, **to_json(dict(edits or {}))}
            self._check_edits(action, edited)
            action.edits = find_changes(action.call.input, edited)
            action.approved_at = tick()
            self._change(action, "approved")

    def reject(self, call: RecordedCall | str | None = None, *, reason: str = "no reason given") -> None:
        """A reason that starts with `Request changes:` asks the model for a corrected call."""
        with self._state.changed:
            action = self._pick("reject", call, "waiting")
            action.guidance = read_guidance(reason)
            action.rejected_at = tick()
            self._change(action, "rejected", f"Rejected by {TESTER}: {reason}")

    def expire(self, call: RecordedCall | str | None = None) -> None:
        """Lets the deadline of a request pass, or that of an unused approval."""
        with self._state.changed:
            action = self._pick("expire", call, "waiting", "approved")
            self._change(action, "expired", UNDECIDED if action.status == "waiting" else UNUSED)

    def skip_delay(self, call: RecordedCall | str | None = None) -> None:
        """Ends the delay of a call that awaits its retry, so that the next `run_approved` tries it again."""
        with self._state.changed:
            # A call still fits after its delay, so that a slow test doesn't fail.
            action = self._pick_if("skip_delay", call, "awaiting a retry", lambda each: each.awaits_retry)
            action.retry_at = time.time()

    def settle(self, call: RecordedCall | str | None, outcome: Literal["happened", "did_not_happen"]) -> None:
        """Answers the question "Did it happen?" about a call whose outcome is unknown."""
        if outcome not in ("happened", "did_not_happen"):
            raise TypeError(f'The outcome is {outcome!r}. Pass "happened" or "did_not_happen".')
        with self._state.changed:
            action = self._pick("settle", call, "unknown")
            action.is_settled = True
            if outcome == "happened":
                self._change(action, "done")
            else:
                self._change(action, "failed", DID_NOT_HAPPEN)

    def stop(self) -> None:
        """Restores the variables. Raises if a call has waited in vain, or if a function of the test has raised."""
        state = self._state
        if state.is_stopped:
            return
        # A report that is sent later would be lost.
        flush_reports()
        with state.changed:
            state.is_stopped = True
            state.changed.notify_all()
        self._server.states[self.agent_key] = None
        self._restore_variables()
        if state.failures:
            raise state.failures[0]

    def __enter__(self) -> FakeMandate:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _choose_for(self, tool: str | None, verdict: Verdict) -> None:
        if tool is not None and not isinstance(tool, str):
            raise TypeError(f"{verdict.verdict} takes the name of a tool. To choose by a function, use judge.")
        self._state.choices.append(lambda call: verdict if tool in (None, call.tool) else None)

    def _pick(self, verb: str, target: RecordedCall | str | None, *statuses: RecordedStatus) -> Action:
        """Returns the action that the test names, or the only one that has one of the statuses."""
        return self._pick_if(verb, target, " or ".join(statuses), lambda each: each.status in statuses)

    def _pick_if(
        self, verb: str, target: RecordedCall | str | None, wanted: str, fits: Callable[[Action], bool]
    ) -> Action:
        named = target.id if isinstance(target, RecordedCall) else target
        if named is not None and not isinstance(named, str):
            raise TypeError(f"The first argument of {verb} must be a call, its id or None.")
        self._state.mark_overdue()
        fitting = [each for each in self._state.actions if fits(each) and named in (None, each.id)]
        if len(fitting) == 1:
            return fitting[0]

        problem = f"{len(fitting)} calls are {wanted}, so pass one of them"
        if not fitting:
            problem = f"call {named} is not {wanted}" if named else f"no call is {wanted}"
        raise AssertionError(f"Cannot {verb}: {problem}. {self._list_calls()}")

    def _check_edits(self, action: Action, edited: Fields) -> None:
        """Refuses an edit that no approver could make. One that changes the facts is judged with the next call."""
        call = action.call
        changed = find_changes(action.arguments, edited) or {}
        for name in changed:
            outer = name.split(".")[0]
            if name not in call.input and outer in call.input:
                raise AssertionError(
                    f"Cannot approve: the fake doesn't support paths such as {name}. Pass all of {outer}."
                )
            if name in call.input and str(call.input[name]) == call.key:
                raise AssertionError(f"Cannot approve: {name} is the key of {call.tool}, so approvers cannot edit it.")
        if changed and call.context is None and self._state.judge(call, edited).verdict == "deny":
            raise AssertionError(f"Cannot approve: the test denies the edited arguments {to_json_text(edited)}.")

    def _change(self, action: Action, status: RecordedStatus, error: str | None = None) -> None:
        action.status = status
        action.error = error
        self._state.changed.notify_all()

    def _list_calls(self) -> str:
        calls = [f"\n  {each.status}: {each.call.tool} {to_json_text(each.call.input)}" for each in self._state.actions]
        return f"The calls:{''.join(calls)}" if calls else "No call has arrived."


def _require_blocking(name: str, function: object) -> None:
    if not callable(function) or inspect.iscoroutinefunction(function):
        raise TypeError(f"{name} takes a function that is not async.")
