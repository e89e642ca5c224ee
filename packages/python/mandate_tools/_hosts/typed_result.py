"""Keeps the result of a decorated function in the type that it declares, because servers of MCP check that."""

import contextlib
import sys
from collections.abc import Callable
from typing import Any

from .._arguments import get_field_alias
from .._json import to_json
from .._signatures import read_signature
from .annotations import from_json, read_annotation
from .run_context import find_framework


def restore_result(function: Callable[..., Any], stored: Any) -> Any:
    """Returns a stored result with the declared type, unless that would change its values."""
    annotation = read_return_type(function)
    with contextlib.suppress(Exception):
        # A stored model has the names of its fields, and reads their aliases.
        fields = getattr(annotation, "model_fields", None)
        given = {get_field_alias(name, fields.get(name)): each for name, each in stored.items()} if fields else stored
        restored = from_json(given, annotation)
        if to_json(restored) == stored:
            return restored
    return stored


def breaks_schema(function: Callable[..., Any], runtime: object, noted: Any) -> bool:
    """Returns whether a server of MCP may be the caller, and would refuse the result with its note."""
    if runtime is None:
        may_be_checked = "fastmcp" in sys.modules or "mcp.server" in sys.modules
    else:
        may_be_checked = find_framework(runtime) in ("fastmcp", "mcp")
    annotation = read_return_type(function)
    if not may_be_checked or annotation is type(None) or not isinstance(noted, (str, dict)):
        return False
    with contextlib.suppress(Exception):
        return from_json(noted, annotation) != noted
    return True


def read_return_type(function: Callable[..., Any]) -> Any:
    return read_annotation(function, read_signature(function).return_annotation)
