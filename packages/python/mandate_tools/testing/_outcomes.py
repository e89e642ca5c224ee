"""What an agent tells Mandate besides its calls."""

import dataclasses
import time

from ._actions import Action, Fields, ToolCall, format_time
from ._answers import TESTER, UNSTARTED, refuse
from ._outdated import is_watched_outdated
from ._retry import plan_retry
from ._state import State


def report_outcome(state: State, action_id: str, report: Fields) -> Fields:
    action = state.get(action_id)
    if action is None:
        return refuse(f"Agent {TESTER} has no call with the id {action_id}.")
    is_holder = action.claimer is not None and action.holder == report.get("attempt")
    is_found = report["outcome"] == "happened" and action.status in ("unknown", "done")
    if not is_holder and not is_found:
        return refuse(
            f"This attempt has not claimed action {action_id}, so it can only report that an unknown effect happened."
        )
    # The first outcome counts.
    if action.status in ("running", "unknown"):
        _record_outcome(state, action, report)
    if action.retry_at is not None:
        return {"status": "recorded", "id": action_id, "retryAt": format_time(action.retry_at)}
    is_read = not report.get("unstarted") and not report.get("aborted")
    if is_holder and action.claimer and action.claimer.due_id is None and is_read:
        state.mark_read(action, action.claimer.session)
    return {"status": "recorded", "id": action_id}


def _record_outcome(state: State, action: Action, report: Fields) -> None:
    if report["outcome"] == "happened":
        action.status = "done"
        action.has_result = "result" in report and action.claimer is not None and action.claimer.store
        action.result = report["result"] if action.has_result else None
        action.error = None
    elif report["outcome"] == "failed":
        _record_failure(state, action, report)
    elif action.status == "running":
        action.status = "unknown"
        action.error = report.get("error", "The agent does not know the outcome.")


def _record_failure(state: State, action: Action, report: Fields) -> None:
    action.status = "failed"
    if report.get("unstarted"):
        action.error = UNSTARTED
        _interrupt(action)
        return
    action.error = report.get("error", "the tool reported that nothing happened")
    action.retry_at = plan_retry(action) if report.get("temporary") else None
    if action.retry_at is None:
        return

    _interrupt(action)
    action.attempt = action.attempt or 1
    if later := report.get("later"):
        sent = {name: later.get(name) for name in ("session", "tool", "input", "hints")}
        call = dataclasses.replace(action.call, call_id=later.get("callId", action.call_id), **sent)
        state.add_due(action, call, action.made)


def _interrupt(action: Action) -> None:
    """Lets the next duplicate call continue an action, unless its agent has withdrawn it in the meantime."""
    action.is_replaced = True
    if action.is_withdrawn_by_agent:
        action.status = "withdrawn"
    else:
        action.is_interrupted = True


def give_back(state: State, call: ToolCall) -> Fields:
    """Gives back the claim of an attempt that never got its answer."""
    for action in state.actions:
        if action.claimer and action.claimer.attempt == call.attempt:
            report_outcome(state, action.id, {"attempt": call.attempt, "outcome": "failed", "unstarted": True})
    return {"status": "failed", "message": f"Not done: {UNSTARTED} Make exactly the same call again."}


def record_watched(state: State, call: ToolCall, outcome: str) -> Fields:
    sent = next((each for each in state.actions if each.would and each.call.attempt == call.attempt), None)
    action = sent or _add_watched(state, call, outcome)
    return {"status": "recorded", "id": action.id, "would": action.would, "rule": TESTER, "because": ""}


def _add_watched(state: State, call: ToolCall, outcome: str) -> Action:
    verdict = None if call.context_failed else state.judge(call, call.input)
    earlier = next((each for each in reversed(state.actions) if each.would_have_run and each.call.equals(call)), None)
    is_outdated = earlier and is_watched_outdated(state.actions, call, earlier, verdict.show if verdict else ())
    may_run_again = call.repeatable or is_outdated

    action = state.add(call, "watched")
    action.would = verdict.verdict if verdict else "fail"
    may_repeat = call.repeatable is True or (is_outdated and verdict and verdict.irreversible is False)
    if earlier and not may_repeat and action.would == "allow":
        action.would = "ask"
    if earlier and (not may_run_again or earlier.watched_outcome == "unknown" or earlier.call_id == call.call_id):
        action.would = "repeat"
    is_harmless = outcome == "unknown" and verdict is not None and verdict.irreversible is False
    action.watched_outcome = "failed" if is_harmless else outcome
    action.ran_at = time.time()
    return action
