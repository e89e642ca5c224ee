"""Returns the text that a model would have read if its own call had returned a tool's result."""

import gc
import inspect
import json
import re
import sys
from collections.abc import Callable, Iterable
from importlib import import_module
from typing import Any, get_origin

from .._json import to_json
from .._stored import is_output
from .openai_handler import find_openai_function
from .results import is_part
from .typed_result import read_return_type, restore_result

_BINARY = "[binary data]"
_DATA_URL = re.compile(r"data:[^,]{0,200};base64,")


def to_result_text(tool: Any, result: Any) -> str:
    """Leaves out artifacts, metadata and files. `result` may have passed through JSON. Raises if it has no text form.

    The type of the tool decides, and not its adapter, because a framework's tool can hold a decorated function.
    """
    for kind in type(tool).__mro__:
        if convert := _CONVERTERS.get(kind.__module__.partition(".")[0]):
            return convert(tool, result)
    return _read_function_result(tool, result)


def _read_langchain_result(tool: Any, result: Any) -> str:
    if tool.response_format == "content_and_artifact":
        result, _artifact = result
    function = getattr(tool, "func", None) or getattr(tool, "coroutine", None) or tool._run
    return _read_content(_restore_type(function, result), import_module("langchain_core.tools.base")._stringify)


def _read_openai_result(tool: Any, result: Any) -> str:
    if _has_output_guardrails(tool):
        return ""

    def serialize(value: Any) -> Any:
        if not hasattr(import_module("agents"), "ToolOutputText"):
            # Version 0.3 has no structured outputs.
            return str(value)
        call = import_module("openai.types.responses").ResponseFunctionToolCall(
            type="function_call", call_id="", name=tool.name, arguments="{}"
        )
        schema = {}
        if hasattr(tool, "output_json_schema"):
            schema = {"output_json_schema": tool.output_json_schema, "output_type_adapter": tool._output_type_adapter}
        output = import_module("agents").ItemHelpers.tool_call_output_item(call, value, **schema)["output"]
        return output if isinstance(output, str) else _join_texts(each.get("text") for each in output)

    return _read_content(_restore_type(find_openai_function(tool), result), serialize)


def _read_pydantic_result(tool: Any, result: Any) -> str:
    def serialize(value: Any) -> str:
        return import_module("pydantic_ai.messages").ToolReturnPart("", value, tool_call_id="").model_response_str()

    return _read_content(_restore_type(getattr(tool, "function", None), result), serialize)


def _read_claude_result(_tool: Any, result: Any) -> str:
    return _join_texts(map(_read_part, result["content"]))


def _read_function_result(function: Any, result: Any) -> str:
    is_pair = isinstance(result, (list, tuple)) and len(result) == 2
    if is_pair and not _returns_list(function):
        # A tool of LangChain around this function may treat the second item as an artifact.
        return ""
    if any(map(_has_output_guardrails, _find_openai_tools(function))):
        return ""

    def serialize(value: Any) -> str:
        # An object, such as a result of MCP, only shows its parts as JSON.
        return _read_content(to_json(value), lambda plain: json.dumps(plain, ensure_ascii=False))

    return _read_content(result, serialize)


_CONVERTERS: dict[str, Callable[[Any, Any], str]] = {
    "agents": _read_openai_result,
    "claude_agent_sdk": _read_claude_result,
    "langchain_core": _read_langchain_result,
    "pydantic_ai": _read_pydantic_result,
}


def _has_output_guardrails(tool: Any) -> bool:
    """They may hide a result from the model, and they expect the agent and the context of a run."""
    return bool(getattr(tool, "tool_output_guardrails", None))


def _find_openai_tools(function: Any) -> list[Any]:
    """Searches the heap, because nothing leads from a decorated function to the tools that hold it."""
    kind = getattr(sys.modules.get("agents"), "FunctionTool", None)
    if kind is None:
        return []
    # Unlike isinstance, this runs no code of a proxy.
    tools = [each for each in gc.get_objects() if kind in type(each).__mro__]
    return [each for each in tools if inspect.unwrap(find_openai_function(each)) is inspect.unwrap(function)]


def _restore_type(function: Any, result: Any) -> Any:
    """A class can hide a field from its text that its stored form has."""
    return restore_result(function, result) if function and isinstance(result, (dict, list)) else result


def _returns_list(function: Any) -> bool:
    annotation = read_return_type(function) if callable(function) else None
    return (get_origin(annotation) or annotation) is list


def _read_content(result: Any, serialize: Callable[[Any], str]) -> str:
    """Reads the results that frameworks treat as more than data, and passes any other to `serialize`."""
    if result is None:
        return ""
    if is_output(result):
        return _read_output(result, serialize)
    if isinstance(result, dict) and isinstance(result.get("content"), list) and all(map(is_part, result["content"])):
        return _join_texts(map(_read_part, result["content"]))
    if isinstance(result, (list, tuple)) and any(is_part(each) or is_output(each) for each in result):
        return _join_texts(_read_part(each) if is_part(each) else _read_content(each, serialize) for each in result)
    shown = _omit_binary(result)
    return shown if isinstance(shown, str) else serialize(shown)


def _read_output(output: Any, serialize: Callable[[Any], str]) -> str:
    kind = type(output).__name__
    if kind == "ToolMessage":
        return _read_content(output.content, serialize)
    if kind == "ToolReturn":
        extra = output.content if isinstance(output.content, (list, tuple)) else [output.content]
        return _join_texts([_read_content(output.return_value, serialize), *extra])
    if kind == "Command" and isinstance(output.update, dict):
        # The rest of the update is the graph's state.
        messages = output.update.get("messages", [])
        answers = [each for each in messages if type(each).__name__ == "ToolMessage"]
        return _join_texts(_read_output(each, serialize) for each in answers)
    return output.text if kind == "ToolOutputText" else ""


def _read_part(part: Any) -> object:
    if not isinstance(part, dict):
        return getattr(part, "text", None)
    if part.get("type") == "resource":
        return part.get("resource", {}).get("text")
    return part.get("uri") if part.get("type") == "resource_link" else part.get("text")


def _join_texts(values: Iterable[object]) -> str:
    return "\n".join(each for each in values if isinstance(each, str) and each)


def _omit_binary(value: Any) -> Any:
    if isinstance(value, (bytes, bytearray)) or (isinstance(value, str) and _DATA_URL.match(value)):
        return _BINARY
    if type(value) in (list, tuple):
        return type(value)(map(_omit_binary, value))
    if not isinstance(value, dict):
        return value
    if "$class" in value:
        # The members that it hides from the model look like any other.
        raise TypeError(f"this process has not imported the framework of the stored {value['$class']}")
    is_media = is_part(value) and any(name in value for name in ("data", "base64"))
    return _BINARY if is_media else {name: _omit_binary(each) for name, each in value.items()}
