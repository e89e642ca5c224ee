"""An approver sends a refund of 90 back, and the model asks for 9 and then for 19.

A call doesn't say which draft it corrects, but a correction keeps most of what identifies its draft: the order, the
recipient, the date.
"""

import dataclasses
import re

from ._actions import Action, Fields, to_json_text

_MIN_OVERLAP = 0.3
_MAX_WORDS = 1000
# Calls that come this long after the first correction are new work.
_CORRECTS_FOR_SECONDS = 86_400


@dataclasses.dataclass(eq=False)
class _CallVersion:
    action: Action
    words: set[str]
    short_values: set[str]

    def count_kept(self, draft: _CallVersion) -> int:
        return len(self.short_values & draft.short_values)

    def measure_overlap(self, draft: _CallVersion) -> float:
        return len(self.words & draft.words) / len(self.words | draft.words)


def select_rivals(own: Action, inputs: dict[Action, Fields]) -> list[Action]:
    """Returns the other calls that correct the same draft as `own`.

    `inputs` has the arguments, without remarks, of the calls of its tool and session: oldest first, with the drafts.
    """
    origins = _map_origins([_to_call_version(action, arguments) for action, arguments in inputs.items()], own)
    own_origins = origins.get(own, set())
    others = (each for each in origins if each is not own and each.guidance is None)
    rivals = [each for each in others if origins[each] & own_origins]
    # If two drafts fit equally well, each may have one correction.
    if len(rivals) < len(own_origins):
        return []
    return [] if any(own.made.at - each.made.at > _CORRECTS_FOR_SECONDS for each in rivals) else rivals


def _map_origins(calls: list[_CallVersion], own: Action) -> dict[Action, set[Action]]:
    """Returns the first drafts that each call goes back to, because a correction can be sent back too."""
    drafts = [each for each in calls if each.action.guidance is not None and each.action is not own]
    corrections = {draft: _list_corrections(draft, calls) for draft in drafts}
    origins: dict[Action, set[Action]] = {}
    for call in calls:
        corrected = [draft for draft in drafts if call in corrections[draft]]
        # An overlap is at most 1, so it only breaks ties.
        scores = {draft.action: call.count_kept(draft) + call.measure_overlap(draft) for draft in corrected}
        closest = [draft for draft, score in scores.items() if score == max(scores.values())]
        if closest:
            origins[call.action] = {first for draft in closest for first in origins.get(draft, {draft})}
    return origins


def _list_corrections(draft: _CallVersion, calls: list[_CallVersion]) -> list[_CallVersion]:
    later = [call for call in calls if call.action.made.order >= draft.action.rejected_at]
    most_kept = max((call.count_kept(draft) for call in later), default=0)

    def corrects(call: _CallVersion) -> bool:
        kept = call.count_kept(draft)
        if kept > len(draft.short_values) / 2:
            return True
        if kept < most_kept:
            return False
        # If the draft has only one such value, that may be what had to change.
        return kept > 0 or (len(draft.short_values) <= 1 and call.measure_overlap(draft) >= _MIN_OVERLAP)

    return [call for call in later if corrects(call)]


def _to_call_version(action: Action, arguments: Fields) -> _CallVersion:
    words = re.split(r'[\s",:{}\[\]]+', to_json_text(arguments))[:_MAX_WORDS]
    return _CallVersion(action, set(words), set(_list_short_values(arguments, "")))


def _list_short_values(value: object, path: str) -> list[str]:
    """Returns the numbers and the texts of one word, each with its path."""
    match value:
        case dict():
            return [each for name, inner in value.items() for each in _list_short_values(inner, f"{path}.{name}")]
        case list():
            return _list_short_values(dict(enumerate(value)), path)
        case str() if re.fullmatch(r"\S+", value):
            return [f"{path}={value}"]
        case int() | float() if not isinstance(value, bool):
            return [f"{path}={to_json_text(value)}"]
        case _:
            return []
