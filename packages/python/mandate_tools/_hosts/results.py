"""Gives notes, refusals and errors a shape that frameworks accept."""

import contextlib
import dataclasses
from typing import Any

from .._errors import CallError, NothingHappened, SetupError, to_reason, to_text
from .._stored import is_output
from .._texts import EARLIER_FAILURE, NOT_SET_UP, describe_earlier_unknown
from .._warnings import warn_once


def add_note(result: Any, note: str | None) -> Any:
    """Puts a note before content such as an image, which a wrapping object would turn into JSON for the model."""
    if not note or _find_error_member(result):
        return result
    if isinstance(result, str):
        return f"{note}\n\n{result}"
    if isinstance(result, dict) and _are_parts(result.get("content")):
        return {**result, "content": [to_text_part(note), *result["content"]]}
    parts = list(result) if isinstance(result, (list, tuple)) else [result]
    if _are_parts(parts) and not isinstance(result, dict):
        return [to_text_part(note), *parts]
    # With its own members, a part would still be read as a part, and the note would be dropped.
    if isinstance(result, dict) and not is_part(result):
        # The application's callbacks read the result's members, and the model reads the note first.
        members = {name: each for name, each in result.items() if name not in ("note", "result")}
        return {"note": note, **members, "result": result}
    # The commands and messages of LangGraph must stay what they are.
    return result if any(map(is_output, parts)) else {"note": note, "result": result}


def _are_parts(value: Any) -> bool:
    return isinstance(value, list) and len(value) > 0 and all(map(is_part, value))


def is_part(value: Any) -> bool:
    if isinstance(value, dict):
        return value.get("type") in ("text", "image", "image_url", "audio", "file", "resource", "resource_link")
    return is_output(value) and type(value).__name__.startswith("ToolOutput")


def to_text_part(text: str) -> dict[str, str]:
    return {"type": "text", "text": text}


def find_returned_error(result: Any) -> Exception | None:
    """Finds the error in `{"error": …}`, in a result of MCP's shape, or in a message of LangChain."""
    if error := _find_error_member(result):
        return Exception(to_text(error.get("message", error) if isinstance(error, dict) else error))
    if isinstance(result, dict):
        if not isinstance(result.get("content"), list) or result.get("is_error", result.get("isError")) is not True:
            return None
        texts = [to_text(each.get("text", each) if isinstance(each, dict) else each) for each in result["content"]]
        return Exception("\n".join(texts) or "the tool returned an error")
    # The message can also be in a command, or the content of a pair.
    update = getattr(result, "update", None) if is_output(result) else None
    messages = update.get("messages") if isinstance(update, dict) else result
    for each in messages if isinstance(messages, (list, tuple)) else [messages]:
        if is_output(each) and getattr(each, "status", None) == "error":
            return Exception(to_text(getattr(each, "content", "")))
    return None


def _find_error_member(result: Any) -> Any:
    """Returns `error` only if nothing in the result suggests an effect, as the id in `{"id": 7, "error": …}` does."""
    # Pydantic AI's ToolReturn wraps the value that the model reads.
    members = getattr(result, "return_value", result) if is_output(result) else result
    if dataclasses.is_dataclass(members) or hasattr(members, "model_dump"):
        members = getattr(members, "__dict__", None)
    if not isinstance(members, dict):
        return None
    says_failure = members.get("ok") is False or members.get("success") is False
    if not says_failure and len(members) != 1:
        return None
    # An array of NumPy, for example, is neither true nor false.
    with contextlib.suppress(ValueError):
        return members.get("error") or None
    return None


def find_own_error(error: CallError) -> BaseException | None:
    """Returns the error that the tool has just raised, which the application handles as it does without Mandate."""
    cause = error.__cause__
    return cause if error.is_tool_error and not isinstance(cause, NothingHappened) else None


def explain_refusal(error: CallError) -> str:
    """Returns the text for the model. It quotes no error of an earlier call, which the application may have hidden."""
    if isinstance(error, SetupError):
        # The person who talks to the model may be a customer, who cannot correct this.
        warn_once(to_reason(error))
        return NOT_SET_UP
    if not error.is_tool_error or error.__cause__ is not None:
        return error.message
    if error.status != "unknown":
        return EARLIER_FAILURE
    return describe_earlier_unknown(error.action_id)
