"""Governed calls inside Temporal. A call can outlive its activity: a timeout or the end of a workflow stops no code."""

import asyncio
import contextlib
import datetime
import functools
import inspect
import sys
from typing import Any

from ._errors import AccessError, CallError, LaterError, to_text
from ._texts import TELL_NOT_DONE, describe_failure
from ._threads import start_thread

# People can end each of these, whereas a failed workflow stays failed.
HELD = ("waiting", "unknown", "stopped", "unreachable")
# The state of a pending activity that runs, and is neither being cancelled nor paused.
_STARTED = 2
_DESCRIBE_SECONDS = 30


def _find_activity() -> Any:
    """Returns the module `temporalio.activity` while an activity runs. This file must work without the SDK."""
    module: Any = sys.modules.get("temporalio.activity")
    return module if hasattr(module, "in_activity") and module.in_activity() else None


def refuse_workflow() -> None:
    module: Any = sys.modules.get("temporalio.workflow")
    if hasattr(module, "in_workflow") and module.in_workflow():
        advice = "Make the tool an activity, and name it in the MandatePlugin of mandate_tools.temporal."
        raise TypeError(f"govern cannot run in a Temporal workflow, which has no network. {advice}")


def require_open_activity(action_id: str | None) -> None:
    """Raises if a call has waited in an activity that is over. It sends no heartbeat, which would replace details."""
    activity = _find_activity()
    if activity is None:
        return
    try:
        if not activity.is_cancelled() and _is_activity_open(activity):
            return
        reason = "has ended"
    except Exception as error:
        reason = f"may have ended ({to_text(error)})"
    message = describe_failure(f"the Temporal activity of this call {reason}", TELL_NOT_DONE)
    raise CallError("failed", message, action_id)


def _is_activity_open(activity: Any) -> bool:
    info, client = activity.info(), _find_worker_client(activity)
    if client is None:
        return not _has_timed_out(info)
    # The caller may be blocking the worker's event loop.
    return start_thread(asyncio.run, asyncio.wait_for(_ask_temporal(client, info), _DESCRIBE_SECONDS)).result()


def _find_worker_client(activity: Any) -> Any:
    """Returns None in another process than the worker's, and in Temporal's environment for unit tests."""
    with contextlib.suppress(RuntimeError, AttributeError):
        return activity.client()
    # The SDK gives an activity in a thread no client, but its heartbeats lead to the worker, which has one.
    with contextlib.suppress(LookupError, AttributeError, TypeError):
        send = inspect.getclosurevars(activity._Context.current().heartbeat).nonlocals["heartbeat_with_context"]
        interceptor = inspect.getclosurevars(send).nonlocals["orig_heartbeat"].__self__
        while hasattr(interceptor, "next"):
            interceptor = interceptor.next
        return interceptor._worker._client
    return None


def _has_timed_out(info: Any) -> bool:
    now = datetime.datetime.now(datetime.UTC)
    limits = [(info.started_time, info.start_to_close_timeout), (info.scheduled_time, info.schedule_to_close_timeout)]
    # The environment for unit tests starts each activity in 1970.
    return any(timeout and start.timestamp() > 0 and now >= start + timeout for start, timeout in limits)


async def _ask_temporal(client: Any, info: Any) -> bool:
    if not info.workflow_id:
        found = await client.get_activity_handle(info.activity_id, run_id=info.activity_run_id).describe()
        return found.status.name == "RUNNING" and found.attempt == info.attempt
    found = await client.get_workflow_handle(info.workflow_id, run_id=info.workflow_run_id).describe()
    pending = [(each.activity_id, each.attempt, each.state) for each in found.raw_description.pending_activities]
    return found.status.name == "RUNNING" and (info.is_local or (info.activity_id, info.attempt, _STARTED) in pending)


def is_final(error: CallError) -> bool:
    """Returns whether Temporal must not retry a refused call. After an expired request, it would ask for ever."""
    if isinstance(error, LaterError) and error.status == "waiting":
        return True
    cause = error.__cause__
    may_pass = error.is_tool_error or (cause is not None and not getattr(cause, "non_retryable", False))
    return not (error.status == "failed" and may_pass) and error.status not in HELD and type(error) is not AccessError


def to_activity_error(error: CallError) -> CallError:
    """In an activity, returns a CallError that is an ApplicationError too.

    Temporal then does not retry a denial, and retry policies see the type of the tool's own error.
    """
    own: Any = error.__cause__ if error.is_tool_error else None
    if _find_activity() is None or (own is None and not is_final(error)):
        return error
    base: Any = sys.modules["temporalio.exceptions"].ApplicationError
    status = "later" if isinstance(error, LaterError) else error.status
    details, fields = (), {"type": type(own).__name__ if own else f"Mandate.{status}", "non_retryable": not own}
    if isinstance(own, base):
        details = getattr(own, "details")
        fields = {name: getattr(own, name) for name in ("type", "non_retryable", "next_retry_delay")}
    made = _get_failure_class(base).__new__(_get_failure_class(base))
    base.__init__(made, error.message, *details, **fields)
    vars(made).update(vars(error))
    made.__cause__ = error.__cause__
    return made


@functools.cache
def _get_failure_class(base: type) -> Any:
    return type("CallError", (CallError, base), {})
