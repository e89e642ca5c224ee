"""Governs a plain function or coroutine function."""

import dataclasses
import functools
import inspect
from collections.abc import Callable
from typing import Any

from .._activity import to_activity_error
from .._arguments import Arguments
from .._call import Call, CallResult
from .._due import RUNNER, DueCall, Runner
from .._errors import CallError, to_text
from .._execute import run_once, run_once_async
from .._options import Options
from .._warnings import warn
from .._watch import watch_call, watch_call_async
from .adk import add_adk_note, is_adk_call
from .artifact_pair import needs_pair
from .bound_call import BoundCall, bind_due
from .results import add_note, explain_refusal, find_own_error
from .typed_result import breaks_schema, restore_result

_HOW_TO_HANDLE = "To handle it yourself, pass the framework's tool to govern, or set raises=True."


def adapt_function(function: Callable[..., Any], options: Options) -> Callable[..., Any]:
    is_async = inspect.iscoroutinefunction(function)
    for option, given in [("look_up", options.look_up), ("context", options.context)]:
        if inspect.iscoroutinefunction(given) and not is_async and not options.watch:
            raise TypeError(f"govern: {option} can be async only if the tool is.")

    def bind(args: tuple[Any, ...], kwargs: Arguments) -> BoundCall:
        return BoundCall(function, options.ignore or (), args, kwargs)

    def describe(bound: BoundCall) -> Call:
        restore = functools.partial(restore_result, function)
        return dataclasses.replace(bound.call, restore=restore, hides_errors=not options.raises)

    def refuse(error: CallError, arguments: list[Any]) -> Any:
        if options.raises:
            raise to_activity_error(error)
        if raised := find_own_error(error):
            warn(f"{function.__name__} raised {type(raised).__name__}: {to_text(raised)}. {_HOW_TO_HANDLE}")
        message = explain_refusal(error)
        if is_adk_call(function, arguments):
            return {"status": error.status, "message": message}
        return (message, None) if needs_pair(function) else message

    def answer(finished: CallResult, bound: BoundCall) -> Any:
        result = finished.result
        note = None if options.raises else finished.note
        if isinstance(result, (list, tuple)) and len(result) == 2 and needs_pair(function):
            return add_note(result[0], note), result[1]
        if note and isinstance(result, dict) and is_adk_call(function, [bound.call.runtime]):
            return add_adk_note(result, note)
        noted = add_note(result, note)
        return result if note and breaks_schema(function, bound.call.runtime, noted) else noted

    @functools.wraps(function)
    def governed(*args: Any, **kwargs: Any) -> Any:
        if options.watch:
            return watch_call(options, lambda: bind(args, kwargs).call, lambda: function(*args, **kwargs))
        try:
            bound = bind(args, kwargs)
            return answer(run_once(options, describe(bound), bound.execute), bound)
        except CallError as error:
            return refuse(error, [*args, *kwargs.values()])

    @functools.wraps(function)
    async def governed_async(*args: Any, **kwargs: Any) -> Any:
        if options.watch:
            return await watch_call_async(options, lambda: bind(args, kwargs).call, lambda: function(*args, **kwargs))
        try:
            bound = bind(args, kwargs)
            return answer(await run_once_async(options, describe(bound), bound.execute), bound)
        except CallError as error:
            return refuse(error, [*args, *kwargs.values()])

    def run_due(due: DueCall, due_options: Options) -> Any:
        bound = bind_due(function, options.ignore or (), due)
        return (run_once_async if is_async else run_once)(due_options, bound.call, bound.execute)

    adapted: Any = governed_async if is_async else governed
    adapted._is_governed = True
    run, run_async = (None, run_due) if is_async else (run_due, None)
    setattr(adapted, RUNNER, Runner(function, options, run, run_async, name=function.__name__))
    return adapted
