"""Runs a governed activity, and the two with which its workflow waits and withdraws the request."""

import asyncio
import contextlib
import dataclasses
import inspect
import math
import time
from collections.abc import Callable, Mapping
from typing import Any, NoReturn

from temporalio import activity
from temporalio.client import Client
from temporalio.exceptions import ApplicationError, ApplicationErrorCategory
from temporalio.worker import ActivityInboundInterceptor, ActivityOutboundInterceptor, ExecuteActivityInput, Interceptor

from .._activity import HELD, is_final
from .._answers import Answer, UnknownAnswer
from .._arguments import Arguments
from .._ask import ask_once, withdraw_abandoned
from .._call import Attempt
from .._connection import Connection, Fields
from .._errors import AccessError, CallError
from .._execute import is_found, run_once_async
from .._hosts.results import add_note
from .._threads import in_thread
from .._watch import watch_call_async
from ._activity_call import ActivityCall, PluginOptions
from ._open_requests import OpenRequest, OpenRequests
from ._own_error import find_own_error, remember_own_error
from ._protocol import (
    ACTION_ID_PREFIX,
    FAILURE_PREFIX,
    NOT_STARTED_FAILURE,
    WAIT_SUFFIX,
    WAITING_FAILURE,
    WITHDRAW_SUFFIX,
)
from ._timeouts import Heartbeats

# Mandate may need 15 seconds to open a request.
_ANSWER_SECONDS = 30
# Without a turn, all waiting activities would start together, and all but one would make their workflows back off.
_TURN_SECONDS = 5
_BENIGN = ApplicationErrorCategory.BENIGN
_UNCONFIRMED_RETRY = (
    "Not confirmed. Mandate is unavailable, and an earlier attempt of this activity may have taken effect. "
    "Do not try it in another way."
)
_ACTION_CANNOT_WAIT = (
    "MandatePlugin also governs this activity, and would make it wait. "
    "Run the kind's task queue on a worker without the plugin."
)


def define_helpers(definition: Any) -> list[Callable[..., Any]]:
    """Registers the two further activities with the types of the first, so that the SDK decodes the same arguments."""

    def define(suffix: str) -> Callable[..., Any]:
        async def helper(*_: Any) -> None:
            """The interceptor does the work, because only it sees the headers."""

        own = dataclasses.replace(definition, name=definition.name + suffix, fn=helper, is_async=True)
        setattr(helper, "__temporal_activity_definition", own)
        return helper

    return [define(WAIT_SUFFIX), define(WITHDRAW_SUFFIX)]


@dataclasses.dataclass(eq=False)
class GoverningInterceptor(Interceptor):
    # None stands for the worker's dynamic activity.
    functions: Mapping[str, Callable[..., Any] | None]
    options: PluginOptions
    requests: OpenRequests
    client: Client

    def intercept_activity(self, next: ActivityInboundInterceptor) -> ActivityInboundInterceptor:
        return _Inbound(next, self)


class _Inbound(ActivityInboundInterceptor):
    def __init__(self, next: ActivityInboundInterceptor, owner: GoverningInterceptor) -> None:
        super().__init__(next)
        self.functions = owner.functions
        self.options = owner.options
        self.requests = owner.requests
        self.first_client = owner.client

    def init(self, outbound: ActivityOutboundInterceptor) -> None:
        self.heartbeats = Heartbeats(outbound)
        super().init(self.heartbeats)

    def _get_client(self) -> Client:
        """The worker's client may have been replaced, but the SDK gives the new one only to async activities."""
        with contextlib.suppress(RuntimeError):
            return activity.client()
        return self.first_client

    async def execute_activity(self, input: ExecuteActivityInput) -> Any:
        kind = activity.info().activity_type
        name = kind.removesuffix(WAIT_SUFFIX).removesuffix(WITHDRAW_SUFFIX)
        if name not in self.functions:
            return await self.next.execute_activity(input)
        call = ActivityCall(name, self.functions[name], input.args, input.headers, self.options)
        if kind.endswith(WAIT_SUFFIX):
            self.requests.renew(call.call_id)
            return await _poll_request(call, lambda request_id: self._add_request(call, request_id))
        if kind.endswith(WITHDRAW_SUFFIX):
            return await _withdraw_request(call)
        if call.options.watch:
            return await watch_call_async(call.options, lambda: call.call, lambda: self.next.execute_activity(input))
        return await self._execute(call, input)

    def _add_request(self, call: ActivityCall, request_id: str) -> None:
        session = Attempt(call.options, call.call).body["session"]
        request = OpenRequest(request_id, call.call.tool, session, call.options, activity.info())
        self.requests.add(call.call_id, self._get_client(), request)

    async def _execute(self, call: ActivityCall, input: ExecuteActivityInput) -> Any:
        self.requests.delete(call.call_id)
        guard = asyncio.create_task(_guard_wait(asyncio.current_task()))
        raised: list[Exception] = []
        has_started = False

        async def run(judged: Arguments) -> Any:
            nonlocal has_started
            has_started = True
            guard.cancel()
            try:
                return await self.next.execute_activity(dataclasses.replace(input, args=call.to_args(judged)))
            except Exception as error:
                raised.append(error)
                raise
            finally:
                _release_thread()
                self.heartbeats.after_activity()

        try:
            finished = await run_once_async(call.options, call.call, run)
            return add_note(finished.result, finished.note if self.options.for_model else None)
        except CallError as error:
            refusal = error
        finally:
            guard.cancel()
            self.heartbeats.stop()
        # The activity's own error keeps its type, so that retry policies and compensations work as before.
        if raised:
            remember_own_error(call.call_id, raised[0])
            raise raised[0]
        if not has_started and activity.info().activity_id.startswith(ACTION_ID_PREFIX):
            await _refuse_action(refusal, call)
        if refusal.status == "unknown" and (earlier := await find_own_error(self._get_client(), call.call_id)):
            activity.logger.warning("Mandate: this retry executes nothing, and repeats the last error. %s", refusal)
            remember_own_error(call.call_id, earlier)
            raise earlier
        if refusal.status == "waiting" and refusal.action_id:
            self._add_request(call, refusal.action_id)
        return _refuse(refusal, call, self.options)


def _release_thread() -> None:
    """Older SDKs raise a cancellation in the activity's thread even after it has gone on to another activity."""
    # Only an activity in a thread has these members.
    with contextlib.suppress(AttributeError):
        shield: Any = activity._Context.current().shield_thread_cancel_exception
        shield.__self__.set_thread_id(None)


async def _guard_wait(task: asyncio.Task[Any] | None) -> None:
    """Sends heartbeats until the activity starts, and ends the wait when the workflow has gone on without it."""
    info = activity.info()
    timeout = info.start_to_close_timeout
    deadline = time.monotonic() + (timeout.total_seconds() if timeout else math.inf)
    interval = min(1, info.heartbeat_timeout.total_seconds() / 3) if info.heartbeat_timeout else 1
    # The SDK does not cancel the task of an activity that is not async.
    while not activity.is_cancelled() and time.monotonic() < deadline:
        await asyncio.sleep(min(interval, deadline - time.monotonic()))
        if info.heartbeat_timeout:
            activity.heartbeat(*info.heartbeat_details)
    if task is not None:
        task.cancel()


async def _refuse_action(error: CallError, call: ActivityCall) -> NoReturn:
    """The executor doesn't wait for a second approval, and would take a returned message for a success."""
    reason = _ACTION_CANNOT_WAIT if error.status == "waiting" else error.message
    if error.status == "waiting" and error.action_id:
        session = Attempt(call.options, call.call).body["session"]
        await in_thread(withdraw_abandoned, call.options, error.action_id, session, reason)
    raise ApplicationError(reason, type=NOT_STARTED_FAILURE, non_retryable=error.status != "unreachable")


def _refuse(error: CallError, call: ActivityCall, options: PluginOptions) -> str | None:
    status, message = error.status, error.message
    if status == "unreachable" and activity.info().attempt > 1:
        message = _UNCONFIRMED_RETRY
    if status in HELD:
        (activity.logger.info if status == "waiting" else activity.logger.warning)("Mandate: %s", message)
        order = {"callId": call.call_id, "maxPollSeconds": options.max_poll_seconds}
        # If no workflow waits, the activity's own retry policy does.
        raise ApplicationError(message, order, type=WAITING_FAILURE, non_retryable=call.can_wait, category=_BENIGN)
    if options.for_model and is_final(error):
        return message
    if status != "done":
        raise ApplicationError(message, type=FAILURE_PREFIX + status, non_retryable=is_final(error))
    # A failure would make the workflow compensate, or repeat, what has happened.
    activity.logger.warning("Mandate: %s", message)
    return None


class _PatientConnection(Connection):
    def send(self, path: str, data: bytes, timeout: float) -> Fields:
        return super().send(path, data, timeout + _ANSWER_SECONDS)


async def _ask(call: ActivityCall, turn_seconds: float = 0) -> tuple[Attempt, Answer, BaseException | None]:
    """Tries once, so that an outage holds no slot."""
    attempt = Attempt(dataclasses.replace(call.options, retry_seconds=0), call.call, asyncio.get_running_loop())
    attempt.connection = _PatientConnection(attempt.options)
    answer, cause = await in_thread(ask_once, attempt, turn_seconds)
    return attempt, answer, cause


async def _poll_request(call: ActivityCall, on_request: Callable[[str], None]) -> None:
    """Fails, and so is retried, until the activity can run or has been refused. It claims nothing."""
    try:
        attempt, answer, cause = await _ask(call, _TURN_SECONDS)
    except Exception as error:
        if isinstance(error, AccessError) or getattr(error, "status", None) == "unreachable":
            raise _keep_waiting(str(error)) from None
        # The activity itself reports any other error.
        return
    status = answer["status"]
    if answer["status"] == "unknown" and await _finds_effect(call, attempt.arguments, answer):
        return
    if answer["status"] == "waiting" or answer["status"] == "ready":
        on_request(answer["id"])
    lacks_facts = status == "failed" and cause is not None and call.options.classify_error(cause) != "final"
    if status in HELD or lacks_facts:
        raise _keep_waiting(answer.get("message", ""))


async def _finds_effect(call: ActivityCall, arguments: Arguments, answer: UnknownAnswer) -> bool:
    # A search that fails has found nothing.
    with contextlib.suppress(Exception):
        if call.options.look_up:
            edited = call.call.edit(arguments, answer.get("edits", {}))
            found = call.options.look_up(edited, answer["id"])
            found = await found if inspect.isawaitable(found) else found
            return is_found(call.call, edited, found)
    return False


def _keep_waiting(message: str) -> ApplicationError:
    return ApplicationError(message, type=WAITING_FAILURE, category=_BENIGN)


async def _withdraw_request(call: ActivityCall) -> None:
    # Stricter rules may have replaced the first request by one with another id.
    attempt, answer, _ = await _ask(call)
    if answer["status"] == "waiting" or answer["status"] == "ready":
        session = attempt.body["session"]
        await in_thread(withdraw_abandoned, call.options, answer["id"], session, "The workflow was cancelled.")
