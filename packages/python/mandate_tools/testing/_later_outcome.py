"""Describes how a call with `later` has ended."""

from ._actions import Fields, find_changes, to_json_text
from ._answers import TESTER, UNDECIDED, end_sentence
from ._corrections import Correction
from ._messages import TELL_FAILURE, advise_on_rejection, name_call
from ._other_session import REQUESTED_ELSEWHERE, TELL_DONE_ELSEWHERE
from ._state import DueCall


def to_outcome(due: DueCall, status: str, correction: Correction | None) -> Fields:
    action, call = due.action, due.call
    changes = find_changes(call.input, action.arguments)
    may_read = not due.own_end and action.session == call.session

    outcome: Fields = {"id": f"{due.id}/{action.id}/{status}", "status": status, "actionId": action.id}
    outcome.update(session=call.session, tool=call.tool, callId=call.call_id or "", input=call.input)
    outcome["firstActionId"] = due.first_action_id
    state, advice = _describe_ending(due, status)
    if correction and may_read:
        outcome["requestedChanges"] = correction.guidance
        state, advice = correction.to_message(name_call(call.tool, call.input)), ""
    if may_read and changes:
        outcome["edits"] = changes
        # The server shortens long edits to the parts that differ.
        state += f" An approver changed these arguments: {to_json_text(changes)}."
    outcome["summary"] = outcome["message"] = f"{state} {advice}" if advice else state
    if may_read and action.has_result:
        outcome["result"] = action.result
        if isinstance(action.result, str):
            outcome["message"] += f" Result: {action.result[:2000]}"
    if may_read and action.status in ("failed", "unknown"):
        outcome["error"] = action.error
    if status == "failed" and _was_withdrawn(due):
        outcome["isWithdrawn"] = True
    return outcome


def _was_withdrawn(due: DueCall) -> bool:
    return due.has_left if due.own_end else due.action.is_withdrawn_by_agent


def _describe_end_elsewhere(call: str, status: str) -> tuple[str, str] | None:
    """Describes the end of an action that a session only shares through its key."""
    if status == "done":
        return f"Already ran: {call} was not run a second time. {REQUESTED_ELSEWHERE}", TELL_DONE_ELSEWHERE
    if status == "rejected":
        return f"Not done: {call} was declined. {REQUESTED_ELSEWHERE}", advise_on_rejection(None)
    if status in ("denied", "failed"):
        return f"Not done: {call} had no effect. {REQUESTED_ELSEWHERE}", TELL_FAILURE
    return None


def _describe_ending(due: DueCall, status: str) -> tuple[str, str]:
    """Returns what has happened to a call, and what to tell the user."""
    action, call = due.action, name_call(due.call.tool, due.call.input)
    if due.has_left and action.status != "withdrawn":
        return (
            f"Not cancelled: this conversation no longer waits for {call}, but the same was requested elsewhere.",
            "Tell the user that it may still be done, unless you already have.",
        )
    if due.own_end and not due.has_left:
        reason = due.own_end["message"].removeprefix("Not done. ").removeprefix("Not done: ")
        return f"Not done: {call} did not run.", reason
    is_withheld = action.session != due.call.session and not (status == "failed" and _was_withdrawn(due))
    if is_withheld and (withheld := _describe_end_elsewhere(call, status)):
        return withheld

    error = end_sentence(action.error or "")
    if status == "done":
        return f"Finished: {call} has run.", "Tell the user what came of it, and do not repeat the call."
    if status == "unknown":
        return (
            f"Outcome unknown: {call} was started, and may or may not have taken effect. A person will check.",
            "Tell the user only that it is being checked, and do not repeat the call.",
        )
    if status == "expired":
        is_undecided = action.error == UNDECIDED
        cause = "nobody reviewed it before the deadline" if is_undecided else "it expired before it could run"
        return f"Not done: {call} was dropped, because {cause}.", TELL_FAILURE
    if status == "rejected":
        return f"Not done: {call} was declined. {error}", advise_on_rejection(action.earlier)
    if status == "denied":
        return f"Not done: {call} did not run. Rule {TESTER} now denies this call: {error}", TELL_FAILURE
    if _was_withdrawn(due):
        return (
            f"Not done: {call} was withdrawn. This does not affect any call made since.",
            "Tell the user that it was cancelled, unless you already have.",
        )
    if action.is_superseded:
        return (
            f"Replaced: {call} did not run as first requested, because its facts changed.",
            "A newer request took its place and has its own result. Tell the user only what you know of that one.",
        )
    if action.status == "failed":
        return f"Not done: {call} has failed, and had no effect.", TELL_FAILURE
    return f"Not done: {call} did not run. {error}", TELL_FAILURE
