"""Lets a call wait for the test's decision, but not for long."""

import math
import time

from ._actions import Action, Fields, ToolCall, to_json_text
from ._advice import add_advice
from ._answers import STOPPED
from ._later import answer_agent, answer_poller
from ._state import State


def answer_call(state: State, call: ToolCall) -> Fields:
    """Answers a call, and first waits up to its `wait_seconds`. Raises if the test leaves its request undecided."""
    answer_at = time.monotonic() + call.wait_seconds
    joined: Action | None = None
    while True:
        state.mark_overdue()
        answer = answer_poller(state, call, joined) if call.due_id else answer_agent(state, call, joined)
        state.announce_requests()
        if joined is None:
            state.changed.notify_all()
        joined = state.get(answer.get("id"))
        if answer["status"] != "waiting" or joined is None:
            return add_advice(state, call, answer)
        # A long wait is one call that does not wait, and then several that do.
        if call.wait_seconds == 0:
            joined.awaited_since = None
        if time.monotonic() >= answer_at or answer["waitsFor"] == "limit":
            return answer

        joined.awaited_since = joined.awaited_since or time.monotonic()
        give_up_at = joined.awaited_since + state.timeout_seconds if joined.status == "waiting" else math.inf
        if time.monotonic() >= give_up_at:
            raise AssertionError(_explain_undecided(call, state.timeout_seconds))
        state.wait_for_change(min(answer_at, give_up_at))
        if state.is_stopped:
            return STOPPED


def _explain_undecided(call: ToolCall, seconds: float) -> str:
    return (
        f"The test has not decided about {call.tool} within {seconds} seconds. "
        f'Its arguments: {to_json_text(call.input)}. Call allow("{call.tool}") first, '
        "decide in on_request or after wait_for_request, or raise timeout_seconds."
    )
