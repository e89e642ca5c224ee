"""Lists the calls that a session waits for."""

from typing import NamedTuple

from ._actions import Action, Fields, Moment, format_time
from ._state import DueCall, State

_WAITING_STATUSES = {"waiting": "pending", "approved": "approved", "running": "running"}


class CallOfSession(NamedTuple):
    action: Action
    """The call's current action."""
    due: DueCall | None
    """Set if the call has `later`."""

    @property
    def made(self) -> Moment:
        return (self.due or self.action).made


def list_waiting(state: State, session: str) -> Fields:
    calls: list[Fields] = []
    for call in list_open_calls(state, session):
        action, due = call
        status = _find_waiting_status(action)
        if status is None or (due and due.own_end):
            continue
        listed = {**describe_for_session(call, session), "status": status, "since": format_time(call.made.at)}
        if due and action.retry_at is not None:
            listed["retryAt"] = format_time(action.retry_at)
        calls.append(listed)
    return {"status": "listed", "calls": calls}


def list_open_calls(state: State, session: str) -> list[CallOfSession]:
    """Returns the calls that a session waits for, and those whose outcome it has yet to receive, oldest first."""
    calls = [CallOfSession(due.action, due) for due in state.list_due(session)]
    for action in state.actions:
        if _is_open(action) and session in action.list_waiters() and not state.find_due(action, session):
            calls.append(CallOfSession(action, None))
    return sorted(calls, key=lambda call: call.made.order)


def _is_open(action: Action) -> bool:
    """An allowed call that was given back is simply judged anew."""
    if not action.is_replaceable:
        return action.may_go_on
    return action.approved_at is not None or action.retry_at is not None


def describe_for_session(call: CallOfSession, session: str) -> Fields:
    """Shows a session only its own arguments. Those of a shared action may be another customer's."""
    action, due = call
    named = {"actionId": action.id, "tool": action.call.tool}
    if due:
        return {**named, "callId": due.call.call_id or "", "input": due.call.input}
    if joined := action.waiters.get(session):
        return {**named, "callId": joined.call_id or "", "input": joined.input}
    if action.call.session != session:
        return {**named, "callId": ""}
    call_id = action.call_id if action.session == session else None
    return {**named, "callId": call_id or "", "input": action.call.input}


def _find_waiting_status(action: Action) -> str | None:
    if action.is_replaceable:
        return "retrying" if action.awaits_retry else "approved"
    return _WAITING_STATUSES.get(action.status)
