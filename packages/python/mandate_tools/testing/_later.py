"""What the gate does for calls with `later`."""

from __future__ import annotations

import uuid

from ._actions import Action, Fields, ToolCall, find_action, is_same, list_equal
from ._answers import NOT_DUE, OTHER_CALL
from ._gate import pass_gate
from ._state import DueCall, State


def answer_agent(state: State, call: ToolCall, joined: Action | None) -> Fields:
    """Answers a call that the agent makes itself, and records what that means for pollers."""
    found = find_action(state.actions, call, joined)
    answer = pass_gate(state, call, found, joined)
    action = state.get(answer.get("id"))
    if action and answer.get("waitsFor") == "person" and call.later:
        known = state.find_due(action, call.session)
        if known is None or known.refusal:
            due_id = known.id if known else str(uuid.uuid4())
            state.due_calls[due_id] = DueCall(due_id, call, action)
    reads_end = answer["status"] in ("done", "unknown", "failed", "rejected") and action is found
    if found and call.attempt is not None and (reads_end or found.status == "denied"):
        state.mark_read(found, call.session)
    if answer["status"] == "denied" and call.attempt is not None:
        # The denial has left these as they were: one whose claim was given back, and that of another session.
        for left in list_equal(state.actions, call):
            if left.is_given_back or (call.key is not None and left.is_unclaimed):
                state.mark_read(left, call.session)
    return answer


def answer_poller(state: State, call: ToolCall, joined: Action | None) -> Fields:
    """Answers the call of a poller. It gets only the due action, or one that takes its place."""
    due = state.due_calls.get(call.due_id or "")
    if due is None:
        return NOT_DUE
    if not due.call.equals(call) or due.call.session != call.session or not is_same(due.call.input, call.input):
        return OTHER_CALL
    if due.refusal:
        return NOT_DUE

    found = find_action(state.actions, call, joined, None if due.action.is_given_back else due.action)
    answer = pass_gate(state, call, found, joined)
    has_ended_action = found is not None and found.status == "denied"
    if answer["status"] == "conflict" or (answer["status"] == "denied" and not has_ended_action):
        due.refusal = answer
    elif found and _takes_place_of(due, found):
        _follow(state, due, found)
    return answer


def _takes_place_of(due: DueCall, other: Action) -> bool:
    if other is due.action or other.is_replaced:
        return False
    return other.call.equals(due.call) or other.status == "done"


def _follow(state: State, due: DueCall, action: Action) -> None:
    """Makes a due call wait for an action that has executed the same arguments, whose outcome is then its own."""
    if due.action.is_unclaimed:
        state.withdraw(due.action, f"Action {action.id} has executed the same arguments.")
    if state.find_due(action, due.call.session):
        del state.due_calls[due.id]
    else:
        due.action = action
