"""Runs the calls of a tool one at a time if facts may decide them, each with facts from after the previous one."""

from ._actions import Action, Fields, ToolCall
from ._answers import describe_action
from ._messages import explain_busy_tool
from ._state import State, Turn
from ._types import Verdict


def check_turn(state: State, call: ToolCall, action: Action, verdict: Verdict) -> Fields | None:
    """Returns the answer that keeps a call from its claim for now, if there is one."""
    is_read = call.repeatable is True and verdict.irreversible is False
    if not state.reads_facts or call.context is None or is_read:
        return None
    latest = state.turns.get(call.tool)
    if latest and (action.id, call.call_id) not in latest.known_to:
        return describe_ready(state, call, action)
    state.turns[call.tool] = Turn(action)
    return None


def describe_ready(state: State, call: ToolCall, action: Action) -> Fields:
    """Sends a call to look up its facts again, once no other call of its tool is running."""
    latest = state.turns.get(call.tool)
    if latest and latest.action.status == "running":
        return {"status": "waiting", "id": action.id, "waitsFor": "call", "message": explain_busy_tool(action.id)}
    if latest:
        latest.known_to.add((action.id, call.call_id))
    return describe_action(action, call)
