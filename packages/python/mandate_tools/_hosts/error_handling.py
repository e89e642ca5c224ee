"""Finds out whether the application handles the errors of a decorated function itself."""

from __future__ import annotations

import gc
import inspect
import sys
from collections.abc import Callable
from typing import Any


def has_own_handling(function: Callable[..., Any], error: BaseException | None) -> bool:
    """Returns whether the function's tool has a `failure_error_function`, or a `handle_tool_error` for this error.

    A framework runs a plain `def` in another thread, where nothing refers to the tool. So this searches all objects,
    which takes too long for anything but an error.
    """
    openai_tool = getattr(sys.modules.get("agents"), "FunctionTool", None)
    langchain = sys.modules.get("langchain_core.tools.base")
    langchain_tool = getattr(langchain, "BaseTool", None)
    if error is not None and not isinstance(error, getattr(langchain, "ToolException", ())):
        langchain_tool = None
    if openai_tool is None and langchain_tool is None:
        return False
    for each in gc.get_objects():
        # Unlike isinstance, this runs no code of a proxy.
        kinds = type(each).__mro__
        if openai_tool in kinds and not getattr(each, "_use_default_failure_error_function", True):
            owned = [getattr(each, "__wrapped__", None)]
        elif langchain_tool in kinds and getattr(each, "handle_tool_error", False):
            owned = [getattr(each, "func", None), getattr(each, "coroutine", None)]
        else:
            continue
        if any(callable(found) and inspect.unwrap(found) is inspect.unwrap(function) for found in owned):
            return True
    return False
