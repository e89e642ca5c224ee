"""Tells Mandate how an attempt has ended. These functions block, and never raise."""

from __future__ import annotations

import contextlib
from typing import Any, Literal

from ._call import Attempt
from ._connection import Fields, to_action_path
from ._errors import CallError
from ._json import to_json
from ._older_servers import TooOldError
from ._stored import to_stored
from ._warnings import warn_once

_LATER_FIELDS = ("session", "tool", "callId", "input", "hints")

RetryAnswer = Literal["confirmed", "refused", "unanswered"]


def report_outcome(attempt: Attempt, action_id: str, **report: Any) -> None:
    """The caller needs the result even if Mandate is unreachable, which then records an unknown outcome."""
    try:
        _post_outcome(attempt, action_id, to_json(to_stored(report)))
    except Exception as error:
        if isinstance(error, CallError) and error.status == "unreachable":
            return
        # The outcome matters more than a result that is too large or isn't JSON.
        with contextlib.suppress(CallError):
            _post_outcome(attempt, action_id, {"outcome": report["outcome"]})


def report_temporary_failure(attempt: Attempt, action_id: str, error: str, makes_due: bool) -> RetryAnswer:
    """Returns whether the call gets another attempt. With `makes_due`, `run_approved` makes that attempt."""
    report: Fields = {"outcome": "failed", "error": error, "temporary": True}
    if makes_due:
        report["later"] = {name: attempt.body[name] for name in _LATER_FIELDS if name in attempt.body}
    try:
        return "confirmed" if "retryAt" in _post_outcome(attempt, action_id, report) else "refused"
    except CallError as refusal:
        if refusal.status == "unreachable":
            return "unanswered"
        if isinstance(refusal, TooOldError):
            warn_once("this Mandate is too old to retry a temporary failure, so the failure is final. Upgrade it.")
        report_outcome(attempt, action_id, outcome="failed", error=error)
        return "refused"


def _post_outcome(attempt: Attempt, action_id: str, report: Fields) -> Fields:
    return attempt.connection.post(to_action_path(action_id, "outcome"), {"attempt": attempt.id, **report})
