"""What `run_approved` asks besides its calls."""

from __future__ import annotations

import time

from ._actions import Fields, find_changes, to_json_text
from ._answers import TESTER, UNDECIDED, end_sentence
from ._state import DueCall, State


def list_due(state: State) -> Fields:
    due_calls = [due for due in state.due_calls.values() if not due.is_leased and _find_work(due)]
    return {"status": "listed", "calls": [_to_listed(due) for due in due_calls]}


def lease(state: State, due_id: str, body: Fields) -> Fields:
    due = state.due_calls.get(due_id)
    if due is None or (due.is_leased and due.poller != body["poller"]):
        return {"status": "not_due"}
    work = _find_work(due)
    due.poller = body["poller"]
    due.leased_until = time.time() + body.get("seconds", 60) if work else 0
    if work is None:
        return {"status": "not_due"}
    if work != "approved":
        return {"status": "ended", "outcome": _to_outcome(due, work)}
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
        due.leased_until = 0
    return {"status": "released"}


def _to_listed(due: DueCall) -> Fields:
    return {"dueId": due.id, "actionId": due.action.id, "session": due.call.session, "tool": due.call.tool}


def _find_work(due: DueCall) -> str | None:
    """Returns what a poller must do for a call: run it ("approved"), deliver its outcome, or nothing."""
    status = due.action.status
    if due.refusal:
        return "denied" if due.refusal["status"] == "denied" else "failed"
    if due.action.is_given_back:
        return "approved"
    if status in ("waiting", "running") or (status == "unknown" and due.knows_unknown):
        return None
    return "failed" if status == "withdrawn" else status


def _to_outcome(due: DueCall, status: str) -> Fields:
    action, call = due.action, due.call
    changes = find_changes(call.input, action.arguments)
    # A session that has joined by its key was judged only for its own arguments.
    is_own = any(each and each.session == call.session for each in (action.call, action.claimer))
    may_read = not due.refusal and (not changes or is_own)

    quoted = f" {to_json_text(call.input)[:500]}" if call.input else ""
    sentences = [f"The call {call.tool}{quoted} {_describe_ending(due, status)}"]
    outcome: Fields = {"id": f"{due.id}/{action.id}/{status}", "status": status, "actionId": action.id}
    outcome.update(session=call.session, tool=call.tool, callId=call.call_id or "", input=call.input)
    if may_read and changes:
        outcome["edits"] = changes
        sentences.append(f"An approver changed these arguments: {to_json_text(changes)[:500]}.")
    if may_read and action.has_result:
        outcome["result"] = action.result
        if isinstance(action.result, str):
            sentences.append(f"Result: {action.result[:2000]}")
    if may_read and action.claimer and action.error is not None:
        outcome["error"] = action.error
    return {**outcome, "message": " ".join(sentences)}


def _describe_ending(due: DueCall, status: str) -> str:
    error = due.action.error or ""
    if due.refusal:
        return f"was not executed. {due.refusal['message']}"
    if status == "done":
        return "was executed."
    if status == "unknown":
        return (
            "was started, but it is not known whether it took effect. A person will check that. Do not call it again."
        )
    if error == UNDECIDED:
        return "was not executed, because no approver decided before the deadline."
    if status == "expired":
        return "was not executed, because it expired before it could run."
    if status == "denied":
        return f"was not executed. Rule {TESTER} now denies this call: {end_sentence(error)}"
    if due.action.status == "failed":
        return "has failed, and did not take effect."
    return f"was not executed. {end_sentence(error)}"
