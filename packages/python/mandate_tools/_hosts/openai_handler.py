"""Reaches inside the error handler that OpenAI's `function_tool` puts around a function.

The handler is a tool's `on_invoke_tool`. It's an object in recent versions, and a closure in older ones, such as 0.9.
"""

import contextlib
import copy
import functools
import inspect
from collections.abc import Mapping
from types import CellType, FunctionType
from typing import Any

_INVOKE_VARIABLE = "_on_invoke_tool_impl"


def has_handler(tool: Any) -> bool:
    handler = tool.on_invoke_tool
    # An application's wrapper is no handler, although `functools.wraps` gives it the attributes of one.
    if inspect.isfunction(handler):
        return _INVOKE_VARIABLE in handler.__code__.co_freevars
    return type(handler).__module__.startswith("agents.") and hasattr(handler, "_invoke_tool_impl")


def find_inner_invoke(tool: object) -> Any:
    """Returns the function that the handler calls, or None if the tool has no handler that we know."""
    handler = getattr(tool, "on_invoke_tool", None)
    return getattr(handler, "_invoke_tool_impl", None) or _read_closure(handler).get(_INVOKE_VARIABLE)


def replace_inner_invoke(handler: Any, invoke: Any) -> Any:
    """Returns a copy of the handler that calls `invoke`."""
    if inspect.isfunction(handler):
        return replace_variable(handler, _INVOKE_VARIABLE, invoke)
    copied = copy.copy(handler)
    copied._invoke_tool_impl = invoke
    return copied


def find_openai_function(tool: object) -> Any:
    """Returns the application's function. Older versions, such as 0.10, keep it only in a closure."""
    invoke = inspect.unwrap(find_inner_invoke(tool))
    return getattr(tool, "__wrapped__", None) or _read_closure(invoke).get("the_func")


def replace_variable(function: Any, name: str, value: object) -> Any:
    """Returns a copy of a closure in which one variable has another value."""
    cells = list(function.__closure__)
    cells[function.__code__.co_freevars.index(name)] = CellType(value)
    copied = FunctionType(function.__code__, function.__globals__, argdefs=function.__defaults__, closure=tuple(cells))
    return functools.update_wrapper(copied, function)


def _read_closure(function: Any) -> Mapping[str, Any]:
    with contextlib.suppress(TypeError, ValueError):
        return inspect.getclosurevars(function).nonlocals
    return {}
