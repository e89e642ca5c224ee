"""Describes a call whose arguments a framework has parsed."""

import contextlib
import dataclasses
import decimal
import inspect
from collections.abc import Callable, Mapping
from typing import Any

from .._arguments import Arguments, get_field_alias, has_fixed_default
from .._call import Call, ModelCall
from .._errors import CallError
from .._hints import plan_rebuild
from .._json import to_json
from .._options import Options
from .._signatures import read_signature
from .bound_call import BoundCall


@dataclasses.dataclass(frozen=True)
class Parsed:
    """The arguments of a call, after the tool's schema has read them."""

    raw: Arguments
    """As the model has sent them."""
    values: Arguments
    """With their types and defaults, under the model's names. Rules read these, so "9000" is no way around 9000."""
    given: Any = None
    """What the framework needs to run the tool with them."""
    aliases: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The model's name of each parameter."""
    injected: frozenset[str] = frozenset()
    """The names in `raw` that the framework has filled in."""


class _Edited(dict[str, Any]):
    parsed: Parsed


def get_judged(arguments: Arguments, first: Parsed) -> Parsed:
    """Returns what the tool must get for the arguments that Mandate has permitted."""
    return arguments.parsed if isinstance(arguments, _Edited) else first


def to_host_call(
    name: str, first: Parsed, parse: Callable[[Arguments], Parsed], describe_run: Callable[[], Arguments], **more: Any
) -> Call:
    """`describe_run` returns the hints from which the adapter makes the run's context again, for `later`."""

    def to_hints() -> Arguments:
        run_hints = describe_run()
        filled = {each: value for each, value in first.raw.items() if each in first.injected}
        sent = {each: value for each, value in first.raw.items() if each not in first.injected}
        hints = plan_rebuild(_to_input(first), sent, lambda raw: _to_input(parse({**raw, **filled})), _to_model_json)
        return {**hints, **run_hints}

    def edit(_: Arguments, edits: Arguments) -> Arguments:
        # A request from the time of a decorator has the names of the function's parameters.
        edits = {each if each in first.values else first.aliases.get(each, each): edits[each] for each in edits}
        parsed = parse({**first.raw, **edits})
        for each, value in edits.items():
            found = parsed.values[each]
            # A schema that turns euros into cents would do that again with the approver's cents.
            if isinstance(found, (int, float, decimal.Decimal)) and value not in (to_json(found), str(found)):
                raise ValueError(f"the tool would get {found} for {each}")
        edited = _Edited(_to_input(parsed))
        for each, value in _to_input(first).items():
            if each not in edits and _to_model_json(edited.get(each)) != _to_model_json(value):
                raise ValueError(f"the tool would get another value for {each}")
        edited.parsed = parsed
        return edited

    return Call(
        name,
        _to_input(first),
        edit=edit,
        to_json=_to_model_json,
        is_from_model=True,
        to_hints=to_hints,
        **more,
    )


def _to_input(parsed: Parsed) -> Arguments:
    """A value that has no form in JSON, such as a secret or bytes, is judged as the model has sent it."""
    arguments: Arguments = {}
    for name, value in parsed.values.items():
        try:
            _to_model_json(value)
            arguments[name] = value
        except TypeError:
            arguments.update({name: parsed.raw[name]} if name in parsed.raw else {})
    return arguments


def read_fields(model: Any) -> Arguments:
    """Returns the fields of a model of Pydantic under the names that the language model uses.

    A default such as a new id or the time would make each repeat a new action, so it is left out.
    """
    fields = {
        get_field_alias(name, field): getattr(model, name)
        for name, field in type(model).model_fields.items()
        if name in model.model_fields_set or has_fixed_default(field)
    }
    return {**(model.model_extra or {}), **fields}


def _to_model_json(value: Any) -> Any:
    if hasattr(type(value), "model_fields"):
        is_root = getattr(value, "__pydantic_root_model__", False)
        return _to_model_json(value.root if is_root else read_fields(value))
    if isinstance(value, dict):
        return {to_json(name): _to_model_json(each) for name, each in value.items()}
    return [_to_model_json(each) for each in value] if isinstance(value, (list, tuple)) else to_json(value)


def find_former_call(
    function: Any, options: Options, args: tuple[Any, ...], kwargs: Arguments, injected: frozenset[str] = frozenset()
) -> ModelCall | None:
    """Returns the call as the decorator would have described it, with the same options."""
    if not inspect.isroutine(function):
        return None
    # Injected values can be secrets, so they are sent only if the application says which ones it has left out.
    ignore = injected if options.ignore is None else options.ignore
    missing = dict.fromkeys(injected & read_signature(function).parameters.keys())
    with contextlib.suppress(TypeError, CallError):
        return BoundCall(function, ignore, args, {**missing, **kwargs}).call
    return None
