"""Withdraws the request of a workflow that has stopped asking because it has ended.

The workflow cannot do that itself. It runs no code when it is terminated or times out. And if it completed only after a
withdrawal, it would lose the signals that arrive in between.
"""

import asyncio
import contextlib
import dataclasses
from typing import Literal

from temporalio import activity
from temporalio.client import Client

from .._ask import withdraw_abandoned
from .._options import Options
from .._threads import in_thread
from ._protocol import WAIT_SUFFIX

# The next question of a workflow that still waits needs some time on its way.
_MARGIN_SECONDS = 2
_SHUTDOWN_SECONDS = 5

# "unclear" if the workflow's next run may be about to ask for the same request.
_Finding = Literal["abandoned", "kept", "unclear"]


@dataclasses.dataclass(frozen=True)
class OpenRequest:
    id: str
    tool: str
    session: str
    options: Options
    info: activity.Info


class OpenRequests:
    """The requests about which the activities of a plugin have asked, by the ids of their calls."""

    def __init__(self, max_poll_seconds: float) -> None:
        self._delay = max_poll_seconds + _MARGIN_SECONDS
        self._requests: dict[str, tuple[asyncio.TimerHandle, Client, OpenRequest]] = {}
        # The event loop keeps only weak references to its tasks.
        self._checks: set[asyncio.Task[None]] = set()

    def add(self, call_id: str, client: Client, request: OpenRequest) -> None:
        async def check_now() -> None:
            finding = await _check(client, request)
            if finding == "unclear" and call_id not in self._requests:
                self.add(call_id, client, request)

        def start_check() -> None:
            self.delete(call_id)
            check = asyncio.create_task(check_now())
            self._checks.add(check)
            check.add_done_callback(self._checks.discard)

        self.delete(call_id)
        timer = asyncio.get_running_loop().call_later(self._delay, start_check)
        self._requests[call_id] = (timer, client, request)

    def renew(self, call_id: str) -> None:
        """Notes that the workflow still waits, although Mandate has not answered."""
        if call_id in self._requests:
            _, client, request = self._requests[call_id]
            self.add(call_id, client, request)

    def delete(self, call_id: str) -> None:
        if call_id in self._requests:
            timer, _, _ = self._requests.pop(call_id)
            timer.cancel()

    async def flush(self) -> None:
        """Checks at once, because the worker stops."""

        async def check_all() -> None:
            for _, client, request in list(self._requests.values()):
                await _check(client, request)

        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(check_all(), _SHUTDOWN_SECONDS)


async def _check(client: Client, request: OpenRequest) -> _Finding:
    try:
        finding = await _inspect_caller(client, request)
        if finding == "abandoned":
            reason = "The workflow has ended."
            await in_thread(withdraw_abandoned, request.options, request.id, request.session, reason)
    except Exception:
        # A request that stays open executes nothing.
        return "kept"
    return finding


async def _inspect_caller(client: Client, request: OpenRequest) -> _Finding:
    info = request.info
    if not info.workflow_id:
        standalone = await client.get_activity_handle(info.activity_id).describe()
        return "kept" if standalone.close_time is None else "abandoned"
    latest = await client.get_workflow_handle(info.workflow_id).describe()
    if latest.close_time is not None:
        return "abandoned"
    if latest.run_id == info.workflow_run_id:
        return "kept"
    # After a reset or a continue-as-new, the next run may wait for the same request.
    names = [each.activity_type.name for each in latest.raw_description.pending_activities]
    if request.tool in names or request.tool + WAIT_SUFFIX in names:
        return "kept"
    # It has neither activity during its first workflow task, and during the one between the two.
    return "unclear" if latest.raw_description.HasField("pending_workflow_task") else "abandoned"
