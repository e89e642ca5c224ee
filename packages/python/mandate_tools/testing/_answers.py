"""The answers to calls. The sentences are the server's, because a test may show them to a real model."""

from __future__ import annotations

import datetime

from ._actions import Action, Fields, ToolCall, find_changes, to_json_text

# The name of the approver and of the rule.
TESTER = "test"
_AGAIN = "Continue with other work, and make exactly the same call again later."
_LATER = "It runs by itself if it is approved. Tell the user so, and do not call it again."
_NO_OTHER_WAY = "Do not try to do the same in another way."

UNDECIDED = "No approver decided about the action before the deadline. Propose the action again if you still need it."
UNUSED = "The approval expired before the agent made the call again."
UNSTARTED = "The tool was not started, because its caller did not get the permission in time."
DID_NOT_HAPPEN = f"{TESTER} found that the action did not happen"

NO_CONTEXT: Fields = {
    "status": "failed",
    "message": "Not executed: the facts for checking this call could not be looked up. Check that the arguments name "
    f"something that exists. If they do, make the same call again later, or tell the user. {_NO_OTHER_WAY}",
}
STOPPED: Fields = {"status": "stopped", "message": "Not executed: the test has ended."}
NOT_DUE: Fields = {"status": "failed", "message": "Not executed: this call is no longer due."}
OTHER_CALL: Fields = {
    "status": "conflict",
    "message": "Not executed: this is not the call that was approved. Its session, tool, arguments or key have changed "
    "since it was made.",
}


def describe_action(action: Action, call: ToolCall, note: str | None = None) -> Fields:
    """Returns how an action stands, for a call that does not claim it."""
    status, error = action.status, action.error or ""
    edits = find_changes(call.input, action.arguments) if call.key is None else action.edits
    named = name_action(action, edits)
    note = note or action.note
    noted = f"{note} " if note else ""
    if status == "waiting":
        message = f"Not executed yet: request {action.id} waits for approval. {noted}{_LATER if call.later else _AGAIN}"
        warning = {"warning": action.warning} if action.warning else {}
        return {"status": "waiting", **named, **warning, "message": message, "waitsFor": "person"}
    if status == "approved":
        return {"status": "ready", **named}
    if status == "running":
        message = f"An equal call is running as action {action.id}. {_AGAIN}"
        return {"status": "waiting", **named, "message": message, "waitsFor": "call", "isRunning": True}
    if status == "unknown":
        message = (
            f"It is not known whether this call took effect (action {action.id}): {end_sentence(error)} It may have "
            "had an effect, so it is not repeated until a person has checked. If the error plainly refuses the call, "
            "correct the arguments or tell the user. Otherwise do not try to do the same in another way."
        )
        return {"status": "unknown", **named, "error": error, "message": message}
    if status == "done":
        is_replay = action.call_id == call.call_id
        return {
            "status": "done",
            **named,
            "at": format_start(action),
            "isReplay": is_replay,
            **_describe_result(action),
        }
    if status == "failed":
        message = f"This call did not take effect: {end_sentence(error)} You may call it again."
        return {"status": "failed", "id": action.id, "error": error, "message": message}
    if status == "rejected":
        message = f"Not executed: {end_sentence(error)} {noted}{_NO_OTHER_WAY}"
        return {"status": "rejected", "id": action.id, "message": message}
    return {"status": "failed", "id": action.id, "message": f"Not executed: {end_sentence(error)}"}


def name_action(action: Action, edits: Fields | None) -> Fields:
    return {"id": action.id, "edits": edits} if edits else {"id": action.id}


def _describe_result(action: Action) -> Fields:
    if action.has_result:
        return {"result": action.result}
    if action.is_settled:
        return {"message": f"A person ({TESTER}) has confirmed that this call took effect."}
    return {"message": "This call took effect. Its result was not stored."}


def describe_denial(because: str, edits: Fields | None) -> Fields:
    changed = f"An approver changed these arguments: {to_json_text(edits)}. " if edits else ""
    advice = f"Nothing was executed. If the call has a mistake, correct it. {_NO_OTHER_WAY}"
    return {"status": "denied", "message": f"{changed}Denied by rule {TESTER}: {end_sentence(because)} {advice}"}


def describe_conflict(action: Action, shows_arguments: bool) -> Fields:
    state = "was already executed" if action.status == "done" else "was already requested"
    quoted = f": {to_json_text(action.arguments)[:1000]}" if shows_arguments else "."
    problem = f"{action.call.tool} {state} for the same subject with other arguments (action {action.id})"
    return {"status": "conflict", "id": action.id, "message": f"Not executed: {problem}{quoted}"}


def describe_watched_key(watched: Action) -> Fields:
    problem = f"{watched.call.tool} was already executed for the same subject at {format_start(watched)}."
    return {"status": "conflict", "message": f"Not executed: {problem} Its arguments and its result are not available."}


def format_start(action: Action) -> str:
    start = datetime.datetime.fromtimestamp(action.ran_at, datetime.timezone.utc)
    return start.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def end_sentence(text: str) -> str:
    return text if text.endswith((".", "!", "?")) else f"{text}."
