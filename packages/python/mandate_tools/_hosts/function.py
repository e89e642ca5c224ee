"""Governs a plain function or coroutine function."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Iterable
from typing import Any

from .._activity import to_activity_error
from .._arguments import Arguments
from .._call import Call, CallResult
from .._errors import CallError
from .._execute import run_once, run_once_async
from .._options import Options
from .._watch import watch_call, watch_call_async
from .artifact_pair import needs_pair
from .own_handling import has_own_handling
from .results import add_note, explain_refusal, find_own_error, find_returned_error


def adapt_function(function: Callable[..., Any], options: Options) -> Callable[..., Any]:
    is_async = inspect.iscoroutinefunction(function)
    for option, given in [("look_up", options.look_up), ("context", options.context)]:
        if inspect.iscoroutinefunction(given) and not is_async and not options.watch:
            raise TypeError(f"govern: {option} can be async only if the tool is.")

    def bind(args: tuple[Any, ...], kwargs: Arguments) -> BoundCall:
        return BoundCall(function, options.ignore or (), args, kwargs)

    def refuse(error: CallError) -> Any:
        if options.raises:
            raise to_activity_error(error)
        raised = find_own_error(error)
        quotes_error = error.is_tool_error and not has_own_handling(function, raised)
        if raised and not quotes_error:
            raise raised from raised.__cause__
        message = error.message if quotes_error else explain_refusal(error)
        return (message, None) if needs_pair(function) else message

    def answer(finished: CallResult) -> Any:
        result = finished.result
        note = None if options.raises else finished.note
        if isinstance(result, (list, tuple)) and len(result) == 2 and needs_pair(function):
            return add_note(result[0], note), result[1]
        return add_note(result, note)

    @functools.wraps(function)
    def governed(*args: Any, **kwargs: Any) -> Any:
        if options.watch:
            return watch_call(options, lambda: bind(args, kwargs).call, lambda: function(*args, **kwargs))
        bound = bind(args, kwargs)
        try:
            return answer(run_once(options, bound.call, bound.execute))
        except CallError as error:
            return refuse(error)

    @functools.wraps(function)
    async def governed_async(*args: Any, **kwargs: Any) -> Any:
        if options.watch:
            return await watch_call_async(options, lambda: bind(args, kwargs).call, lambda: function(*args, **kwargs))
        bound = bind(args, kwargs)
        try:
            return answer(await run_once_async(options, bound.call, bound.execute))
        except CallError as error:
            return refuse(error)

    adapted: Any = governed_async if is_async else governed
    adapted._is_governed = True
    return adapted


class BoundCall:
    """Separates the model's arguments from those that a framework fills in."""

    def __init__(
        self, function: Callable[..., Any], ignore: Iterable[str], args: tuple[Any, ...], kwargs: Arguments
    ) -> None:
        self.function = function
        self.bound = inspect.signature(function).bind(*args, **kwargs)
        self.bound.apply_defaults()
        hidden, call_id, runtime = {"self", "cls", *ignore}, None, None
        # Where each argument is kept: in the bound arguments, or in their **kwargs.
        self.places: dict[str, Any] = {}
        for name, value in self.bound.arguments.items():
            parameter = self.bound.signature.parameters[name]
            # As an argument, the id of a call would make each repeat a new action.
            is_id = "InjectedToolCallId" in str(parameter.annotation) or (name == "tool_call_id" and name in hidden)
            if parameter.kind is parameter.VAR_KEYWORD:
                self.places.update({each: value for each in value if each not in hidden})
            elif is_id or name in hidden or is_run_context(value):
                found = value if is_id else getattr(value, "tool_call_id", None)
                call_id = call_id or (found if isinstance(found, str) else None)
                runtime = value if is_run_context(value) else runtime
            else:
                self.places[name] = self.bound.arguments
        arguments = {name: place[name] for name, place in self.places.items()}
        is_from_model = runtime is not None or call_id is not None
        self.call = Call(
            function.__name__, arguments, call_id, runtime, find_error=find_returned_error, is_from_model=is_from_model
        )

    def execute(self, arguments: Arguments) -> Any:
        for name, value in arguments.items():
            self.places[name][name] = value
        return self.function(*self.bound.args, **self.bound.kwargs)


# The classes in which frameworks pass the run's context, with their packages.
_RUN_CONTEXTS = {
    ("agents", "RunContextWrapper"),
    ("fastmcp", "Context"),
    ("langgraph", "ToolRuntime"),
    ("llama_index", "Context"),
    ("mcp", "Context"),
    ("pydantic_ai", "RunContext"),
    ("workflows", "Context"),
}


def is_run_context(value: object) -> bool:
    return any((kind.__module__.partition(".")[0], kind.__name__) in _RUN_CONTEXTS for kind in type(value).__mro__)
