"""The objects in which frameworks pass a run's context to a tool."""

import dataclasses
import json
from importlib import import_module
from typing import Any

from .._due import DueCall

# By package and class.
_RUN_CONTEXTS = {
    ("agents", "RunContextWrapper"),
    ("fastmcp", "Context"),
    ("google", "ReadonlyContext"),
    ("langgraph", "ToolRuntime"),
    ("llama_index", "Context"),
    ("mcp", "Context"),
    ("pydantic_ai", "RunContext"),
    ("strands", "ToolContext"),
    ("workflows", "Context"),
}
# The member that holds the application's own object, in the frameworks whose context `build_context` can make.
_OWN_MEMBERS = {"agents": "context", "langgraph": "context", "pydantic_ai": "deps"}


def find_framework(value: object) -> str | None:
    """Returns the package of a run's context, or None for any other value."""
    for kind in type(value).__mro__:
        package = kind.__module__.partition(".")[0]
        if (package, kind.__name__) in _RUN_CONTEXTS:
            return package
    return None


def is_run_context(value: object) -> bool:
    return find_framework(value) is not None


def read_call_id(context: object) -> str | None:
    strands_call = getattr(context, "tool_use", None)
    found = getattr(context, "tool_call_id", None) or getattr(context, "function_call_id", None)
    if isinstance(strands_call, dict):
        found = strands_call.get("toolUseId")
    return found if isinstance(found, str) else None


def to_runtime_hints(context: object) -> dict[str, Any]:
    """Records that the tool needs the application's object, because it would otherwise fail after its claim."""
    member = _OWN_MEMBERS.get(find_framework(context) or "")
    own = getattr(context, member) if member else context
    return {} if own is None else {"needsRuntime": True}


def build_graph_config(due: DueCall) -> dict[str, Any]:
    """The application can give a `RunnableConfig`, because LangGraph has no `ToolRuntime` before 1.0."""
    given = due.runtime
    is_config = isinstance(given, dict) and isinstance(given.get("configurable"), dict)
    config = given if is_config else {}
    return {**config, "configurable": {"thread_id": due.session, **config.get("configurable", {})}}


def build_context(framework: str | None, due: DueCall) -> Any:
    """Returns the context of a due call. The application has given the framework's object, or its own."""
    given = due.runtime
    is_wrapped = find_framework(given) == framework
    if framework == "agents":
        own = given.context if is_wrapped else given
        kind = import_module("agents.tool_context").ToolContext
        # Version 0.3.0 doesn't have this field.
        arguments = {"tool_arguments": json.dumps(due.input)} if "tool_arguments" in kind.__dataclass_fields__ else {}
        return kind(own, tool_name=due.tool, tool_call_id=due.call_id, **arguments)
    if framework == "pydantic_ai":
        pydantic_ai = import_module("pydantic_ai")
        context = given if is_wrapped else pydantic_ai.RunContext(deps=given, model=None, usage=pydantic_ai.RunUsage())
        return dataclasses.replace(context, tool_name=due.tool, tool_call_id=due.call_id)
    if framework == "langgraph" and is_wrapped:
        return dataclasses.replace(given, tool_call_id=due.call_id)
    if framework == "langgraph":
        empty = {"state": {}, "store": None, "stream_writer": lambda _: None}
        kind = import_module("langgraph.prebuilt").ToolRuntime
        return kind(context=given, config=build_graph_config(due), tool_call_id=due.call_id, **empty)
    return given
