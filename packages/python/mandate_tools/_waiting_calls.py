"""Lists and withdraws the calls of a session that haven't ended."""

import dataclasses
import enum
import uuid
from collections.abc import Mapping
from typing import Any, Literal, TypedDict, Unpack

from ._activity import refuse_workflow
from ._connection import Connection, Fields
from ._errors import CallError
from ._options import Options
from ._texts import NOT_CANCELLED
from ._threads import in_thread


class _Scope(enum.Enum):
    """The default of `action_id`. It isn't None, which a failed lookup of one call's ID would return too."""

    ALL_CALLS = enum.auto()


class ConnectionOptions(TypedDict, total=False):
    retry_seconds: float
    """How long to keep trying if Mandate does not answer. Default: 20."""
    url: str | None
    """Default: MANDATE_URL."""
    agent_key: str | None
    """Default: MANDATE_AGENT_KEY."""


@dataclasses.dataclass(frozen=True)
class SessionCall:
    """A call that a session has made."""

    action_id: str
    tool: str
    call_id: str
    """The framework's id of the call."""
    input: dict[str, Any] | None
    """The session's own arguments, without edits. None if retention has removed them."""


@dataclasses.dataclass(frozen=True)
class WaitingCall(SessionCall):
    """A call that hasn't ended."""

    status: Literal["pending", "approved", "retrying", "running"]
    """`pending` needs approval, `approved` hasn't started, and `retrying` awaits its next attempt."""
    since: str
    """When the call was made, as an ISO time."""
    retry_at: str | None = None
    """With `retrying`: the ISO time of the next attempt."""


@dataclasses.dataclass(frozen=True)
class WithdrawResult:
    withdrawn: list[SessionCall]
    """These calls will never run."""
    too_late: list[SessionCall]
    """These calls have already started or run. They get no further attempt."""
    continuing: list[SessionCall]
    """Another session waits for the same action through `key`, so only this session's wait has ended."""
    message: str
    """Tells a model the result."""


def list_waiting(*, session: str | int | uuid.UUID, **options: Unpack[ConnectionOptions]) -> list[WaitingCall]:
    """Returns the calls of a session that haven't ended, oldest first. Raises CallError if Mandate is unreachable."""
    body = {"session": _read_session("list_waiting", session)}
    answer = _connect("list_waiting", options).post("/waiting", body)
    return [_read_waiting_call(each) for each in answer["calls"]]


async def list_waiting_async(
    *, session: str | int | uuid.UUID, **options: Unpack[ConnectionOptions]
) -> list[WaitingCall]:
    """Does what `list_waiting` does, without blocking the event loop."""
    refuse_workflow()
    return await in_thread(lambda: list_waiting(session=session, **options))


def withdraw(
    *,
    session: str | int | uuid.UUID,
    action_id: str | _Scope = _Scope.ALL_CALLS,
    reason: str | None = None,
    **options: Unpack[ConnectionOptions],
) -> WithdrawResult:
    """Withdraws one of a session's calls, or all of them if you leave out `action_id`. It's safe to repeat.

    The ledger records `reason`. Raises CallError if Mandate is unreachable, or if the session has no such call.
    """
    body = {"session": _read_session("withdraw", session), **_describe_withdrawal(action_id, reason)}
    answer = _connect("withdraw", options).post("/waiting/withdrawal", body, outage_message=NOT_CANCELLED)
    if answer["status"] == "refused":
        raise CallError("invalid", answer["message"], body.get("actionId"))
    return WithdrawResult(
        withdrawn=[_read_session_call(each) for each in answer["withdrawn"]],
        too_late=[_read_session_call(each) for each in answer["tooLate"]],
        continuing=[_read_session_call(each) for each in answer["continuing"]],
        message=answer["message"],
    )


async def withdraw_async(
    *,
    session: str | int | uuid.UUID,
    action_id: str | _Scope = _Scope.ALL_CALLS,
    reason: str | None = None,
    **options: Unpack[ConnectionOptions],
) -> WithdrawResult:
    """Does what `withdraw` does, without blocking the event loop."""
    refuse_workflow()
    return await in_thread(lambda: withdraw(session=session, action_id=action_id, reason=reason, **options))


def _connect(function: str, options: Mapping[str, Any]) -> Connection:
    """Refuses an unknown option. With `id` in place of `action_id`, every call of the session would be withdrawn."""
    refuse_workflow()
    for name in options:
        if name not in ConnectionOptions.__annotations__:
            raise TypeError(f"{function}() got an unexpected keyword argument {name!r}")
    return Connection(Options(**options))


def _read_session(function: str, session: object) -> str:
    is_id = isinstance(session, (str, int, uuid.UUID)) and not isinstance(session, bool)
    if not is_id or not str(session).strip():
        raise TypeError(f"{function}: session is {session!r}. Pass the id of the conversation.")
    return str(session)


def _describe_withdrawal(action_id: object, reason: object) -> Fields:
    fields: Fields = {}
    if action_id is not _Scope.ALL_CALLS:
        if not isinstance(action_id, str) or not action_id.strip():
            raise TypeError(f"withdraw: action_id is {action_id!r}. Pass the id of a waiting call.")
        fields["actionId"] = action_id
    if reason is not None and not isinstance(reason, str):
        raise TypeError(f"withdraw: reason is {reason!r}. Pass a string.")
    if reason and reason.strip():
        fields["reason"] = reason
    return fields


def _read_session_call(fields: Fields) -> SessionCall:
    return SessionCall(fields["actionId"], fields["tool"], fields["callId"], fields.get("input"))


def _read_waiting_call(fields: Fields) -> WaitingCall:
    call = vars(_read_session_call(fields))
    return WaitingCall(**call, status=fields["status"], since=fields["since"], retry_at=fields.get("retryAt"))
