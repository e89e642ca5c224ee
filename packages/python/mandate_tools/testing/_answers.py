"""The answers to calls."""

from ._actions import Action, Fields, ToolCall, find_changes, format_time, to_json_text
from ._messages import (
    NO_OTHER_WAY,
    TELL_FAILURE,
    TELL_NOT_REPEATED,
    advise_on_rejection,
    explain_retry_delay,
    explain_review,
    explain_running,
    explain_turn,
    explain_unknown_outcome,
)

# The name of the approver and of the rule.
TESTER = "test"

UNDECIDED = "No approver decided about the action before the deadline. Propose the action again if you still need it."
UNUSED = "The approval expired before the agent made the call again."
UNSTARTED = "The tool was not started, because its caller did not get the permission in time."
DID_NOT_HAPPEN = f"{TESTER} found that the action did not happen"

NO_CONTEXT: Fields = {
    "status": "failed",
    "message": "Not done: the facts for checking this call could not be looked up. Check that the arguments name "
    "something that exists. If they do, make the same call again later, or tell the user that it cannot be done right "
    f"now, and {NO_OTHER_WAY}",
}
STOPPED: Fields = {"status": "stopped", "message": "Not done: the test has ended."}
NOT_DUE: Fields = {"status": "failed", "message": "Not done: this call is no longer due."}
OTHER_CALL: Fields = {
    "status": "conflict",
    "message": "Not done: the session, tool, arguments or key of this call have changed since it was made.",
}
_WITHDRAWN = (
    "Not done: this call was withdrawn. Tell the user that it was cancelled. "
    "Make the call again only if they have asked for it again since."
)


def describe_action(action: Action, call: ToolCall) -> Fields:
    """Returns how an action stands, for a call that does not claim it."""
    status, error = action.status, action.error or ""
    named = name_action(action, _find_edits(action, call))
    cause = end_sentence(error)
    if action.has_ended_withdrawn:
        return {"status": "failed", "id": action.id, "message": _WITHDRAWN}
    if status == "waiting":
        return describe_review(action, call, action.earlier)
    if status == "approved":
        return {"status": "ready", **named}
    if status == "running":
        message = explain_running(action.id)
        return {"status": "waiting", **named, "message": message, "waitsFor": "call"}
    if status == "unknown":
        return {"status": "unknown", **named, "error": error, "message": explain_unknown_outcome(action.id, cause)}
    if status == "done":
        is_replay = action.call_id == call.call_id
        return {
            "status": "done",
            **named,
            "at": format_time(action.ran_at),
            "isReplay": is_replay,
            **_describe_result(action),
        }
    if status == "failed":
        message = f"Not done: {cause} You may make the call again. Otherwise tell the user that it could not be done."
        return {"status": "failed", "id": action.id, "error": error, "message": message}
    if status == "rejected":
        message = f"Not done: {cause} {advise_on_rejection(action.earlier)}"
        return {"status": "rejected", "id": action.id, "message": message}
    return {"status": "failed", "id": action.id, "message": f"Not done: {cause} {TELL_FAILURE}"}


def describe_review(action: Action, call: ToolCall, earlier: str | None) -> Fields:
    """Returns the answer to a call that waits for the test's decision."""
    named = name_action(action, _find_edits(action, call))
    warning = {"warning": action.warning} if action.warning else {}
    message = explain_review(action.id, call.later, earlier)
    return {"status": "waiting", **named, **warning, "message": message, "waitsFor": "person"}


def describe_retry_delay(failed: Action) -> Fields:
    """Returns the answer to a call with `later` between two attempts."""
    return {"status": "waiting", "id": failed.id, "waitsFor": "limit", "message": explain_retry_delay(failed.id)}


def describe_turn(action: Action, call: ToolCall) -> Fields:
    named = name_action(action, _find_edits(action, call))
    return {"status": "waiting", **named, "waitsFor": "limit", "message": explain_turn(action.id)}


def describe_left(action: Action) -> Fields:
    """Returns the answer to a call whose session has withdrawn from a shared action while it waited."""
    message = (
        "Not cancelled: this conversation no longer waits for this call, but the same was requested elsewhere. "
        "Tell the user that it may still be done, unless you already have."
    )
    return {"status": "failed", "id": action.id, "message": message}


def _find_edits(action: Action, call: ToolCall) -> Fields | None:
    return find_changes(call.input, action.arguments) if call.key is None else action.edits


def name_action(action: Action, edits: Fields | None) -> Fields:
    return {"id": action.id, "edits": edits} if edits else {"id": action.id}


def _describe_result(action: Action) -> Fields:
    if action.has_result:
        return {"result": action.result}
    opening = "Already ran: this call ran earlier, and was not run a second time."
    if not action.is_settled:
        return {"message": f"{opening} Its result was not stored. {TELL_NOT_REPEATED}"}
    confirmed = f"A person ({TESTER}) has confirmed that it took effect."
    return {"message": f"{opening} {confirmed} Tell the user that it has already been done."}


def describe_denial(because: str, edits: Fields | None) -> Fields:
    changed = f"An approver changed these arguments: {to_json_text(edits)}. " if edits else ""
    denial = f"Denied by rule {TESTER}: {end_sentence(because)}"
    advice = "If the call has a mistake, correct it. Otherwise tell the user that it is not allowed"
    return {"status": "denied", "message": f"Not done. {changed}{denial} {advice}, and {NO_OTHER_WAY}"}


def describe_conflict(action: Action, shows_arguments: bool) -> Fields:
    state = "was already completed" if action.status == "done" else "was already requested"
    quoted = f": {to_json_text(action.arguments)[:1000]}." if shows_arguments else "."
    problem = f"{action.call.tool} {state} for the same subject with other arguments{quoted}"
    advice = f"Tell the user that it {state}, and that this call changed nothing."
    return {"status": "conflict", "id": action.id, "message": f"Not done: {problem} {advice} (action {action.id})"}


def describe_watched_key(watched: Action) -> Fields:
    message = (
        f"Not done again: {watched.call.tool} was already completed for the same subject at "
        f"{format_time(watched.ran_at)}. Its arguments and its result are not available. "
        "Tell the user that it was already completed, and that this call changed nothing."
    )
    return {"status": "conflict", "message": message}


def refuse(message: str) -> Fields:
    return {"status": "refused", "message": message}


def end_sentence(text: str) -> str:
    return text if text.endswith((".", "!", "?")) else f"{text}."
