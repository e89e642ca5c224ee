"""Temporary failures. Each attempt is an action of its own, which continues the one that has failed."""

import time

from ._actions import Action, ToolCall, is_same, list_equal
from ._state import State

# The server's delays between its six attempts.
_DELAY_SECONDS = (1, 4, 16, 64, 256)


def plan_retry(action: Action) -> float | None:
    """Returns when a call that has just failed temporarily is tried again, or None if the failure is final."""
    attempt = action.attempt or 1
    if action.is_withdrawn_by_agent or attempt > len(_DELAY_SECONDS):
        return None
    return time.time() + _DELAY_SECONDS[attempt - 1]


def is_retry_delayed(action: Action) -> bool:
    return action.retry_at is not None and time.time() < action.retry_at


def find_key_reservation(state: State, call: ToolCall) -> Action | None:
    """Returns the action that pollers are going to retry under a call's key, if it has other arguments."""
    equal = [] if call.key is None else list_equal(state.actions, call)
    latest = equal[-1] if equal else None
    if not latest or latest.retry_at is None or not latest.is_replaceable or is_same(latest.call.input, call.input):
        return None
    return latest if any(due.action is latest and not due.own_end for due in state.list_due()) else None


def find_interrupted(actions: list[Action], call: ToolCall) -> Action | None:
    """Returns the interrupted action that an agent's own call continues, if any."""
    newest_first = list_equal(actions, call)[::-1]
    own = next((each for each in newest_first if each.call_id == call.call_id), None)
    if call.waits_alone and own and own.awaits_retry:
        return own

    latest = next(iter(newest_first), None)
    if not latest or not latest.is_replaceable:
        return None
    # A second mug is added to the cart while the first awaits its retry.
    if call.waits_alone and latest.awaits_retry:
        return None
    return latest if is_same(latest.call.input, call.input) else None
