"""What Mandate answers to a call. A type checker tells the answers apart by their `status`."""

from typing import Any, Literal, NotRequired, TypedDict


class _ActionAnswer(TypedDict):
    id: str
    edits: NotRequired[dict[str, Any]]
    """The arguments that approvers have changed."""
    warning: NotRequired[str]
    """Advice for the developer, which is not for the model."""


class RunAnswer(_ActionAnswer):
    """This attempt has claimed the action, and must execute it."""

    status: Literal["run"]
    startWithinMs: float
    reversible: NotRequired[bool]


class DoneAnswer(_ActionAnswer):
    """A duplicate call has been executed. It has a `message` in place of a result that is not stored."""

    status: Literal["done"]
    at: str
    isReplay: bool
    result: NotRequired[Any]
    message: NotRequired[str]
    note: NotRequired[str]


class ReadyAnswer(_ActionAnswer):
    """The action can be claimed, with fresh facts."""

    status: Literal["ready"]


class WaitingAnswer(_ActionAnswer):
    status: Literal["waiting"]
    message: str
    waitsFor: Literal["person", "limit", "call"]
    """`limit` includes a pause, and `call` is a duplicate call that is being executed."""


class UnknownAnswer(_ActionAnswer):
    """A duplicate call has started, and may have had its effect."""

    status: Literal["unknown"]
    message: str


class RefusedAnswer(TypedDict):
    status: Literal["denied", "rejected", "failed", "stopped", "conflict"]
    message: str
    id: NotRequired[str]
    error: NotRequired[str]
    """With `failed`: the error of an execution that had no effect."""
    requestedChanges: NotRequired[str]


FinalAnswer = RunAnswer | DoneAnswer | WaitingAnswer | UnknownAnswer | RefusedAnswer
Answer = FinalAnswer | ReadyAnswer
