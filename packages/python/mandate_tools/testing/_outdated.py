"""A model picks seat 12A, then 14C, then 12A. The stored result no longer applies, so the test decides."""

import time
from collections.abc import Sequence

from ._actions import Action, ToolCall, list_executions
from ._facts import compare_facts
from ._remarks import has_only_remarks

_RESULT_LASTS_SECONDS = 86_400


def needs_current_result(call: ToolCall) -> bool:
    """Returns whether an outdated result makes a call need approval. A job that restarts expects its results."""
    if call.key is not None or call.repeatable or call.from_program:
        return False
    # The attempt stands in for a missing call ID.
    return call.call_id != call.attempt or call.remarks is True


def check_earlier_runs(
    actions: list[Action], call: ToolCall, chosen: Action | None, joined: Action | None
) -> Action | None:
    """Returns the action that answers a model's call. `chosen` is that of the latest duplicate call."""
    unclaimed = chosen if chosen and chosen.is_unclaimed else None
    if chosen is not unclaimed and (call.due_id is not None or chosen is joined):
        return chosen
    if replayed := [run for run in _list_runs(actions, call) if _is_replay(run, call)]:
        return replayed[-1]
    if chosen and not unclaimed and not chosen.may_have_run:
        return chosen
    last = find_last_run(actions, call, unclaimed)
    if not last or last.status != "done":
        return last or unclaimed
    if unclaimed and unclaimed.outdated is last:
        return unclaimed
    is_outdated = has_run_since(actions, last, call) or _has_aged_or_changed(last, call, last.show)
    return unclaimed if is_outdated else last


def find_last_run(actions: list[Action], call: ToolCall, unclaimed: Action | None) -> Action | None:
    """Returns the execution that a call would repeat. `unclaimed` is the call's action."""
    if unclaimed and unclaimed.edits:
        runs = list_executions(actions, call.with_input(unclaimed.arguments))
    else:
        runs = _list_runs(actions, call)
    return max(runs, key=lambda run: (run.status != "done", run.claimed_at), default=None)


def _list_runs(actions: list[Action], call: ToolCall) -> list[Action]:
    executions = list_executions(actions, call)
    return [each for each in actions if each in executions or (each.may_have_run and each.call.equals(call))]


def _is_replay(run: Action, call: ToolCall) -> bool:
    return call.call_id is not None and call.call_id in (run.call_id, run.call.call_id, *run.answered_ids)


def has_run_since(actions: list[Action], run: Action, call: ToolCall) -> bool:
    """Returns whether the tool has run again in the session."""
    return any(
        each.may_have_run and each.call.is_sibling(call) and each.claimed_at > run.claimed_at for each in actions
    )


def is_watched_outdated(actions: list[Action], call: ToolCall, run: Action, show: Sequence[str]) -> bool:
    """Returns whether the gate would have asked instead of returning the result of the watched call `run`."""
    answered = (each for each in actions if each.would_have_run or each.would == "repeat")
    is_replayed = any(each.call_id == call.call_id and each.call.equals(call) for each in answered)
    if is_replayed or not needs_current_result(call):
        return False
    since = actions[actions.index(run) + 1 :]
    return any(each.would_have_run and each.call.is_sibling(call) for each in since) or _has_aged_or_changed(
        run, call, show
    )


def _has_aged_or_changed(run: Action, call: ToolCall, show: Sequence[str]) -> bool:
    """Returns whether a run is over a day old, or had other facts than a call without arguments."""
    if time.time() - run.ran_at > _RESULT_LASTS_SECONDS:
        return True
    if not has_only_remarks(call):
        return False
    if call.context is None:
        # A failed lookup can't rule out a change.
        return call.context_failed and run.context is not None
    return bool(compare_facts(run.context or {}, call, show))
