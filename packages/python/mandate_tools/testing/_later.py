"""What the gate does for calls with `later`."""

from ._actions import Action, Fields, Moment, ToolCall, is_same, list_equal
from ._answers import NOT_DUE, OTHER_CALL, describe_left
from ._find_action import find_action
from ._gate import pass_gate
from ._retry import find_interrupted
from ._state import DueCall, State
from ._withdraw import is_shared


def answer_agent(state: State, call: ToolCall, joined: Action | None) -> Fields:
    """Answers a call that the agent makes itself, and records what that means for pollers."""
    found = find_action(state.actions, call, joined)
    if found and call.is_poll and found.is_unclaimed and found.waiters.get(call.session) is False:
        return describe_left(found)
    answer = pass_gate(state, call, found, joined, find_interrupted(state.actions, call))
    action = state.get(answer.get("id"))
    if action and answer.get("waitsFor") in ("person", "limit"):
        _record_wait(state, call, action)
    reads_end = answer["status"] in ("done", "unknown", "failed", "rejected") and action is found
    if found and call.attempt is not None and (reads_end or found.status == "denied"):
        state.mark_read(found, call.session)
    if answer["status"] == "denied" and call.attempt is not None:
        # The denial has left these as they were: one that was interrupted, and that of another session.
        for left in list_equal(state.actions, call):
            is_interrupted = left.is_replaceable and is_same(left.call.input, call.input)
            if is_interrupted or (call.key is not None and left.is_unclaimed):
                _drop_kept_approval(state, left, call.session)
                state.mark_read(left, call.session)
    return answer


def _record_wait(state: State, call: ToolCall, action: Action) -> None:
    """A session that waits must be on record, so that another one's withdrawal leaves a shared action open."""
    if call.later:
        state.add_due(action, call, Moment())
    elif not call.is_poll and call.session not in action.list_waiters():
        action.waiters[call.session] = call


def answer_poller(state: State, call: ToolCall, joined: Action | None) -> Fields:
    """Answers the call of a poller. It gets only the due action, or one that takes its place."""
    due = state.due_calls.get(call.due_id or "")
    if due is None:
        return NOT_DUE
    if not due.call.equals(call) or due.call.session != call.session or not is_same(due.call.input, call.input):
        return OTHER_CALL
    if due.own_end:
        return NOT_DUE

    interrupted = due.action if due.action.is_replaceable else None
    found = find_action(state.actions, call, joined, None if interrupted else due.action)
    answer = pass_gate(state, call, found, joined, interrupted)
    has_ended_action = found is not None and found.status == "denied"
    if answer["status"] == "conflict" or (answer["status"] == "denied" and not has_ended_action):
        due.own_end = answer
        _drop_kept_approval(state, due.action, call.session)
    elif found and _takes_place_of(due, found):
        _follow(state, due, found)
    return answer


def _drop_kept_approval(state: State, action: Action, session: str) -> None:
    """The user is told that the call has ended, so a duplicate must not run with the approval of its last attempt."""
    if action.is_replaceable and not is_shared(state, action, session):
        action.is_interrupted = False
        action.status = "denied"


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
