"""Gives notes, refusals and errors a shape that frameworks accept."""

from typing import Any

from .._errors import CallError, NothingHappened, SetupError, to_reason
from .._results.returned_error import has_error_member
from .._stored import is_output
from .._texts import EARLIER_FAILURE, NOT_SET_UP, describe_earlier_unknown
from .._warnings import warn_once


def add_note(result: Any, note: str | None) -> Any:
    """Puts a note before content such as an image, which a wrapping object would turn into JSON for the model."""
    if not note or has_error_member(result):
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
