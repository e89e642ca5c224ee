"""Points the clients at a fake."""

import os
from collections.abc import Callable, Mapping

# The first entry has the program's own values. Tests that overlap can end in any order.
_stack: list[Mapping[str, str | None]] = []


def set_variables(variables: Mapping[str, str]) -> Callable[[], None]:
    """Sets the variables, and returns the function that restores them."""
    if not _stack:
        _stack.append({name: os.environ.get(name) for name in variables})
    _stack.append(variables)
    _apply_latest()

    def restore() -> None:
        _stack.remove(variables)
        _apply_latest()
        if len(_stack) == 1:
            _stack.pop()

    return restore


def _apply_latest() -> None:
    for name, value in _stack[-1].items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
