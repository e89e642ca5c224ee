"""Describes the call of a plain function, and makes it again from what Mandate has stored."""

import dataclasses
import inspect
from collections.abc import Callable, Container, Iterable
from typing import Any

from .._arguments import Arguments, apply_edits
from .._call import Call
from .._due import DueCall
from .._errors import SetupError, invalid
from .._hints import is_plain_json, plan_rebuild
from .._signatures import read_signature
from .annotations import check_constraints, from_json, read_annotation, to_readable
from .run_context import build_context, find_framework, is_run_context, read_call_id, to_runtime_hints

_RECEIVERS = ("self", "cls")


class BoundCall:
    """Separates the model's arguments from those that a framework or the program fills in."""

    def __init__(
        self, function: Callable[..., Any], ignore: Iterable[str], args: tuple[Any, ...], kwargs: Arguments
    ) -> None:
        self.function = function
        self.ignore = tuple(ignore)
        self.bound = read_signature(function).bind(*args, **kwargs)
        self.bound.apply_defaults()
        # Where each of the model's arguments is kept: in the bound arguments, or in their **kwargs.
        self.places: dict[str, Arguments] = {}
        self.filled: Arguments = {}
        for name, value in self.bound.arguments.items():
            is_rest = self.bound.signature.parameters[name].kind is inspect.Parameter.VAR_KEYWORD
            for each in value if is_rest else [name]:
                self._sort(each, value if is_rest else self.bound.arguments)
        self.call = self._describe()

    def _sort(self, name: str, place: Arguments) -> None:
        value = place[name]
        if name in self.places:
            problem = f"{self.function.__name__} has two arguments named {name}, and rules would see only one."
            raise invalid(f"{problem} Rename the parameter.", SetupError)
        if name in self.ignore or self._is_call_id(name) or is_run_context(value) or _is_receiver(name, value):
            self.filled[name] = value
        else:
            self.places[name] = place

    def _is_call_id(self, name: str) -> bool:
        """As an argument, the id of a call would make each repeat a new action."""
        annotation = getattr(self.bound.signature.parameters.get(name), "annotation", None)
        return "InjectedToolCallId" in str(annotation) or (name == "tool_call_id" and name in self.ignore)

    def _describe(self) -> Call:
        name = self.function.__name__
        arguments = {each: place[each] for each, place in self.places.items()}
        ids = [value if self._is_call_id(each) else read_call_id(value) for each, value in self.filled.items()]
        call_id = next((each for each in ids if each and isinstance(each, str)), None)
        runtime = next(filter(is_run_context, self.filled.values()), None)
        return Call(
            name,
            arguments,
            call_id,
            runtime,
            edit=self._edit,
            is_from_model=runtime is not None or call_id is not None,
            to_hints=self._to_hints,
        )

    def _edit(self, arguments: Arguments, edits: Arguments) -> Arguments:
        edited = apply_edits(arguments, edits)
        for name in edits:
            check_constraints(self.function, name, arguments[name], edited[name])
        return edited

    def execute(self, arguments: Arguments) -> Any:
        for name, value in arguments.items():
            self.places[name][name] = value
        return self.function(*self.bound.args, **self.bound.kwargs)

    def _to_hints(self) -> dict[str, Any]:
        arguments = dict(self.call.input)
        # ADK doesn't enforce annotations, so a model's "8" reaches a float parameter as it is.
        unconverted = [name for name, value in arguments.items() if is_plain_json(value) and not self._fits(name)]
        try:
            hints = self._plan_rebuild(arguments, unconverted)
        except Exception as error:
            raise ValueError(f"{error}. Annotate each parameter with its type, or pass the framework's tool") from error
        if unconverted:
            hints["unconverted"] = unconverted
        sources = {name: self._find_source(name) for name in self.filled if not self._has_default(name)}
        from_runtime = [name for name, source in sources.items() if source not in ("callId", "receiver")]
        if len(from_runtime) > 1:
            raise ValueError(f"runtime can fill in only one of {' and '.join(from_runtime)}. Join them in one object")
        for name in from_runtime:
            hints.update(to_runtime_hints(self.filled[name]))
        return {**hints, "sources": sources} if sources else hints

    def _plan_rebuild(self, arguments: Arguments, unconverted: Container[str] = ()) -> dict[str, Any]:
        return plan_rebuild(arguments, to_readable(arguments), lambda sent: _convert(self.function, sent, unconverted))

    def _fits(self, name: str) -> bool:
        """Returns whether converting an argument to its annotated type gives the same value back."""
        try:
            self._plan_rebuild({name: self.call.input[name]})
        except Exception:
            return False
        return True

    def _has_default(self, name: str) -> bool:
        parameter = self.bound.signature.parameters.get(name)
        return parameter is not None and parameter.default is self.filled[name]

    def _find_source(self, name: str) -> str:
        """Returns where a due call gets the value of a parameter that the model does not fill in."""
        if self._is_call_id(name):
            return "callId"
        if _is_receiver(name, self.filled[name]):
            return "receiver"
        return find_framework(self.filled[name]) or "runtime"


def _is_receiver(name: str, value: object) -> bool:
    """Tells the object of a method from an argument with that name, as in `book(flight, cls="business")`."""
    return name in _RECEIVERS and type(value) not in (str, int, float, bool, list, dict)


def bind_due(function: Callable[..., Any], ignore: Iterable[str], due: DueCall) -> BoundCall:
    filled = {name: _fill(source, due) for name, source in due.hints.get("sources", {}).items()}
    unconverted = due.hints.get("unconverted", ())
    bound = due.parse(lambda sent: _bind_by_name(function, {**_convert(function, sent, unconverted), **filled}))
    # The application may pass an object of its own for the context of a framework that has no adapter.
    made = BoundCall(function, [*ignore, *filled], bound.args, bound.kwargs)
    runtime = made.call.runtime or due.runtime
    made.call = dataclasses.replace(made.call, runtime=runtime, due=due)
    return made


def _fill(source: str, due: DueCall) -> Any:
    if source == "callId":
        return due.call_id
    if source != "receiver":
        return build_context(source, due)
    if due.receiver is None:
        raise invalid(f"{due.tool} is a method. Pass it with its object, as in shop.{due.tool}.", SetupError)
    return due.receiver


def _convert(function: Callable[..., Any], sent: Arguments, unconverted: Container[str]) -> Arguments:
    parameters = read_signature(function).parameters
    rest = next((each for each in parameters.values() if each.kind is each.VAR_KEYWORD), None)
    converted: Arguments = {}
    for name, value in sent.items():
        parameter = parameters.get(name, rest)
        if parameter is None:
            raise TypeError(f"it has no parameter {name}")
        annotation = Any if name in unconverted else read_annotation(function, parameter.annotation)
        is_sequence = parameter.kind is parameter.VAR_POSITIONAL
        try:
            converted[name] = from_json(value, tuple[annotation, ...] if is_sequence else annotation)
        except Exception as error:
            raise TypeError(f"{name} does not fit its annotation: {error}") from error
    return converted


def _bind_by_name(function: Callable[..., Any], values: Arguments) -> inspect.BoundArguments:
    signature = read_signature(function)
    args: list[Any] = []
    kwargs = dict(values)
    for name, parameter in signature.parameters.items():
        if parameter.kind is parameter.VAR_POSITIONAL:
            args += kwargs.pop(name, ())
        elif parameter.kind <= parameter.POSITIONAL_OR_KEYWORD:
            if name not in kwargs and parameter.default is parameter.empty:
                raise TypeError(f"it now requires {name}")
            args.append(kwargs.pop(name, parameter.default))
    return signature.bind(*args, **kwargs)
