"""Finds out whether LangChain expects a pair from a decorated function, by reading the frames of its callers.

Below `@tool(response_format="content_and_artifact")`, a refusal must be a pair too. LangChain tells a function nothing
about its tool, so only the stack has the answer. A tool that is passed to `govern` needs none of this.
"""

import inspect
from collections.abc import Callable
from typing import Any

# Leaves room for a few other decorators between the tool and the function.
_MAX_FRAMES = 10


def needs_pair(function: Callable[..., Any]) -> bool:
    """Returns whether the caller is this function's tool of LangChain, and expects content and an artifact."""
    frame = inspect.currentframe()
    for _ in range(_MAX_FRAMES):
        frame = frame and frame.f_back
        if frame and frame.f_globals.get("__name__", "").startswith("langchain_core.tools"):
            owner = frame.f_locals.get("self")
            functions: list[Any] = [getattr(owner, each, None) for each in ("func", "coroutine")]
            is_own = inspect.unwrap(function) in map(inspect.unwrap, functions)
            return is_own and getattr(owner, "response_format", None) == "content_and_artifact"
    return False
