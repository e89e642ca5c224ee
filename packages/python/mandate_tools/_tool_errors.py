"""Records an error of a tool, and describes it for the model."""

import socket
from typing import Literal

from ._call import Attempt
from ._errors import CallError, LaterError, NothingHappened, TemporaryError, to_text
from ._outcome_report import report_outcome, report_temporary_failure
from ._results.lost_answer import refusal_reports_lost_answer
from ._results.returned_error import ReturnedError, describe_answer
from ._texts import (
    describe_delay,
    describe_failure,
    describe_reversible_failure,
    describe_temporary_failure,
    describe_unconfirmed_delay,
    describe_unknown,
)
from ._warnings import warn, warn_once

_MAX_CAUSES = 10
_MAX_QUOTE = 200
_advised_tools: set[str] = set()


def report_tool_error(
    attempt: Attempt, action_id: str, error: BaseException, *, is_reversible: bool, can_delay: bool
) -> CallError:
    """Returns what the caller must learn. Without `can_delay`, it couldn't be told about an automatic retry."""
    options = attempt.options
    text = to_reported_text(error, stores_results=options.store)
    failure = classify_tool_error(attempt, error)
    is_hidden = attempt.call.hides_errors and not isinstance(error, NothingHappened)
    shown = "the tool raised an error" if is_hidden else to_text(error)

    if failure == "temporary":
        is_delayed = options.later and can_delay
        makes_due = is_delayed and attempt.call.due is None
        retry = report_temporary_failure(attempt, action_id, text, makes_due)
        if retry == "unanswered" and is_delayed:
            # Once Mandate has the report, `run_approved` runs the call.
            unconfirmed = LaterError("unreachable", describe_unconfirmed_delay(action_id), action_id)
            unconfirmed.may_have_arrived = True
            return unconfirmed
        # The host's next attempt asks Mandate, so it needs no confirmation.
        if retry == "refused" or (retry == "unanswered" and not attempt.call.is_retried):
            return CallError("failed", describe_failure(shown), action_id, is_tool_error=True)
        if is_delayed:
            # As an error of the tool, a framework could hide this, and the model would report a failure.
            return LaterError("waiting", describe_delay(action_id), action_id)
        return TemporaryError("failed", describe_temporary_failure(shown), action_id, is_tool_error=True)

    is_cancelled = not isinstance(error, Exception)
    if failure == "final":
        status, message = "failed", describe_failure(shown)
    elif is_reversible and not is_cancelled:
        status, message = "failed", describe_reversible_failure(shown)
    else:
        status, message = "unknown", describe_unknown(shown, action_id)
    # No model reads the outcome of a cancelled run.
    aborted = {"aborted": True} if options.later and is_cancelled else {}
    report_outcome(attempt, action_id, outcome=status, error=text, **aborted)
    return CallError(status, message, action_id, is_tool_error=True)


def classify_tool_error(attempt: Attempt, error: BaseException) -> Literal["final", "temporary"] | None:
    """A timeout wins over a mark, because `raise NothingHappened(str(error))` also passes on one after the effect."""
    failure = attempt.options.classify_error(error)
    if failure is None or not _reports_loss(error):
        return failure
    warn_once(
        f"an error of {attempt.tool} is marked as having had no effect, but it reports a timeout or a lost connection, "
        "so the mark is ignored. If the request was never sent, raise NothingHappened with a message that says so."
    )
    return None


def _reports_loss(error: BaseException) -> bool:
    if _never_connected(error):
        return False
    # Another field may be the only sign, as in `{"ok": False, "error": "upstream", "status": 504}`.
    details = [describe_answer(error.result)] if isinstance(error, ReturnedError) and not error.is_guessed else []
    return any(map(refusal_reports_lost_answer, [to_text(error), *details]))


def _never_connected(error: BaseException) -> bool:
    """Clients say "timed out" both before and after they have sent a request. Only the cause tells them apart."""
    cause: BaseException | None = error
    for _ in range(_MAX_CAUSES):
        # httpx and requests both use this name.
        if isinstance(cause, (ConnectionRefusedError, socket.gaierror)) or type(cause).__name__ == "ConnectTimeout":
            return True
        cause = getattr(cause, "__cause__", None)
    return False


def to_reported_text(error: BaseException, *, stores_results: bool) -> str:
    """Returns the text that Mandate gets. A guess may quote a real result, which may have to stay in this process."""
    is_guessed = isinstance(error, ReturnedError) and error.is_guessed
    return "The result looks like an error." if is_guessed and not stores_results else to_text(error)


def warn_of_unknown_result(attempt: Attempt, error: Exception) -> None:
    """The caller gets the result as usual, so nothing else tells the developer."""
    tool = attempt.tool
    problem = f"{tool} returned what looks like an error, so its outcome is unknown until an operator reconciles it."
    success = 'If it\'s a success, return a dictionary with "ok": True.'
    # nothing_happened can't clear a lost answer.
    if _reports_loss(error):
        warn_once(f"{problem} {success}")
        return
    if tool in _advised_tools:
        return
    _advised_tools.add(tool)

    text = to_text(error)
    quote = text if attempt.options.store and len(text) <= _MAX_QUOTE else "THE WHOLE TEXT"
    warn(
        f"{problem} If this result means that nothing changed, "
        f"pass the option nothing_happened=lambda error: str(error) == {quote!r}. "
        f"Match the whole text, because a success may contain the same words. {success}"
    )
