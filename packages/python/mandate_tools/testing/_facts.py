"""An approval is for what the approver saw: the facts under `show`, or each fact if the call has no arguments."""

from collections.abc import Sequence
from typing import Any

from ._actions import Action, Fields, ToolCall, is_same
from ._remarks import has_only_remarks
from ._types import Verdict


def list_changed_facts(action: Action, call: ToolCall, verdict: Verdict) -> list[str]:
    """Returns the paths of the facts that have changed since an action was judged, as far as they count."""
    is_asked = action.status == "waiting" or action.approved_at is not None
    if not is_asked and call.due_id is None:
        return []
    return compare_facts(action.context or {}, call, (*action.show, *verdict.show))


def compare_facts(before: Fields, call: ToolCall, show: Sequence[str]) -> list[str]:
    """Returns the paths at which a call's facts differ from earlier ones, as far as they count."""
    after = call.context or {}
    paths = [path.removeprefix("context.") for path in show if path.startswith("context.")]
    changed = [each for path in paths for each in _compare(path, _read_fact(before, path), _read_fact(after, path))]
    if paths:
        return list(dict.fromkeys(changed))
    return _compare("", before, after) if has_only_remarks(call) else []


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
