"""Sends the reports of watched calls in the background."""

from __future__ import annotations

import collections
import os
import threading
import time

from ._connection import RETRY_SECONDS, Connection, Fields
from ._context import LookUp
from ._errors import to_text
from ._json import encode
from ._texts import read_reason
from ._warnings import warn_once

_MAX_REPORTS = 10_000
# A program that ends waits this long for a server that stays silent.
_REPORT_SECONDS = 5


def flush_reports() -> None:
    """Sends the reports of watched calls. Only needed before os._exit, or before a serverless function returns."""
    report_queue.flush()


def warn_unrecorded(reason: object) -> None:
    warn_once(f"a watched call is not recorded: {read_reason(to_text(reason))}")


class _ReportQueue:
    """Keeps the order of the reports, which decides what counts as a repeat."""

    def __init__(self) -> None:
        self.waiting: collections.deque[tuple[Connection, Fields, LookUp, float]] = collections.deque()
        self.lock = threading.Lock()
        self.thread: threading.Thread | None = None
        self.is_flushing = False
        self.ended_at: float | None = None

    def add(self, connection: Connection, body: Fields, look_up: LookUp) -> None:
        with self.lock:
            if len(self.waiting) >= _MAX_REPORTS:
                raise RuntimeError(f"{_MAX_REPORTS} reports are waiting.")
            self.waiting.append((connection, body, look_up, time.monotonic() + connection.retry_seconds))
            if self.thread is None:
                # No daemon, so that a short program's reports arrive.
                thread = threading.Thread(target=self._send_all, name="mandate-reports", daemon=False)
                thread.start()
                self.thread = thread

    def flush(self) -> None:
        thread, self.is_flushing = self.thread, True
        if thread:
            thread.join()
        self.is_flushing = False

    def _is_overdue(self) -> bool:
        """Returns whether the program has ended more than a second ago."""
        if self.ended_at is None and not threading.main_thread().is_alive():
            self.ended_at = time.monotonic()
        return self.ended_at is not None and time.monotonic() > self.ended_at + 1

    def _send_all(self) -> None:
        is_away = False
        while True:
            with self.lock:
                if not self.waiting or (is_away and (self.is_flushing or not threading.main_thread().is_alive())):
                    self.thread = None
                    return
                connection, body, look_up, give_up_at = self.waiting[0]
            is_away = not self._send(connection, body, look_up)
            if not is_away or time.monotonic() >= give_up_at:
                self.waiting.popleft()
            if is_away and self.waiting:
                time.sleep(RETRY_SECONDS)

    def _send(self, connection: Connection, body: Fields, look_up: LookUp) -> bool:
        """Returns False if Mandate does not answer."""
        try:
            data = encode({**body, **look_up.wait(self._is_overdue)})
            if look_up.error:
                warn_once(look_up.explain())
            # A longer patience than the default is meant for a slow server.
            seconds = connection.retry_seconds if connection.retry_seconds > 20 else _REPORT_SECONDS
            if connection.send("/watched", data, seconds) is None:
                warn_unrecorded(connection.explain_failure())
                return False
        except Exception as error:
            warn_unrecorded(error)
        return True


report_queue = _ReportQueue()
if hasattr(os, "register_at_fork"):
    # A child has neither the thread nor the duty to send its parent's reports.
    os.register_at_fork(after_in_child=report_queue.__init__)
