"""Stores the results that frameworks treat as more than data, and restores them for a repeated call."""

import dataclasses
import sys
from typing import Any

# A stored result can name no other class. A module is used only if the program has loaded it.
_OUTPUT_MODULES = {
    "Command": "langgraph.types",
    "Send": "langgraph.types",
    **{f"{role}Message": "langchain_core.messages" for role in ("Tool", "AI", "Human", "System", "Remove")},
    **{f"ToolOutput{kind}": "agents" for kind in ("Text", "Image", "FileContent")},
    **{f"{kind}Url": "pydantic_ai" for kind in ("Image", "Audio", "Video", "Document")},
    "ToolReturn": "pydantic_ai.messages",
}


def _get_output_class(name: str) -> Any:
    return getattr(sys.modules.get(_OUTPUT_MODULES.get(name, "")), name, None)


def is_output(value: object) -> bool:
    return type(value) is _get_output_class(type(value).__name__)


def to_stored(value: Any) -> Any:
    """Turns the outputs in a result into dictionaries that name their class."""
    if is_output(value):
        names: Any = getattr(type(value), "model_fields", ("node", "arg"))
        if dataclasses.is_dataclass(value):
            names = [each.name for each in dataclasses.fields(value)]
        fields = {each: getattr(value, each) for each in names}
        return {"$class": type(value).__name__, **to_stored(fields)}
    if isinstance(value, dict):
        return {each: to_stored(item) for each, item in value.items()}
    return [to_stored(each) for each in value] if isinstance(value, (list, tuple)) else value


def from_stored(value: Any, call_id: str | None) -> Any:
    """Restores what `to_stored` has made, as the answer to the given call."""
    if isinstance(value, list):
        return [from_stored(each, call_id) for each in value]
    if not isinstance(value, dict):
        return value
    fields = {each: from_stored(item, call_id) for each, item in value.items()}
    kind = _get_output_class(str(fields.get("$class")))
    if kind is None:
        return fields
    del fields["$class"]
    if call_id and fields.get("tool_call_id", call_id) != call_id:
        # With its old id, the message would replace the first answer.
        fields.update(tool_call_id=call_id, id=None)
    if isinstance(fields.get("update"), list) and all(isinstance(each, list) for each in fields["update"]):
        fields["update"] = [tuple(each) for each in fields["update"]]
    return kind(**fields)
