"""An approval is for what the approver saw: the facts under `show`, or each fact if the call has no arguments."""

from typing import Any

from ._actions import Action, ToolCall, is_same
from ._remarks import split_remarks
from ._types import Verdict


def list_changed_facts(action: Action, call: ToolCall, verdict: Verdict) -> list[str]:
    """Returns the paths of the facts that have changed since an action was judged, as far as they count."""
    before = action.context or {}
    is_asked = action.status == "waiting" or action.approved_at is not None
    if not is_asked and call.due_id is None:
        return []
    after = call.context or {}
    paths = [path.removeprefix("context.") for path in (*action.show, *verdict.show) if path.startswith("context.")]
    changed = [each for path in paths for each in _compare(path, _read_fact(before, path), _read_fact(after, path))]
    if paths:
        return list(dict.fromkeys(changed))
    _, arguments = split_remarks(call.input, call.remarks)
    return [] if arguments else _compare("", before, after)


def _read_fact(value: Any, path: str) -> Any:
    for name in path.split("."):
        if isinstance(value, list):
            value = {str(index): each for index, each in enumerate(value)}
        value = value.get(name) if isinstance(value, dict) else None
    return value


def _compare(path: str, before: Any, after: Any) -> list[str]:
    if not isinstance(before, dict) or not isinstance(after, dict):
        return [] if is_same(before, after) else [path]
    prefix = f"{path}." if path else ""
    return [each for name in {**before, **after} for each in _compare(prefix + name, before.get(name), after.get(name))]
