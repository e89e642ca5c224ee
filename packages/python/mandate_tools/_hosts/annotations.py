"""Gives values from JSON the types that the annotations of a plain function name."""

import annotationlib
import contextlib
import dataclasses
import datetime
import decimal
import enum
import inspect
import json
import sys
import types
import typing
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from .._arguments import get_field_alias, has_fixed_default, read_duration
from .._json import is_text_class, to_json
from .._signatures import read_signature


def read_annotation(owner: Callable[..., Any], annotation: Any, include_extras: bool = False) -> Any:
    """Resolves one annotation by itself, because another may name a type that exists only for type checkers."""
    if annotation is inspect.Parameter.empty:
        return Any
    module = sys.modules.get(owner.__module__)
    names = getattr(inspect.unwrap(owner), "__globals__", None) or getattr(module, "__dict__", {})
    with contextlib.suppress(Exception):
        holder = types.SimpleNamespace(__annotations__={"it": annotation})
        return typing.get_type_hints(holder, names, include_extras=include_extras)["it"]
    return Any


def check_constraints(function: Callable[..., Any], name: str, original: Any, edited: Any) -> None:
    """Raises if an edit breaks a constraint such as `Field(le=500)`, which frameworks enforce with Pydantic."""
    pydantic = sys.modules.get("pydantic")
    parameter = read_signature(function).parameters.get(name)
    if pydantic is None or parameter is None:
        return
    annotation = read_annotation(function, parameter.annotation, include_extras=True)
    default = parameter.default
    if type(default).__name__ == "FieldInfo":
        annotation = typing.Annotated[annotation, default]
    try:
        adapter = pydantic.TypeAdapter(annotation)
        adapter.validate_python(original)
    except Exception:
        # Nothing has enforced this annotation for the original value either.
        return
    adapter.validate_python(edited)


def to_readable(value: Any) -> Any:
    """Returns JSON from which `from_json` makes the value again, with the digits of a Decimal and a model's aliases."""
    if isinstance(value, decimal.Decimal):
        return str(value)
    if isinstance(value, dict):
        return {name: to_readable(each) for name, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [to_readable(each) for each in value]
    fields = getattr(type(value), "model_fields", None)
    if fields is None:
        return to_json(value)
    if getattr(value, "__pydantic_root_model__", False):
        return to_readable(value.root)
    # A tool can tell a field that was set from one that has its default.
    names = [name for name, field in fields.items() if name in value.model_fields_set or not has_fixed_default(field)]
    known = {get_field_alias(name, fields[name]): getattr(value, name) for name in names}
    return to_readable({**(value.model_extra or {}), **known})


def from_json(value: Any, annotation: Any) -> Any:
    """Raises if the value does not fit. A type that this function does not know gets the value as it is."""
    kind = typing.get_origin(annotation) or annotation
    members = typing.get_args(annotation)
    if value is None or annotation is Any:
        return value
    if kind is typing.Union:
        for member in members:
            with contextlib.suppress(Exception):
                return from_json(value, member)
        raise TypeError(f"it is no {annotation}")
    if kind is typing.Literal:
        return members[to_json(members).index(value)]
    if hasattr(annotation, "__supertype__"):
        return from_json(value, annotation.__supertype__)
    if not isinstance(kind, type):
        return value
    if validate := getattr(kind, "model_validate_json", None):
        return validate(json.dumps(value))
    if dataclasses.is_dataclass(kind) or hasattr(kind, "_fields") or hasattr(kind, "__total__"):
        return _to_record(value, kind)
    if issubclass(kind, (dict, list, tuple, set, frozenset)) or kind.__module__ == "collections.abc":
        return _to_collection(value, kind, members)
    return _to_scalar(value, kind)


def _to_record(value: Any, kind: Any) -> Any:
    """Makes a dataclass, a named tuple or a typed dictionary."""
    declared: dict[str, Any] = {}
    for base in reversed(kind.__mro__):
        declared |= annotationlib.get_annotations(base, format=annotationlib.Format.FORWARDREF)
    given = dict(zip(kind._fields, value, strict=False)) if hasattr(kind, "_fields") else value
    if missing := set(getattr(kind, "__required_keys__", ())) - set(given):
        raise TypeError(f"it lacks {', '.join(sorted(missing))}")
    is_dataclass: bool = hasattr(kind, "__dataclass_fields__")
    computed = {each.name for each in dataclasses.fields(kind) if not each.init} if is_dataclass else set()
    annotations = {name: read_annotation(kind, declared.get(name, Any)) for name in given}
    return kind(**{name: from_json(each, annotations[name]) for name, each in given.items() if name not in computed})


def _to_collection(value: Any, kind: Any, members: tuple[Any, ...]) -> Any:
    is_mapping = issubclass(kind, Mapping)
    plain = dict if is_mapping else list
    make: Any = plain if inspect.isabstract(kind) else kind
    if is_mapping:
        key_type, item_type = members if len(members) == 2 else (Any, Any)
        items = {from_json(name, key_type): from_json(each, item_type) for name, each in value.items()}
        return make(items)
    if not isinstance(value, list) or not issubclass(kind, Iterable):
        raise TypeError(f"it is no {kind.__name__}")
    has_places = kind is tuple and len(members) == len(value) and ... not in members
    item_types = members if has_places else [members[0] if members else Any] * len(value)
    return make(map(from_json, value, item_types, strict=False))


def _to_scalar(value: Any, kind: Any) -> Any:
    is_number = type(value) in (int, float)
    if issubclass(kind, enum.Enum) or is_text_class(kind):
        return kind(value)
    if issubclass(kind, (datetime.date, datetime.time)):
        return kind.fromisoformat(value)
    if kind is datetime.timedelta:
        return read_duration(value)
    if kind is decimal.Decimal:
        return kind(str(value))
    if kind in (int, float) and is_number:
        return float(value) if kind is float else value
    # Keys and very large numbers are texts in JSON.
    if kind is int and isinstance(value, str):
        return int(value)
    if kind in (str, int, float, bool, type(None)) and type(value) is not kind:
        raise TypeError(f"it is no {kind.__name__}")
    return value
