"""The errors of governed calls."""

import contextlib
from typing import Any

from ._texts import NOT_DONE, read_reason


class CallError(Exception):
    """A governed call has no result. The message is written for the model."""

    requested_changes: str | None = None
    """With `rejected`: what an approver wants changed, if the agent should make a corrected call."""
    may_have_arrived: bool = False
    """With `unreachable`: whether Mandate may have received the request. A call with `later` may then still run."""

    def __init__(self, status: str, message: str, action_id: str | None = None, is_tool_error: bool = False) -> None:
        super().__init__(status, message, action_id)
        self.status: str = status
        self.message: str = message
        self.action_id: str | None = action_id
        self.is_tool_error: bool = is_tool_error
        """Whether the message quotes an error of the tool, from this call or an equal one."""

    def __str__(self) -> str:
        return self.message


class LaterError(CallError):
    """A call with `later` waits. `run_approved` executes it, so its caller must not retry.

    The status is `unreachable` if Mandate hasn't confirmed that the call waits.
    """


class TemporaryError(CallError):
    """The tool has failed temporarily, and a duplicate call inherits its approval."""


class SetupError(CallError):
    """The program or its settings are wrong. The message is for the developer, so adapters keep it from the model."""


class AccessError(SetupError):
    """The address, the agent key or the version is wrong. Unlike arguments, this can be fixed for the same call."""


class NoRouteError(AccessError):
    """The address is wrong, or a proxy has lost its route to Mandate."""


class NothingHappened(Exception):
    """A tool raises this if it certainly had no effect. After any other error, the outcome is unknown.

    With `temporary=True`, the call keeps its approval for another attempt.
    """

    temporary: bool = False

    def __init__(self, *args: Any, temporary: bool | None = None, **kwargs: Any) -> None:
        # A subclass may also extend an error that takes keywords, such as Temporal's ApplicationError.
        super().__init__(*args, **kwargs)
        if temporary is not None:
            self.temporary = temporary


def invalid(reason: str, kind: type[CallError] = CallError) -> CallError:
    return kind("invalid", NOT_DONE + read_reason(reason))


def to_reason(error: BaseException) -> str:
    """Returns why a request has failed, for the developer."""
    is_unreachable = isinstance(error, CallError) and error.status == "unreachable"
    return read_reason(to_text(error.__cause__ if is_unreachable and error.__cause__ else error))


def to_text(error: object) -> str:
    with contextlib.suppress(Exception):
        return (str(error) or type(error).__name__)[:1000]
    return type(error).__name__
