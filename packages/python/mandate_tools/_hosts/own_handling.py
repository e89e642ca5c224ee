"""Finds out whether the application handles the errors of a decorated function itself, by searching the heap.

Version 0.3.0 promised that a decorated function returns its error as a text, unless its tool has a handler, which may
hide the error from the model. The decorator runs before that tool exists, and a framework runs a plain `def` in
another thread, so nothing leads from the function to the tool. A tool that is passed to `govern` needs none of this.
"""

from __future__ import annotations

import gc
import inspect
import sys
from collections.abc import Callable
from typing import Any

from .openai_handler import find_openai_function, has_failure_function


def has_own_handling(function: Callable[..., Any], error: BaseException | None) -> bool:
    """Returns whether the function's tool has a `failure_error_function`, or a `handle_tool_error` for this error.

    The search takes too long for anything but an error.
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
        if openai_tool in kinds and has_failure_function(each):
            owned = [find_openai_function(each)]
        elif langchain_tool in kinds and getattr(each, "handle_tool_error", False):
            owned = [getattr(each, "func", None), getattr(each, "coroutine", None)]
        else:
            continue
        if any(callable(found) and inspect.unwrap(found) is inspect.unwrap(function) for found in owned):
            return True
    return False
