"""A port of packages/tools/shared/result-answers.ts."""

import json
import re
from typing import Any

_MCP_FIELDS = frozenset(["content", "structuredContent", "isError", "is_error", "_meta"])
_JSON_START = re.compile(r"\s*(?:[\[{]|false\s*\Z)")


def list_answers(result: Any) -> list[Any]:
    """Returns a result without its wrapping. An MCP result has two answers: its text, and its structured content."""
    if isinstance(result, str):
        return [_parse_answer(result)]
    if isinstance(result, list):
        texts = [text for text in map(_read_text_part, result) if text is not None]
        return [_parse_answer("\n".join(texts))] if texts else []
    if not isinstance(result, dict):
        return [result]
    if isinstance(result.get("content"), list) and result.keys() <= _MCP_FIELDS:
        return [*list_answers(result["content"]), *list_answers(result.get("structuredContent"))]
    text = unwrap_text(result)
    return [result if text is None else _parse_answer(text)]


def _parse_answer(text: str) -> Any:
    if not _JSON_START.match(text):
        return text
    try:
        parsed = json.loads(text)
    except ValueError, RecursionError:
        return text
    inner = unwrap_text(parsed) if isinstance(parsed, dict) else None
    return parsed if inner is None else inner


def unwrap_text(result: dict[str, Any]) -> str | None:
    if len(result) != 1:
        return None
    [(name, value)] = result.items()
    if name not in ("text", "result", "content"):
        return None
    if isinstance(value, list):
        return _read_text_part(value[0]) if value else None
    return value if isinstance(value, str) else None


def _read_text_part(part: Any) -> str | None:
    text = part.get("text") if isinstance(part, dict) and part.get("type") == "text" else None
    return text if isinstance(text, str) else None
