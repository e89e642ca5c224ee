"""Lets a call with `later` be made again from what Mandate stores.

Mandate stores the arguments after the tool's schema has parsed them. A schema that turns euros into cents would do so
again, and a default would look as if the model had set it. So the hints of a call say what the model had sent instead.
"""

import copy
import json
from collections.abc import Callable
from typing import Any

from ._arguments import Arguments
from ._json import encode, to_json

MAX_HINTS_BYTES = 2_000


def plan_rebuild(
    arguments: Arguments, sent: Arguments, parse: Callable[[Arguments], Arguments], dump: Callable[[Any], Any] = to_json
) -> dict[str, Any]:
    """Returns the hints from which `parse` makes these arguments again. Tries that now, and raises if it fails."""
    stored = _as_stored(dump(arguments))
    changes = _list_changes(stored, _as_stored(to_json(sent)), [])
    hints = {"changes": changes} if changes else {}
    rebuilt = parse(to_sent_arguments(stored, hints))
    for name in list_differences(stored, dump(rebuilt)):
        raise ValueError(f"{name} would get another value")
    for name, value in arguments.items():
        if not _has_same_types(value, rebuilt[name]):
            raise ValueError(f"{name} would not get its types back from JSON")
    return hints


def to_sent_arguments(stored: Arguments, hints: dict[str, Any]) -> Arguments:
    sent = copy.deepcopy(stored)
    for path, *replacement in hints.get("changes", []):
        parent = sent
        for step in path[:-1]:
            parent = parent[step]
        if replacement:
            parent[path[-1]] = copy.deepcopy(replacement[0])
        else:
            del parent[path[-1]]
    return sent


def is_plain_json(value: Any) -> bool:
    if type(value) is dict:
        return all(type(name) is str and is_plain_json(each) for name, each in value.items())
    if type(value) is list:
        return all(map(is_plain_json, value))
    return value is None or type(value) in (str, int, float, bool)


def list_differences(stored: Arguments, found: Arguments) -> list[str]:
    """Returns the names of the arguments that differ in JSON, or that only one side has."""
    return sorted({path[0] for path, *_ in _list_changes(stored, _as_stored(found), [])})


def _list_changes(stored: Any, sent: Any, path: list[Any]) -> list[list[Any]]:
    """Returns `[path, value]` for each value that was sent differently, and `[path]` for each that was left out."""
    if isinstance(stored, dict) and isinstance(sent, dict):
        changes: list[list[Any]] = [[[*path, name]] for name in stored if name not in sent]
        for name, value in sent.items():
            changes += _list_changes(stored[name], value, [*path, name]) if name in stored else [[[*path, name], value]]
        return changes
    if isinstance(stored, list) and isinstance(sent, list) and len(stored) == len(sent):
        return [each for index, item in enumerate(sent) for each in _list_changes(stored[index], item, [*path, index])]
    # In Python, True equals 1.
    is_same = stored == sent and isinstance(stored, bool) == isinstance(sent, bool)
    return [] if is_same else [[path, sent]]


def _as_stored(value: Any) -> Any:
    """Returns JSON as Mandate gives it back, which does not tell 5.0 from 5."""

    def read_number(text: str) -> float:
        number = float(text)
        return int(number) if number.is_integer() and abs(number) < 2**53 else number

    return json.loads(encode(value), parse_float=read_number)


def _has_same_types(first: Any, second: Any) -> bool:
    if {type(first), type(second)} == {int, float}:
        return True
    if type(first) is not type(second):
        return False
    if isinstance(first, dict):
        return first.keys() == second.keys() and all(_has_same_types(first[each], second[each]) for each in first)
    if isinstance(first, (list, tuple)):
        return all(map(_has_same_types, first, second, strict=False))
    return first == second if isinstance(first, (set, frozenset)) else True
