"""Which action answers a call."""

from ._actions import Action, ToolCall, choose_action, list_executions
from ._outdated import check_earlier_runs, needs_current_result


def find_action(
    actions: list[Action], call: ToolCall, joined: Action | None, own: Action | None = None
) -> Action | None:
    """Returns the action that answers a call, or None if it needs a new one.

    `joined` is the one for which it has waited so far, and `own` that of a poller's due call.
    """
    chosen = own or choose_action(actions, call, joined)
    if needs_current_result(call):
        return check_earlier_runs(actions, call, chosen, joined)
    if call.key is not None or (chosen and not chosen.is_unclaimed):
        return chosen

    # An approver has lowered a refund from 90 to 9, and the agent then asks for 9.
    executions = list_executions(actions, call.with_input(chosen.arguments) if chosen else call)
    return next((each for each in executions if not call.repeatable or each.status == "unknown"), chosen)
