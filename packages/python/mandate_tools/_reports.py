"""The reports that are sent in the background."""

import atexit
import os

from ._connection import Connection, Fields
from ._context import LookUp
from ._errors import to_reason
from ._json import encode
from ._report_queue import Report, ReportQueue, describe_loss
from ._warnings import warn, warn_once

_WATCHED_CALL = "a watched call"

_queues: dict[tuple[str, bool], ReportQueue] = {}


def flush_reports() -> None:
    """Sends the reports of watched calls, and the outcomes that Mandate hasn't confirmed.

    Only needed before os._exit, or before a serverless function returns.
    """
    for queue in list(_queues.values()):
        queue.flush()


def report_watched(connection: Connection, body: Fields, look_up: LookUp) -> None:
    try:
        report = Report(connection, "/watched", encode(body), _WATCHED_CALL, look_up=look_up)
        _get_queue(connection.url, is_watched=True).send(report)
    except Exception as error:
        warn_unrecorded(error)


def resend(report: Report) -> None:
    """Keeps sending an outcome, or the news that a tool never started, until Mandate answers."""
    try:
        _get_queue(report.connection.url, is_watched=False).resend(report)
    except RuntimeError as error:
        # An interpreter that is shutting down starts no thread.
        warn(describe_loss(report.subject, to_reason(error)))


def warn_unrecorded(error: BaseException) -> None:
    warn_once(describe_loss(_WATCHED_CALL, to_reason(error)))


def _get_queue(url: str, is_watched: bool) -> ReportQueue:
    """Watched calls have their own queue, so that they can't crowd out outcomes. Their order decides what repeats."""
    key = (url, is_watched)
    return _queues.get(key) or _queues.setdefault(key, ReportQueue(is_ordered=is_watched))


def _warn_of_unsent() -> None:
    for queue in list(_queues.values()):
        queue.warn_of_unsent()


atexit.register(_warn_of_unsent)
if hasattr(os, "register_at_fork"):
    # A child has neither the threads nor the duty to send its parent's reports.
    os.register_at_fork(after_in_child=_queues.clear)
