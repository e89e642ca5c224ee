"""The server's advice for the developer, who should read it in a test and not in production."""

from collections.abc import Sequence

from ._actions import Fields, ToolCall
from ._outdated import has_run_since, needs_current_result
from ._state import State

_MAX_NAMED = 5


def add_advice(state: State, call: ToolCall, answer: Fields) -> Fields:
    if call.key is not None or call.due_id is not None:
        return answer
    if answer["status"] != "done" or answer["isReplay"] or needs_current_result(call):
        return answer
    run = state.get(answer["id"])
    if not run or not has_run_since(state.actions, run, call):
        return answer
    warning = (
        f"{call.tool} was not executed again, although it has run with other arguments since. If a model makes its "
        "calls, pass their callId. If it sets a value, such as a seat, set the option repeatable. Never set it for a "
        "payment, which would then run twice."
    )
    return {**answer, "note": f"A later call of {call.tool} may have replaced that result.", "warning": warning}


def advise_on_facts(changed: Sequence[str], earlier: Sequence[str]) -> str | None:
    """Returns advice if a fact has changed twice in a row, as the time does, so that no approval could ever be used."""
    again = [path for path in changed if path in earlier]
    if not again:
        return None
    more = f" and {len(again) - _MAX_NAMED} more" if len(again) > _MAX_NAMED else ""
    return (
        f"The call asks each time that {', '.join(again[:_MAX_NAMED])}{more} changes. If that always changes, name "
        'only the lasting facts under "show" in the rules, or remove it from "context".'
    )
