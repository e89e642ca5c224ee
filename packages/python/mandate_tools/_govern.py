"""Finds the adapter for what an application passes to `govern`."""

import inspect
import sys
from collections.abc import Callable
from importlib import import_module
from typing import Any, Unpack, overload

from ._hosts.claude import adapt_claude
from ._hosts.function import adapt_function
from ._hosts.langchain import adapt_langchain
from ._hosts.openai_agents import adapt_openai
from ._hosts.pydantic_ai import adapt_pydantic_tool, adapt_pydantic_toolset
from ._options import GovernOptions, Options, read_options
from ._signatures import read_signature
from ._warnings import warn_once

# By the package and the name of a tool's class, so that no framework is loaded to look at a tool of another.
_ADAPTERS: dict[tuple[str, str], Callable[[Any, Options], Any]] = {
    ("agents", "FunctionTool"): adapt_openai,
    ("claude_agent_sdk", "SdkMcpTool"): adapt_claude,
    ("langchain_core", "BaseTool"): adapt_langchain,
    ("pydantic_ai", "AbstractToolset"): adapt_pydantic_toolset,
    ("pydantic_ai", "Tool"): adapt_pydantic_tool,
}


@overload
def govern[Tools](tools: Tools, /, **options: Unpack[GovernOptions]) -> Tools: ...
@overload
def govern[Tools](**options: Unpack[GovernOptions]) -> Callable[[Tools], Tools]: ...
def govern(tools: Any = ..., /, **options: Unpack[GovernOptions]) -> Any:
    """Returns governed copies of a framework's tool, of a list of them, or of a plain function.

    Without tools, it returns a decorator. `GovernOptions` explains the options.
    """
    settings = read_options(options)

    def adapt(tool: Any, is_listed: bool = False) -> Any:
        try:
            found = _to_framework_tool(tool) if is_listed and _is_function(tool) else tool
            if _is_function(found) and "session" not in options:
                raise TypeError("govern: a function needs the session option, the ID of the conversation or job.")
            return _adapt_tool(found, settings)
        except TypeError as error:
            if not settings.watch:
                raise
            warn_once(f"a tool is not watched: {error}")
            return tool

    if tools is ...:
        return adapt
    if not isinstance(tools, (list, tuple)):
        return adapt(tools)
    if settings.name is not None:
        raise TypeError("govern: the name option only applies to a single tool.")
    return [adapt(each, is_listed=True) for each in tools]


def _adapt_tool(tool: Any, options: Options) -> Any:
    for kind in type(tool).__mro__:
        if adapter := _ADAPTERS.get((kind.__module__.partition(".")[0], kind.__name__)):
            return adapter(tool, options)
    if not _is_function(tool):
        problem = f"a {type(tool).__name__} is neither a function nor a tool of a supported framework"
        raise TypeError(f"govern: {problem}. Decorate its function, below the framework's decorator.")
    if inspect.isgeneratorfunction(tool) or inspect.isasyncgenfunction(tool):
        raise TypeError("govern needs a function that returns its result, and this is a generator.")
    return adapt_function(tool, options)


def _is_function(tool: Any) -> bool:
    """A tool of Strands passes for a routine, but its agent would drop the plain function that governs it."""
    is_tool_object = any("Tool" in kind.__name__ for kind in type(tool).__mro__)
    return inspect.isroutine(tool) and not is_tool_object


def _to_framework_tool(function: Any) -> Any:
    """Pydantic AI and LangChain take a plain function in a list of tools. As their tool, it sees the run."""
    annotations = [str(each.annotation) for each in read_signature(function).parameters.values()]
    has_pydantic, has_langchain = "pydantic_ai" in sys.modules, "langchain_core" in sys.modules
    if has_pydantic and has_langchain:
        has_pydantic = any("RunContext" in each for each in annotations)
        has_langchain = any("ToolRuntime" in each for each in annotations)
        if has_pydantic == has_langchain:
            advice = f"Write Tool({function.__name__}) for Pydantic AI, or tool({function.__name__}) for LangChain."
            raise TypeError(f"govern: the program uses two frameworks that take a function. {advice}")
    if has_pydantic:
        return import_module("pydantic_ai").Tool(function)
    return import_module("langchain_core.tools").tool(function) if has_langchain else function
