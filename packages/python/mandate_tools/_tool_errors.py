"""Records an error of a tool, and describes it for the model."""

from ._call import Attempt
from ._errors import CallError, LaterError, NothingHappened, TemporaryError, to_text
from ._outcome_report import report_outcome, report_temporary_failure
from ._texts import (
    describe_delay,
    describe_failure,
    describe_reversible_failure,
    describe_temporary_failure,
    describe_unconfirmed_delay,
    describe_unknown,
)


def report_tool_error(
    attempt: Attempt, action_id: str, error: BaseException, *, is_reversible: bool, can_delay: bool
) -> CallError:
    """Returns what the caller must learn. Without `can_delay`, it couldn't be told about an automatic retry."""
    options, text = attempt.options, to_text(error)
    failure = options.classify_error(error)
    is_hidden = attempt.call.hides_errors and not isinstance(error, NothingHappened)
    shown = "the tool raised an error" if is_hidden else text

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
