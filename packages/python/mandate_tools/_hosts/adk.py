"""Supports decorated functions in Google's ADK, whose callbacks read a result as a dictionary."""

import functools
import inspect
import sys
from collections.abc import Callable, Iterable
from typing import Any

from .run_context import find_framework

# Leaves room for a few other decorators between ADK and the function.
_MAX_ADK_FRAMES = 12


def add_adk_note(result: dict[Any, Any], note: str) -> dict[Any, Any]:
    """Replaces none of the result's members. Tools of ADK often have their own `result`."""
    return {"call_note" if "note" in result else "note": note, "result": result, **result}


def is_adk_call(function: Callable[..., Any], arguments: Iterable[object]) -> bool:
    """A tool without a `ToolContext` gets nothing from ADK, so only the frames of its callers have the answer."""
    if any(find_framework(each) == "google" for each in arguments):
        return True
    if "google.adk" not in sys.modules:
        return False
    frame = inspect.currentframe()
    for _ in range(_MAX_ADK_FRAMES):
        frame = frame and frame.f_back
        if frame and frame.f_globals.get("__name__", "").startswith("google.adk."):
            # ADK may have called another tool, whose own code calls this function.
            return any(_is_wrapper(each, function) for each in frame.f_locals.values())
    return False


def to_adk_chat_session(session: str, context: Any) -> str:
    """Replaces the ID of a sub-agent's session with the chat's, because `AgentTool` makes a new one for each job."""
    while (caller := _find_adk_caller(context)) is not None:
        session = session.replace(context.session.id, caller.session.id)
        context = caller
    return session


def _find_adk_caller(context: Any) -> Any:
    """Returns the context of the agent that has delegated this run. Only the service for artifacts keeps it."""
    if find_framework(context) != "google":
        return None
    service = getattr(getattr(context, "_invocation_context", None), "artifact_service", None)
    return getattr(service, "tool_context", None)


def _is_wrapper(value: Any, function: Callable[..., Any]) -> bool:
    if isinstance(value, functools.partial):
        return _is_wrapper(value.func, function)
    if inspect.isfunction(value) or inspect.ismethod(value):
        return inspect.unwrap(value) is inspect.unwrap(function)
    return False
