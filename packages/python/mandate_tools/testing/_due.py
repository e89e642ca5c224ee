"""What `run_approved` asks besides its calls."""

import time

from ._actions import Action, Fields, ToolCall
from ._corrections import find_correction
from ._later_outcome import to_outcome
from ._retry import is_retry_delayed
from ._state import DueCall, State

# A call that a poller has failed to run holds up the later ones for this long, unless its tool is missing.
_KEEP_TURN_SECONDS = 300


def list_due(state: State) -> Fields:
    due_calls = [due for due in state.list_due() if not due.is_leased and _find_work(due)]
    return {"status": "listed", "calls": [_to_listed(due) for due in due_calls]}


def lease(state: State, due_id: str, body: Fields) -> Fields:
    due, poller = state.due_calls.get(due_id), body["poller"]
    if due is None or _is_leased_by_other(due, poller):
        return {"status": "not_due"}
    work = _find_work(due)
    is_renewal = due.poller == poller
    if work is None or (work == "approved" and not is_renewal and _is_held_up(state, due, poller)):
        if is_renewal:
            _end_lease(due, None)
        return {"status": "not_due"}
    due.poller = poller
    due.leased_until = time.time() + body.get("seconds", 60)
    if work != "approved":
        return {"status": "ended", "outcome": to_outcome(due, work, find_correction(state.actions, due.action))}
    hints = {} if due.call.hints is None else {"hints": due.call.hints}
    return {"status": "approved", **_to_listed(due), "callId": due.call.call_id or "", "input": due.call.input, **hints}


def release(state: State, due_id: str, body: Fields) -> Fields:
    due = state.due_calls.get(due_id)
    if due is None:
        return {"status": "released"}
    # The outcome may have been settled since it was read, and that is not delivered yet.
    if body.get("delivered") == f"{due_id}/{due.action.id}/unknown":
        due.knows_unknown = True
    elif body.get("delivered") == f"{due_id}/{due.action.id}/{_find_work(due)}":
        del state.due_calls[due_id]
    if due.poller == body["poller"]:
        _end_lease(due, body.get("error"), body.get("isToolMissing", False))
    return {"status": "released"}


def _is_leased_by_other(due: DueCall, poller: str) -> bool:
    return due.is_leased and due.poller != poller


def _end_lease(due: DueCall, error: str | None, is_tool_missing: bool = False) -> None:
    due.poller = None
    due.leased_until = 0
    if error is None:
        due.keeps_turn_until = None
    elif due.keeps_turn_until is None:
        due.keeps_turn_until = time.time() + (0 if is_tool_missing else _KEEP_TURN_SECONDS)


def awaits_turn(state: State, action: Action, call: ToolCall) -> bool:
    """Returns whether the model repeats a call with `later` while an earlier one of its session has yet to finish."""
    due = state.find_due(action, call.session) if call.later and call.due_id is None else None
    return due is not None and _is_held_up(state, due, "")


def _is_held_up(state: State, own: DueCall, poller: str) -> bool:
    """Returns whether another call of the session comes first, or another poller is busy with the session."""
    others = [each for each in state.list_due(own.call.session) if each is not own]
    return any(_is_leased_by_other(other, poller) or _holds_up(other, own) for other in others)


def _holds_up(due: DueCall, other: DueCall) -> bool:
    if due.own_end:
        return False
    if due.action.status == "running":
        return True
    is_stuck = due.keeps_turn_until is not None and time.time() >= due.keeps_turn_until
    if is_stuck or due.made.order > other.made.order:
        return False
    return due.action.status == "approved" or due.action.is_replaceable


def _to_listed(due: DueCall) -> Fields:
    return {"dueId": due.id, "actionId": due.action.id, "session": due.call.session, "tool": due.call.tool}


def _find_work(due: DueCall) -> str | None:
    """Returns what a poller must do for a call: run it ("approved"), deliver its outcome, or nothing."""
    status = due.action.status
    if due.own_end:
        return "denied" if due.own_end["status"] == "denied" else "failed"
    if due.action.is_replaceable:
        return None if is_retry_delayed(due.action) else "approved"
    if status in ("waiting", "running") or (status == "unknown" and due.knows_unknown):
        return None
    return "failed" if status == "withdrawn" else status
