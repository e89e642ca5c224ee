"""Runs in the application's workflows. It adds no command unless an activity must wait, so older histories replay."""

import asyncio
import collections
import contextlib
import dataclasses
import zlib
from collections.abc import Callable, Coroutine, Mapping, Sequence
from datetime import timedelta
from typing import Any, cast

from temporalio import workflow
from temporalio.api.common.v1 import Payload
from temporalio.common import RetryPolicy
from temporalio.converter import PayloadConverter
from temporalio.exceptions import ActivityError, ApplicationError
from temporalio.worker import (
    Interceptor,
    StartActivityInput,
    StartLocalActivityInput,
    WorkflowInboundInterceptor,
    WorkflowInterceptorClassInput,
    WorkflowOutboundInterceptor,
)

from .._arguments import copy_arguments
from .._json import encode, to_json
from ._handle import RecoveringHandle
from ._protocol import CALL_HEADER, FAILURE_PREFIX, WAIT_SUFFIX, WAITING_FAILURE, WITHDRAW_SUFFIX

_MAX_BACKOFF_SECONDS = 900
_MINUTE = timedelta(minutes=1)


class WaitingInterceptor(Interceptor):
    def workflow_interceptor_class(self, input: WorkflowInterceptorClassInput) -> type[WorkflowInboundInterceptor]:
        return _Inbound


class _Inbound(WorkflowInboundInterceptor):
    def init(self, outbound: WorkflowOutboundInterceptor) -> None:
        super().init(_Outbound(outbound))


class _Outbound(WorkflowOutboundInterceptor):
    def __init__(self, next: WorkflowOutboundInterceptor) -> None:
        super().__init__(next)
        self.counts: collections.Counter[int] = collections.Counter()

    def start_activity(self, input: StartActivityInput) -> workflow.ActivityHandle[Any]:
        call_id = self._next_call_id(input.activity, input.args)
        first = dataclasses.replace(input, headers=_add_header(input.headers, call_id, can_wait=True))
        # The workflow may change an argument during the wait, which must not change the call.
        args = input.args
        with contextlib.suppress(Exception):
            args = copy_arguments({"args": list(args)})["args"]

        def recover(error: BaseException, handle: RecoveringHandle) -> Coroutine[Any, Any, Any] | None:
            order = _read_wait_order(error, call_id)
            if order is None:
                return None
            again = dataclasses.replace(first, args=args, activity_id=cast(ActivityError, error).activity_id)
            return _Repetition(self.next.start_activity, again, handle).run(order)

        started = self.next.start_activity(dataclasses.replace(first))
        return cast("workflow.ActivityHandle[Any]", RecoveringHandle(started, recover))

    def start_local_activity(self, input: StartLocalActivityInput) -> workflow.ActivityHandle[Any]:
        headers = _add_header(input.headers, self._next_call_id(input.activity, input.args), can_wait=False)
        return self.next.start_local_activity(dataclasses.replace(input, headers=headers))

    def _next_call_id(self, name: str, args: Sequence[Any]) -> str:
        """Numbers duplicate calls, so that a call keeps its id if a reset changes the order of the others."""
        text = name.encode()
        # The application's converter would use up a generator, and may accept more than JSON.
        with contextlib.suppress(Exception):
            text += encode(to_json(list(args)))
        # A short hash is enough: calls with the same one only share a counter, and Mandate compares their arguments.
        call = zlib.crc32(text)
        self.counts[call] += 1
        # Unlike the run's own id, these two survive a reset.
        info = workflow.info()
        return f"{info.first_execution_run_id}/{info.continued_run_id or ''}/{call:x}/{self.counts[call]}"


@dataclasses.dataclass
class _Repetition:
    """Schedules an activity again once Mandate is ready for it. Any other failure is passed on."""

    start: Callable[[StartActivityInput], workflow.ActivityHandle[Any]]
    first: StartActivityInput
    handle: RecoveringHandle

    async def run(self, first_order: dict[str, Any]) -> Any:
        rounds, max_poll_seconds = 0, first_order["maxPollSeconds"]
        while True:
            try:
                self._require_uncancelled()
                # An activity can lose its turn under a rate limit again and again, and each round adds events.
                if rounds > 1:
                    await asyncio.sleep(min(2**rounds, _MAX_BACKOFF_SECONDS))
                rounds += 1
                # Retries add no events, and hold no slot between them.
                polls = RetryPolicy(backoff_coefficient=1.3, maximum_interval=timedelta(seconds=max_poll_seconds))
                await self._schedule_helper(WAIT_SUFFIX, retry_policy=polls)
                self._require_uncancelled()
                return await self._schedule()
            except (ActivityError, asyncio.CancelledError) as error:
                order = _read_wait_order(error, first_order["callId"])
                if self.handle.is_cancel_requested:
                    # A request that stays open executes nothing, so a failure must not hide the cancellation.
                    with contextlib.suppress(ActivityError):
                        await self._schedule_helper(WITHDRAW_SUFFIX, schedule_to_close_timeout=_MINUTE)
                    if getattr(error.__cause__, "type", None) == WAITING_FAILURE:
                        raise asyncio.CancelledError from None
                if order is None:
                    raise
                max_poll_seconds = order["maxPollSeconds"]

    def _require_uncancelled(self) -> None:
        """The SDK's handle swallows a cancellation if its activity ends anyway."""
        if self.handle.is_cancel_requested:
            raise asyncio.CancelledError

    def _schedule(self, **changes: Any) -> workflow.ActivityHandle[Any]:
        return self.start(dataclasses.replace(self.first, **changes))

    def _schedule_helper(self, suffix: str, **own: Any) -> workflow.ActivityHandle[Any]:
        unset = ("schedule_to_close_timeout", "schedule_to_start_timeout", "heartbeat_timeout", "retry_policy")
        return self._schedule(
            activity=self.first.activity + suffix,
            activity_id=f"{self.first.activity_id}{suffix}",
            start_to_close_timeout=_MINUTE,
            # A question that is under way would open the request again after its withdrawal.
            cancellation_type=workflow.ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
            ret_type=None,
            **{**dict.fromkeys(unset), **own},
        )


def _read_wait_order(error: BaseException, call_id: str) -> dict[str, Any] | None:
    """Returns the details of a failure that tells this call to wait."""
    own = error.cause if isinstance(error, ActivityError) else None
    if not isinstance(own, ApplicationError) or not (own.type or "").startswith(FAILURE_PREFIX):
        return None
    order = own.details[0] if own.type == WAITING_FAILURE and own.details else None
    if isinstance(order, dict) and order.get("callId") == call_id:
        return order
    # Agent frameworks show the model this text, which would be "Activity task failed".
    error.args = (own.message,)
    return None


def _add_header(headers: Mapping[str, Payload], call_id: str, can_wait: bool) -> dict[str, Payload]:
    [header] = PayloadConverter.default.to_payloads([{"callId": call_id, "canWait": can_wait}])
    return {**headers, CALL_HEADER: header}
