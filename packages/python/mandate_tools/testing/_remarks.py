"""A remark only explains a call, so a model that writes its call anew rewords it. The rest of the call is its gist."""

import re

from ._actions import Action, Fields, ToolCall, to_sorted_json
from ._rivals import select_rivals

_EXPLANATIONS = ("reason", "justification", "rationale", "explanation", "memo")
_BESIDE_AMOUNT = ("note", "comment", "description", "summary", "message", "details")
_AMOUNTS = ("amount", "quantity", "qty", "price", "total", "cents")
_BY_IMPORTANCE = ("done", "unknown", "running", "open", "rejected")


def split_remarks(arguments: Fields, names: object = True, prefix: str = "") -> tuple[list[str], Fields]:
    """Returns the paths of the remarks, and the other arguments. Without a list of names, the usual ones count."""
    has_amount = any(word in _AMOUNTS for name in arguments for word in _split_words(name))
    usual = _EXPLANATIONS + _BESIDE_AMOUNT if has_amount else _EXPLANATIONS
    paths: list[str] = []
    gist: Fields = {}
    for name, value in arguments.items():
        path = prefix + name
        is_usual = (isinstance(value, str) or value is None) and _split_words(name)[-1] in usual
        is_remark = (name in names or path in names) if isinstance(names, list) else is_usual
        if is_remark:
            paths.append(path)
        elif isinstance(value, dict):
            inner_paths, inner_gist = split_remarks(value, names, f"{path}.")
            paths += inner_paths
            if inner_gist:
                gist[name] = inner_gist
        else:
            gist[name] = value
    return paths, gist


def _split_words(name: str) -> list[str]:
    return [word.lower() for word in re.split(r"[\s_-]+|(?<=[a-z\d])(?=[A-Z])", name)]


def has_only_remarks(call: ToolCall) -> bool:
    return not split_remarks(call.input, call.remarks)[1]


def advise_on_remarks(call: ToolCall) -> str | None:
    """Returns the server's advice for the developer of a possible duplicate."""
    paths, _ = split_remarks(call.input)
    if call.remarks is not None or not paths:
        return None
    return (
        f"{call.tool} needs approval as a possible duplicate, because {paths[0]} doesn't tell calls apart. "
        "If it should, set the option remarks to false."
    )


def _compares_remarks(call: ToolCall) -> bool:
    return call.key is None and call.repeatable is not True and (call.remarks is None or bool(call.remarks))


def _list_gists(call: ToolCall, edited: Fields) -> set[str]:
    """Returns the gists of the requested and of the edited arguments, or none if the call is not compared."""
    if not _compares_remarks(call):
        return set()
    gists = (split_remarks(each, call.remarks)[1] for each in (call.input, edited))
    return {to_sorted_json([call.session, call.tool, gist]) for gist in gists}


def list_alike(actions: list[Action], call: ToolCall, own: Action) -> list[Action]:
    """Returns the actions from which a call differs only in remarks, or that correct the same draft.

    `own` is the call's action.
    """
    gists = _list_gists(call, own.arguments)
    corrections = _list_other_corrections(actions, call, own)

    def is_alike(other: Action) -> bool:
        if other.call.equals(call) or other.call.with_input(other.arguments).equals(call):
            return False
        is_reworded = bool(gists & _list_gists(other.call, other.arguments))
        return (is_reworded and other.can_be_repeated) or other in corrections

    return [other for other in actions if is_alike(other)] if gists or corrections else []


def _list_other_corrections(actions: list[Action], call: ToolCall, own: Action) -> list[Action]:
    if call.key is not None or call.repeatable is True:
        return []
    siblings = [each for each in actions if each is own or (each.call.is_sibling(call) and each.can_be_repeated)]
    if all(each.guidance is None for each in siblings):
        return []
    return select_rivals(own, {each: split_remarks(each.call.input)[1] for each in siblings})


def list_reworded(actions: list[Action], call: ToolCall, own: Action) -> list[Action]:
    """Returns those that the call may repeat. The first call does not become a repeat because a second one waits."""
    alike = list_alike(actions, call, own)
    return [other for other in alike if other.may_have_run or actions.index(other) < actions.index(own)]


def overtakes(other: Action, own: Action) -> bool:
    """Returns whether a possible duplicate has started, and the approver of `own` may not have known that."""
    if own.approved_at is None or not other.may_have_run:
        return False
    if other.claimed_at > own.approved_at:
        return True
    if any(call.equals(other.call) for call in own.warned_of):
        return False
    # The test is the only approver. The later request has warned it, unless it took an edit to make the two alike.
    was_alike = _list_gists(own.call, own.call.input) == _list_gists(other.call, other.call.input)
    return other.approved_at is None or not was_alike


def summarize_earlier(own: Action, others: list[Action]) -> str | None:
    """Returns the state that matters most to the user, among those of the calls that a model may have duplicated."""
    states = [other.status if other.may_have_run or other.status == "rejected" else "open" for other in others]
    return next((state for state in _BY_IMPORTANCE if state in states), "outdated" if own.outdated else None)
