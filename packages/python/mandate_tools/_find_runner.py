"""Finds the governed tool of a due call among those that an application passes to `run_approved`."""

import dataclasses
import functools
from collections.abc import Mapping
from typing import Any

from ._due import RUNNER, Runner
from ._errors import SetupError, invalid
from ._hosts.openai_handler import find_inner_invoke, find_openai_function

# Where the adapters put their functions, and then where frameworks keep a function that the decorator may govern.
_PLACES = (
    "on_invoke_tool",
    "_run",
    "function_schema.call",
    "call_tool",
    "handler",
    "func",
    "coroutine",
    "function",
    "fn",
    "__wrapped__",
)


@dataclasses.dataclass(frozen=True)
class Match:
    name: str | None
    runner: Runner | None
    tool: object
    """What the application has passed."""
    receiver: object = None
    """The object whose method is governed."""


def is_tool_factory(tools: Any, name: str) -> bool:
    """Tells a function of the session from a tool. An ungoverned tool must not be called with the session."""
    match = _inspect_tool(tools)
    return callable(tools) and match.runner is None and match.name != name


def find_matches(tools: Any, name: str) -> list[Match]:
    """Returns the governed tool with this name, or else the governed toolsets that may have it."""
    matches = [_inspect_tool(each) for each in _list_tools(tools)]
    named = [each for each in matches if each.name == name]
    governed = [each for each in named if each.runner and not each.runner.options.watch]
    if len({id(each.runner.origin) for each in governed if each.runner}) > 1:
        raise invalid(f"several tools are named {name}. Pass only the one of this session.", SetupError)
    if governed:
        return governed[:1]
    if named:
        state = "only watched" if any(each.runner for each in named) else "not governed"
        raise invalid(f"{name} is {state}. Pass what govern has returned, without watch.", SetupError)
    return [each for each in matches if each.runner and each.runner.is_toolset and not each.runner.options.watch]


class MissingToolError(SetupError):
    """The application has not passed the tool of a due call."""


def explain_missing(tools: Any, name: str) -> Exception:
    names = sorted({_inspect_tool(each).name or type(each).__name__ for each in _list_tools(tools)})
    advice = "If it was renamed, also pass it under its former name."
    return invalid(f"run_approved has no tool {name}. It has: {', '.join(names) or 'none'}. {advice}", MissingToolError)


def _list_tools(tools: Any) -> list[Any]:
    if isinstance(tools, Mapping):
        tools = list(tools.values())
    if isinstance(tools, (list, tuple)):
        return [tool for each in tools for tool in _list_tools(each)]
    return [] if tools is None else [tools]


def _inspect_tool(tool: Any) -> Match:
    own_name = getattr(tool, "name", None) or getattr(tool, "__name__", None)
    members = [_read_path(tool, each) for each in _PLACES]
    for function in [tool, find_inner_invoke(tool), *members, find_openai_function(tool)]:
        runner = getattr(function, RUNNER, None)
        if isinstance(runner, Runner):
            name = None if runner.is_toolset else runner.options.name or runner.name or own_name
            return Match(name, runner, tool, getattr(function, "__self__", None))
    return Match(own_name, None, tool)


def _read_path(owner: object, path: str) -> Any:
    return functools.reduce(lambda found, name: getattr(found, name, None), path.split("."), owner)
