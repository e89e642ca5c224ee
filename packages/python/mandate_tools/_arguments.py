"""Copies the arguments of a call, and applies the edits of approvers."""

import contextlib
import copy
import dataclasses
import datetime
import decimal
import enum
import re
from collections.abc import Mapping
from typing import Any

from ._json import is_text_class, to_json, to_well_formed

Arguments = dict[str, Any]


def copy_arguments(arguments: Mapping[str, Any]) -> Arguments:
    return {name: _copy_value(value) for name, value in arguments.items()}


def _copy_value(value: Any) -> Any:
    """Copies what `to_json` reads, with its types. Anything else, such as a model's private client, stays shared."""
    kind: Any = type(value)
    if isinstance(value, (enum.Enum, type)):
        return value
    if kind is str:
        return to_well_formed(value)
    if kind is set:
        return {_copy_value(each) for each in value}
    if isinstance(value, tuple) and (kind is tuple or hasattr(value, "_make")):
        return getattr(value, "_make", tuple)([_copy_value(each) for each in value])
    if isinstance(value, (list, dict)):
        return _copy_collection(value)
    if hasattr(value, "model_dump") or dataclasses.is_dataclass(value):
        with contextlib.suppress(TypeError, AttributeError, copy.Error):
            made: Any = copy.copy(value)
            names = [each.name for each in dataclasses.fields(made)] if dataclasses.is_dataclass(made) else vars(made)
            for name in list(names):
                object.__setattr__(made, name, _copy_value(getattr(made, name)))
            if extra := getattr(made, "__pydantic_extra__", None):
                object.__setattr__(made, "__pydantic_extra__", _copy_value(extra))
            return made
    return value


def _copy_collection(value: Any) -> Any:
    is_list = isinstance(value, list)
    if is_list:
        items: Any = [_copy_value(each) for each in value]
    else:
        items = {_copy_value(name): _copy_value(each) for name, each in value.items()}
    if type(value) in (list, dict):
        return items
    # A subclass can forbid changes.
    with contextlib.suppress(Exception):
        made: Any = copy.copy(value)
        if made is not value:
            made.clear()
            getattr(made, "extend" if is_list else "update")(items)
            return made
    return value


def apply_edits(arguments: Arguments, edits: Arguments) -> Arguments:
    """Returns the edited arguments, each with the type that it had. Raises if an edit does not fit."""
    return {**arguments, **{name: _convert_like(arguments[name], value) for name, value in edits.items()}}


def _convert_like(original: Any, edited: Any) -> Any:
    kind: Any = type(original)
    if hasattr(kind, "model_validate"):
        # Approvers see the names of the fields, and a model with aliases takes only those by default.
        fields = getattr(kind, "model_fields", {})
        if isinstance(edited, dict):
            edited = {get_field_alias(name, fields.get(name)): value for name, value in edited.items()}
        return kind.model_validate(edited)
    if isinstance(original, (datetime.date, datetime.time)):
        return kind.fromisoformat(edited)
    if isinstance(original, datetime.timedelta) and edited is not None:
        return read_duration(edited)
    if isinstance(original, decimal.Decimal) or is_text_class(kind):
        return kind(str(edited))
    if isinstance(original, enum.Enum):
        return kind(edited)
    if original is None or edited is None or {kind, type(edited)} == {int, float}:
        return edited
    if kind in (set, frozenset) and isinstance(edited, list) and kind(to_json(original)) == original:
        return kind(edited)
    if kind is type(edited) and to_json(original) == original:
        return edited
    raise TypeError(f"the tool expects a {kind.__name__}")


def read_duration(text: object) -> datetime.timedelta:
    found = re.fullmatch(r"(-?)PT([\d.]+)S", str(text))
    if found is None:
        raise TypeError("the tool expects a duration, such as PT300S")
    return datetime.timedelta(seconds=float(found[1] + found[2]))


def has_fixed_default(field: object) -> bool:
    """Returns False for a field of Pydantic whose default changes, such as a new id or the time."""
    return getattr(field, "default_factory", None) in (None, list, dict, set, tuple)


def get_field_alias(name: str, field: object) -> str:
    """Returns the name under which Pydantic reads a field, which is the name that the model uses."""
    alias = getattr(field, "validation_alias", None)
    return next((each for each in getattr(alias, "choices", [alias]) if isinstance(each, str)), name)
