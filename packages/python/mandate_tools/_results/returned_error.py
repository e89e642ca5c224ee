"""Turns a result that doesn't count as done into an error, which is then recorded like a raised one."""

import contextlib
import dataclasses
import enum
import json
import re
from typing import Any

from .._call import Call
from .._errors import to_text
from .._pending import Streamed
from .._stored import is_output
from .guessed_error import is_mcp_error, is_returned_error, list_failed_answers

# A model reads the message when it repeats the call, and the application may hide the other fields from it.
_REPORTING_FIELD = re.compile(
    r"\A(?:ok|success|result|outcome|output|text|code|msg|details?)\Z|error|message|status|reason", re.IGNORECASE
)
# Reaches the fields of an MCP result's parts.
_DATA_DEPTH = 3


class ReturnedError(Exception):
    """What `nothing_happened` gets for a result that reports a failure."""

    def __init__(self, message: str, result: Any, *, is_guessed: bool = False) -> None:
        super().__init__(message)
        self.result = result
        self.is_guessed = is_guessed
        """Whether the result only looks like an error, and may be a success after all."""


def find_error(call: Call, arguments: Any, result: Any) -> Exception | None:
    """Returns the error in a tool's result. The `arguments` are those that the tool got, as JSON."""
    result = result.last if isinstance(result, Streamed) else result
    if isinstance(result, Exception):
        return result
    # A property may raise, and the outcome must be reported anyway.
    with contextlib.suppress(Exception):
        return _find_marked_error(result) or _guess_error(call, arguments, result)
    return None


def has_error_member(result: Any) -> bool:
    """Returns whether a result is `{"error": …}`, by which frameworks recognize a failure."""
    answer = _to_data(_unwrap_output(result))
    return is_returned_error(answer) and not is_mcp_error(answer)


def _find_marked_error(result: Any) -> ReturnedError | None:
    for message in _list_tool_messages(result):
        if message.status == "error":
            return ReturnedError(to_text(message.content), result)
    answer = _to_data(_unwrap_output(result))
    if not is_returned_error(answer):
        return None
    if not is_mcp_error(answer):
        error = answer["error"]
        return ReturnedError(to_text(error.get("message", error) if isinstance(error, dict) else error), result)
    parts = answer["content"] if isinstance(answer["content"], list) else [answer["content"]]
    texts = [to_text(each.get("text", each) if isinstance(each, dict) else each) for each in parts]
    return ReturnedError("\n".join(texts) or "the tool returned an error", result)


def _guess_error(call: Call, arguments: Any, result: Any) -> ReturnedError | None:
    # What a read has found often describes something else that has failed.
    if call.is_read:
        return None
    answers = list_failed_answers(_to_data(_unwrap_output(result)), call.tool, arguments)
    return ReturnedError(describe_answer(answers[0]), result, is_guessed=True) if answers else None


def describe_answer(answer: Any) -> str:
    """Returns the fields in which an answer says how the call went, with the same text as in TypeScript."""
    data = _to_data(answer)
    if isinstance(data, str):
        return to_text(data)
    if isinstance(data, dict):
        data = {name: value for name, value in data.items() if _REPORTING_FIELD.search(name)}
    return to_text(json.dumps(data, ensure_ascii=False, separators=(",", ":"), default=to_text, skipkeys=True))


def _unwrap_output(result: Any) -> Any:
    """Returns what a tool has answered, without its artifact or the state that it updates."""
    if messages := _list_tool_messages(result):
        return messages[-1].content
    if type(result) is tuple and len(result) == 2:
        return result[0]
    if is_output(result) and type(result).__name__ == "Command":
        return None
    # Pydantic AI's ToolReturn wraps the value that the model reads.
    return getattr(result, "return_value", result) if is_output(result) else result


def _list_tool_messages(result: Any) -> list[Any]:
    """A message of LangChain can also be in a command, or the content of a pair."""
    update = getattr(result, "update", None) if is_output(result) else None
    messages = update.get("messages") if isinstance(update, dict) else result
    candidates = messages if isinstance(messages, (list, tuple)) else [messages]
    return [each for each in candidates if is_output(each) and type(each).__name__ == "ToolMessage"]


def _to_data(value: Any, depth: int = _DATA_DEPTH) -> Any:
    """Turns models and enums into plain values. Unlike `to_json`, it accepts anything."""
    if isinstance(value, enum.Enum):
        return value.value
    if depth == 0 or isinstance(value, type):
        return value
    if isinstance(value, dict):
        return {str(name): _to_data(each, depth - 1) for name, each in value.items()}
    if isinstance(value, tuple) and hasattr(value, "_fields"):
        return _to_data(dict(zip(getattr(value, "_fields"), value, strict=True)), depth)
    if isinstance(value, (list, tuple)):
        return [_to_data(each, depth - 1) for each in value]
    if dataclasses.is_dataclass(value):
        return _to_data({each.name: getattr(value, each.name, None) for each in dataclasses.fields(value)}, depth)
    return _to_data(getattr(value, "__dict__", {}), depth) if hasattr(value, "model_dump") else value
