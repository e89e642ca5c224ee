"""What a test passes to the fake, and reads from it."""

import dataclasses
from collections.abc import Sequence
from typing import Any, Literal

Permission = Literal["allow", "ask", "deny"]
RecordedStatus = Literal[
    "waiting",
    "approved",
    "running",
    "done",
    "failed",
    "unknown",
    "denied",
    "rejected",
    "expired",
    "withdrawn",
    "watched",
]


@dataclasses.dataclass(frozen=True)
class Verdict:
    """A verdict, and what else a line of your rules would say."""

    verdict: Permission
    because: str | None = None
    """The reason of a denial, which the model reads."""
    irreversible: bool | None = None
    """If False, an error of the tool is an ordinary failure, and no unknown outcome."""
    show: Sequence[str] = ()
    """The facts that the approver sees, such as `context.order.total`. If one changes, the call asks again."""

    def __post_init__(self) -> None:
        # A path without its start would name no fact, and the test would pass although the fact has changed.
        if not all(path.startswith(("context.", "input.")) for path in self.show):
            raise TypeError(f'show is {self.show!r}. Pass a list of paths such as "context.order.total".')


@dataclasses.dataclass(frozen=True)
class JudgedCall:
    """What rules would read. After an approver's edit, `input` has the edited arguments."""

    session: str
    tool: str
    input: dict[str, Any]
    context: dict[str, Any]
    """Empty if the tool has no option `context`."""


@dataclasses.dataclass(frozen=True)
class RecordedCall:
    """A call at the time that the test has read it. Duplicate calls share one record, but each attempt has its own."""

    id: str
    """The id of the action and of its request."""
    status: RecordedStatus
    session: str
    tool: str
    input: dict[str, Any]
    """The model's arguments, without edits."""
    key: str | None = None
    context: dict[str, Any] | None = None
    edits: dict[str, Any] | None = None
    result: Any = None
    error: str | None = None
    would: str | None = None
    """With "watched": what Mandate would have done."""
    attempt: int | None = None
    """The number of this attempt, starting at 1. Only set once the call has failed temporarily."""
    retry_at: str | None = None
    """Set while a "failed" call awaits its next attempt: the ISO time from which `run_approved` makes it."""
