"""Reads the signatures of an application's functions."""

import annotationlib
import inspect
from collections.abc import Callable
from typing import Any


def read_signature(function: Callable[..., Any]) -> inspect.Signature:
    """A type that only exists for type checkers, or is defined later, becomes a `ForwardRef` instead of a NameError."""
    return inspect.signature(function, annotation_format=annotationlib.Format.FORWARDREF)
