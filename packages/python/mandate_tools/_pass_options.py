"""The options of `run_approved`."""

from collections.abc import Callable
from typing import Any, Protocol, TypedDict

LEASE_SECONDS = 60


class _Signal(Protocol):
    def is_set(self) -> bool: ...


class RunApprovedOptions(TypedDict, total=False):
    runtime: Callable[[str], Any] | None
    """Returns the run's context for a session: the framework's object, or your own that the framework would wrap."""
    lease_seconds: int
    """How long other passes stay away from a call, and how long each async function may take. Default: 60."""
    signal: _Signal | None
    """An `Event` of threading or asyncio. Once it is set, the pass starts no further call."""
    retry_seconds: float
    """How long to keep trying if Mandate does not answer. Default: 20."""
    url: str | None
    """Default: MANDATE_URL."""
    agent_key: str | None
    """Default: MANDATE_AGENT_KEY."""


def require_valid_pass(on_outcome: object, options: RunApprovedOptions) -> None:
    names = RunApprovedOptions.__annotations__
    for name in options:
        if name not in names:
            raise TypeError(f"run_approved: the option {name} is unknown. The options: {', '.join(names)}.")
    if not callable(on_outcome):
        raise TypeError("run_approved: on_outcome must be a function that takes an outcome.")
    if options.get("runtime") is not None and not callable(options.get("runtime")):
        raise TypeError("run_approved: runtime must be a function that takes the session.")
    seconds: object = options.get("lease_seconds", LEASE_SECONDS)
    if type(seconds) is not int or not 1 <= seconds <= 3_600:
        raise TypeError(f"run_approved: lease_seconds is {seconds!r}, and must be a whole number from 1 to 3600.")
