"""Keeps the wait for a report from timing an activity out. Its workflow would take a payment for a failure."""

import asyncio
import math
import time
from collections.abc import Sequence
from typing import Any

from temporalio import activity
from temporalio.worker import ActivityOutboundInterceptor

# Mandate normally answers sooner, and then no heartbeat is needed.
_FIRST_BEAT_SECONDS = 0.25
_LONGEST_REPORT_SECONDS = 3_600


def get_report_seconds(info: activity.Info, started_at: float) -> float | None:
    """Returns how long a report may take: half of the time that the activity has left."""
    deadlines = [math.inf]
    if info.start_to_close_timeout:
        deadlines.append(started_at + info.start_to_close_timeout.total_seconds())
    if info.schedule_to_close_timeout:
        deadlines.append((info.scheduled_time + info.schedule_to_close_timeout).timestamp())
    half = (min(deadlines) - time.time()) / 2
    # After the timeout, only the report can still save the result.
    return half if 0 < half < _LONGEST_REPORT_SECONDS else None


class Heartbeats(ActivityOutboundInterceptor):
    """Sends heartbeats after the activity's own code. They repeat its details, from which a retry resumes."""

    details: Sequence[Any] | None = None
    timer: asyncio.TimerHandle | None = None

    def heartbeat(self, *details: Any) -> None:
        self.details = details
        super().heartbeat(*details)

    def after_activity(self) -> None:
        """The activity's own last heartbeat may be almost too old."""
        if timeout := self.info().heartbeat_timeout:
            interval = timeout.total_seconds() / 3
            self.timer = asyncio.get_running_loop().call_later(min(_FIRST_BEAT_SECONDS, interval), self._beat, interval)

    def stop(self) -> None:
        if self.timer:
            self.timer.cancel()

    def _beat(self, interval: float) -> None:
        # After an activity in a thread, `activity.heartbeat` would block the event loop.
        self.heartbeat(*(self.info().heartbeat_details if self.details is None else self.details))
        self.timer = asyncio.get_running_loop().call_later(interval, self._beat, interval)
