"""Sends reports in the background, until Mandate answers."""

import collections
import contextlib
import dataclasses
import json
import threading
import time

from ._connection import DEFAULT_RETRY_SECONDS, Connection
from ._context import LookUp
from ._errors import CallError, NoRouteError, to_reason
from ._json import encode
from ._outage import NoAnswerError
from ._warnings import warn, warn_once

_MAX_REPORTS = 10_000
_MAX_BYTES = 64 * 1024 * 1024
_KEEP_SECONDS = 3_600
_FIRST_DELAY_SECONDS = 0.5
_LONGEST_DELAY_SECONDS = 5
# A program that ends waits this long for a server that stays silent.
_PATIENCE_SECONDS = 5


@dataclasses.dataclass
class Report:
    connection: Connection
    path: str
    data: bytes
    subject: str
    """Names the report in warnings, such as `the outcome of action 7`."""
    bare_data: bytes | None = None
    """The same without the tool's result, in case that is refused or doesn't fit."""
    look_up: LookUp | None = None
    """The facts of a watched call, which may not be ready yet."""
    made_at: float = dataclasses.field(default_factory=time.monotonic)


class ReportQueue:
    """The reports for one server, which are sent one at a time. Resending them never keeps the process alive."""

    def __init__(self, is_ordered: bool) -> None:
        self.is_ordered = is_ordered
        self.reports: collections.deque[Report] = collections.deque()
        self.size = 0
        self.changed = threading.Condition()
        self.sender: threading.Thread | None = None
        self.keeper: threading.Thread | None = None
        self.answers = 0
        self.failures = 0
        # Zero until the first failure, and again once the queue is empty.
        self.delay = 0.0
        self.is_hurried = False
        self.ended_at: float | None = None
        self.last_warning = ""

    def send(self, report: Report) -> None:
        """Sends a new report. A program that ends waits for this first try."""
        with self.changed:
            self._add(report)
            if self.keeper is None:
                keeper = threading.Thread(target=self._keep_alive, name="mandate-first-try", daemon=False)
                keeper.start()
                self.keeper = keeper

    def resend(self, report: Report) -> None:
        """Takes a report that Mandate hasn't answered."""
        with self.changed:
            self.delay = self.delay or _FIRST_DELAY_SECONDS
            self._add(report)

    def flush(self) -> None:
        """Sends the reports now, and waits for as long as Mandate keeps answering."""
        with self.changed:
            if self.delay and self.reports:
                # The sender may hang on a dead connection, although Mandate is back. At exit, no thread can start.
                with contextlib.suppress(RuntimeError):
                    self._start_sender()
            self._wait_while_answered()

    def warn_of_unsent(self) -> None:
        with self.changed:
            for report in self.reports:
                self._warn_of_drop(report, "the process ended before Mandate answered.")

    def _keep_alive(self) -> None:
        with self.changed:
            self._wait_while_answered()
            self.keeper = None

    def _wait_while_answered(self) -> None:
        failures = self.failures
        self.is_hurried = True
        self.changed.notify_all()
        while self.reports and self.failures == failures:
            if not self._await_try():
                return

    def _await_try(self) -> bool:
        tries = self.answers + self.failures
        timeout = _PATIENCE_SECONDS if self.delay else None
        return self.changed.wait_for(lambda: self.answers + self.failures > tries, timeout)

    def _add(self, report: Report) -> None:
        if len(self.reports) >= _MAX_REPORTS:
            return self._warn_of_drop(report, f"{_MAX_REPORTS} reports are already waiting.")
        if self.size + len(report.data) > _MAX_BYTES and report.data != report.bare_data:
            reason = f"the waiting reports would exceed {_MAX_BYTES // 1024**2} MB."
            if report.bare_data is None:
                return self._warn_of_drop(report, reason)
            warn(f"{report.subject} is kept without its result: {reason}")
            report.data = report.bare_data
        if self.sender is None:
            self._start_sender()
        self.reports.append(report)
        self.size += len(report.data)

    def _start_sender(self) -> None:
        sender = threading.Thread(target=self._send_all, name="mandate-reports", daemon=True)
        sender.start()
        self.sender = sender

    def _is_replaced(self) -> bool:
        return self.sender is not threading.current_thread()

    def _send_all(self) -> None:
        while report := self._find_next():
            try:
                self._deliver(report)
            except Exception as error:
                if is_unanswered(error):
                    self._keep(report, error)
                    continue
                warn_once(describe_loss(report.subject, to_reason(error)))
            with self.changed:
                # A sender that was replaced may still get the first answer.
                if self.reports and self.reports[0] is report:
                    self.size -= len(self.reports.popleft().data)
                    self.answers += 1
                    self.changed.notify_all()

    def _find_next(self) -> Report | None:
        with self.changed:
            if self._is_replaced():
                return None
            if self.reports:
                return self.reports[0]
            self.sender, self.delay = None, 0.0
            return None

    def _deliver(self, report: Report) -> None:
        connection, data = report.connection, self._add_facts(report)
        timeout = DEFAULT_RETRY_SECONDS if self.delay else _PATIENCE_SECONDS
        # A longer patience than the default is meant for a slow server.
        if connection.retry_seconds > DEFAULT_RETRY_SECONDS:
            timeout = connection.retry_seconds
        try:
            connection.send(report.path, data, timeout)
        except CallError as error:
            if is_unanswered(error) or report.bare_data is None:
                raise
            connection.send(report.path, report.bare_data, timeout)

    def _add_facts(self, report: Report) -> bytes:
        look_up = report.look_up
        if look_up is None:
            return report.data
        facts = look_up.wait(self._is_overdue)
        if look_up.error:
            warn_once(look_up.explain())
        return encode({**json.loads(report.data), **facts}) if facts else report.data

    def _is_overdue(self) -> bool:
        """Returns whether the program has ended more than a second ago."""
        if self.ended_at is None and not threading.main_thread().is_alive():
            self.ended_at = time.monotonic()
        return self.ended_at is not None and time.monotonic() > self.ended_at + 1

    def _keep(self, failed: Report, error: Exception) -> None:
        """Waits until the next try is due."""
        with self.changed:
            if self._is_replaced():
                return
            if not self.delay:
                self._warn(describe_resending(failed.subject, error))
            if not self.is_ordered:
                # One report that always fails must not hold up the others.
                self.reports.rotate(-1)
            self._sift()
            self.delay = min(2 * self.delay, _LONGEST_DELAY_SECONDS) or _FIRST_DELAY_SECONDS
            self.failures += 1
            self.is_hurried = False
            self.changed.notify_all()
        time.sleep(_FIRST_DELAY_SECONDS)
        with self.changed:
            self.changed.wait_for(lambda: self.is_hurried, self.delay - _FIRST_DELAY_SECONDS)

    def _sift(self) -> None:
        """Drops the expired reports, and adds the facts that have arrived, which count towards the size."""
        now, reports = time.monotonic(), self.reports
        self.reports, self.size = collections.deque(), 0
        for report in reports:
            if report.look_up and report.look_up.has_ended():
                # A look-up also holds on to the framework's run.
                report.data, report.look_up = self._add_facts(report), None
            if now < report.made_at + max(_KEEP_SECONDS, report.connection.retry_seconds):
                self._add(report)
            else:
                self._warn_of_drop(report, "Mandate hasn't answered for an hour.")

    def _warn_of_drop(self, report: Report, reason: str) -> None:
        # A try may have arrived, although its answer didn't.
        self._warn(f"{report.subject} may not be recorded: {reason}")

    def _warn(self, text: str) -> None:
        """One line stands for all the watched calls that an outage loses."""
        if text != self.last_warning:
            warn(text)
        self.last_warning = text


def is_unanswered(error: BaseException) -> bool:
    """Some proxies answer 404 while Mandate is down."""
    if isinstance(error, (NoAnswerError, NoRouteError)):
        return True
    return isinstance(error, CallError) and error.status == "unreachable"


def describe_resending(subject: str, error: BaseException) -> str:
    return f"{subject} is not confirmed yet, and is resent in the background: {to_reason(error)}"


def describe_loss(subject: str, reason: str) -> str:
    return f"{subject} is not recorded: {reason}"
