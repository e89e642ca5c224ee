"""Turns arguments, facts and results into JSON."""

import dataclasses
import datetime
import decimal
import enum
import json
import math
import pathlib
import uuid
from typing import Any


def to_json(value: Any, name: str = "") -> Any:
    """Refuses what JSON would change, because approvers must see the arguments that the tool gets."""
    if isinstance(value, enum.Enum):
        return to_json(value.value, name)
    if value is None or isinstance(value, (bool, str)) or (isinstance(value, float) and math.isfinite(value)):
        return value
    if isinstance(value, int):
        # Larger numbers would be rounded, and two ids could become one.
        return value if abs(value) < 2**53 else str(value)
    if isinstance(value, decimal.Decimal) and value.is_finite():
        return float(value) if decimal.Decimal(repr(float(value))) == value else str(value)
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        seconds = f"{abs(value).total_seconds():f}".rstrip("0").rstrip(".")
        return f"{'-' if value.days < 0 else ''}PT{seconds}S"
    if is_text_class(type(value)):
        return str(value)
    if isinstance(value, (list, tuple)):
        return [to_json(each, name) for each in value]
    if isinstance(value, (set, frozenset)):
        # The order of a set differs between processes, and duplicate calls must look equal.
        return sorted((to_json(each, name) for each in value), key=encode)
    if isinstance(value, dict) and all(isinstance(each, (str, int)) for each in value):
        return {each: to_json(item, name or each) for each, item in value.items()}
    if not isinstance(value, type):
        if dump := getattr(value, "model_dump", None):
            return to_json(dump(), name)
        if dataclasses.is_dataclass(value):
            return to_json({each.name: getattr(value, each.name) for each in dataclasses.fields(value)}, name)
    raise TypeError(f"{name} has {value if isinstance(value, float) else 'a ' + type(value).__name__}")


def is_text_class(kind: type) -> bool:
    """Returns whether `str` gives the whole value of such an object, and the class reads that text again."""
    modules = {each.__module__ for each in kind.__mro__}
    is_url = hasattr(kind, "unicode_string") and any(each.startswith("pydantic") for each in modules)
    return is_url or "ipaddress" in modules or issubclass(kind, (uuid.UUID, pathlib.PurePath))


def encode(body: object) -> bytes:
    return to_well_formed(json.dumps(body, ensure_ascii=False, separators=(",", ":"))).encode()


def to_well_formed(text: str) -> str:
    """Replaces half a character, as in a text that was cut in an emoji, with U+FFFD, because UTF-8 has no halves."""
    return text if text.isascii() else text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")
