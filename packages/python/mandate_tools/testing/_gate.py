"""Answers a call without waiting."""

import dataclasses
import time

from ._actions import Action, Fields, ToolCall, is_same, list_equal, list_executions, tick
from ._advice import advise_on_facts
from ._answers import (
    NO_CONTEXT,
    describe_action,
    describe_conflict,
    describe_denial,
    describe_retry_delay,
    describe_review,
    describe_turn,
    describe_watched_key,
    name_action,
)
from ._corrections import find_correction
from ._due import awaits_turn
from ._facts import list_changed_facts
from ._other_session import withhold_outcome
from ._outdated import find_last_run, needs_current_result
from ._remarks import list_reworded, overtakes, summarize_earlier
from ._retry import find_key_reservation, is_retry_delayed
from ._state import State
from ._turns import check_turn, describe_ready
from ._types import Verdict

_START_WITHIN_MS = 30_000


def pass_gate(
    state: State, call: ToolCall, found: Action | None, joined: Action | None, interrupted: Action | None = None
) -> Fields:
    """`found` is the call's action, `joined` the one it has waited for, and `interrupted` the one it would continue."""
    refusal = _check_key(state, call, found) if found else None
    if refusal:
        return refusal
    if found and not found.is_unclaimed:
        return _answer_claimed(state, call, found)
    if call.context_failed:
        return NO_CONTEXT
    if found and _has_stale_facts(call, found, joined):
        return describe_ready(state, call, found) if found.status == "approved" else describe_action(found, call)

    # A job sends its attempt as its call ID, so only a request with an attempt tells it from a model.
    if not found and call.is_poll and (outdated := _find_outdated_run(state, call, None)):
        return {"status": "ready", "id": outdated.id}

    verdict = state.judge(call, found.arguments if found else call.input)
    if verdict.verdict == "deny":
        return _deny(state, call, verdict, found)
    watched = _find_watched_run(state, call)
    if watched and watched.watched_outcome == "happened" and not call.repeatable:
        return describe_watched_key(watched)

    if not found and (retrying := find_key_reservation(state, call)):
        return describe_conflict(retrying, False)
    # Only a call with `later` waits between attempts. Other callers choose the time themselves.
    if not found and interrupted and call.later and is_retry_delayed(interrupted):
        return describe_retry_delay(interrupted)

    action = found or _create_action(state, call, interrupted)
    # A new action may have inherited edits, which are not judged yet.
    if not found and action.edits:
        return pass_gate(state, call, action, None)
    action = _renew_request(state, call, action, verdict)
    reworded = list_reworded(state.actions, call, action)
    is_risky = action.outdated and verdict.irreversible is not False
    action.may_repeat = bool(watched or is_risky) or (call.repeatable == "ask" and _has_run(state, call))
    has_changed = bool(list_changed_facts(action, call, verdict))
    needs_person = verdict.verdict == "ask" or reworded or action.may_repeat or has_changed
    earlier = summarize_earlier(action, reworded)
    if call.attempt is not None and not (has_changed and action.status == "waiting"):
        action.context = call.context
    if needs_person and action.approved_at is None:
        state.ask(action, verdict, reworded)
    if action.status == "waiting":
        return describe_review(action, call, earlier)
    if awaits_turn(state, action, call):
        return describe_turn(action, call)
    if call.attempt is None:
        return describe_action(action, call)
    return check_turn(state, call, action, verdict) or _claim(action, call, verdict)


def _find_outdated_run(state: State, call: ToolCall, unclaimed: Action | None) -> Action | None:
    return find_last_run(state.actions, call, unclaimed) if needs_current_result(call) else None


def _renew_request(state: State, call: ToolCall, action: Action, verdict: Verdict) -> Action:
    """Returns the action, or a new one if the approver has not seen what the call would do now."""
    outdated = _find_outdated_run(state, call, action)
    is_asked = action.status == "waiting" or action.approved_at is not None
    # The test has changed the arguments to ones that ran before, and wasn't told.
    is_unwarned = is_asked and outdated is not None and outdated is not action.outdated
    if not is_asked:
        action.outdated = outdated
    is_overtaken = is_unwarned or any(overtakes(other, action) for other in list_reworded(state.actions, call, action))
    # A poll may repeat old facts, and another session has other facts.
    is_fresh = call.attempt is not None and action.call.session == call.session
    is_compared = is_fresh if action.status == "waiting" else action.approved_at is not None
    changed_facts = list_changed_facts(action, call, verdict) if is_compared else []
    if not is_overtaken and not changed_facts:
        return action

    cause = "A reworded call has started in the meantime" if is_overtaken else "The facts of this call have changed"
    if is_unwarned:
        cause = "These arguments have already run"
    state.withdraw(action, f"{cause}, so a new request asks again.")
    # A model that cancels flight B while the cancellation of flight A waits has made another call.
    is_other_call = not is_overtaken and call.due_id is None
    action.is_superseded = is_other_call
    renewed = state.add(call, "approved") if is_other_call else state.replace(action, call)
    renewed.edits = action.edits
    renewed.outdated = outdated
    renewed.changed_facts = changed_facts
    renewed.warning = advise_on_facts(changed_facts, action.changed_facts)
    state.ask(renewed, verdict, list_reworded(state.actions, call, renewed))
    return renewed


def _check_key(state: State, call: ToolCall, action: Action) -> Fields | None:
    """Refuses a call whose key belongs to other arguments, or that is denied although another session has made it."""
    if call.key is None:
        return None
    has_ended = action.status in ("failed", "rejected", "expired", "withdrawn")
    # Another session must not learn what an approver has changed, so it only shares an action with its own arguments.
    knows_arguments = action.is_owner(call.session)
    is_known = is_same(call.input, action.arguments) or (knows_arguments and is_same(call.input, action.call.input))
    if action.session != call.session:
        if call.context_failed:
            return NO_CONTEXT
        verdict = state.judge(call, {**call.input, **(call.edits or {})})
        if verdict.verdict == "deny":
            return _deny(state, call, verdict, None)
    return None if has_ended or is_known else describe_conflict(action, knows_arguments)


def _answer_claimed(state: State, call: ToolCall, action: Action) -> Fields:
    if action.status == "running" and action.holder == call.attempt:
        return _permit(action, call)
    reaches_model = call.attempt is not None or call.wait_seconds > 0
    if action.status == "expired" and reaches_model and action.holder is None:
        action.holder = call.attempt or ""
    is_own_try = action.call_id == call.call_id and not call.context_failed
    if action.has_ended_withdrawn and is_own_try and action.told_to is None:
        action.told_to = call.attempt
    if action.status == "done" and call.call_id is not None and call.due_id is None:
        action.answered_ids.append(call.call_id)
    correction = find_correction(state.actions, action)
    answer = correction.to_answer(action) if correction else describe_action(action, call)
    return answer if action.session == call.session else withhold_outcome(answer, action)


def _has_stale_facts(call: ToolCall, action: Action, joined: Action | None) -> bool:
    """Returns whether the facts are about other arguments than the edited ones, or from before a wait."""
    if call.context is None:
        return False
    return not is_same(call.edits, action.edits) or (
        action.status == "approved" and (call.is_poll or joined is not None)
    )


def _deny(state: State, call: ToolCall, verdict: Verdict, unclaimed: Action | None) -> Fields:
    # A framework that can pause asks twice about one call.
    denied = (each for each in state.actions if each.status == "denied")
    listed = next((each for each in denied if each.call_id == call.call_id and each.call.equals(call)), None)
    action = unclaimed or listed or state.add(call, "denied")
    action.status = "denied"
    action.error = verdict.because or "the test denies it"
    return describe_denial(action.error, unclaimed.edits if unclaimed else None)


def _find_watched_run(state: State, call: ToolCall) -> Action | None:
    """Returns a watched call that has used up the key of a call, or may have."""
    if call.key is None or call.repeatable is True:
        return None
    latest = {each.watched_outcome: each for each in state.actions if each.call.equals(call)}
    return latest.get("happened") or latest.get("unknown")


def _has_run(state: State, call: ToolCall) -> bool:
    earlier = [*list_equal(state.actions, call), *list_executions(state.actions, call)]
    return any(each.status in ("done", "running") for each in earlier)


def _create_action(state: State, call: ToolCall, before: Action | None) -> Action:
    if not before:
        return state.add(call, "approved")
    # An approval stays that of the session that has requested it.
    requester = call if before.approved_at is None else before.call
    action = state.replace(before, dataclasses.replace(call, session=requester.session))
    action.approved_at = before.approved_at
    action.warned_of = before.warned_of
    action.outdated = before.outdated
    action.context = before.context
    return action


def _claim(action: Action, call: ToolCall, verdict: Verdict) -> Fields:
    if action.session != call.session:
        action.waiters.setdefault(action.session, action.call)
    action.status = "running"
    action.claimer = call
    action.show = action.show or verdict.show
    action.holder = call.attempt
    action.call_id = call.call_id
    action.claimed_at = tick()
    action.ran_at = time.time()
    action.is_reversible = verdict.irreversible is False
    return _permit(action, call)


def _permit(action: Action, call: ToolCall) -> Fields:
    start_within_ms = min(_START_WITHIN_MS, call.timeout_seconds * 1000)
    answer = {"status": "run", **name_action(action, action.edits), "startWithinMs": start_within_ms}
    return {**answer, "reversible": True} if action.is_reversible else answer
