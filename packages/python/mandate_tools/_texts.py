"""What a model reads about a call.

The model turns these texts into its reply. So each one starts with the state of the world, avoids "approved" and
"executed" for what hasn't happened, says what to tell the user, and ends with its only id.
"""

NOT_DONE = "Not done: "
CORRECT_OR_TELL = "Correct the call if it has a mistake. Otherwise tell the user that it could not be done."
TELL_NOT_DONE = "Tell the user that it could not be done."

UNREACHABLE = (
    f"{NOT_DONE}the service that must permit this call is unavailable. Tell the user to try again later. Do not try it "
    "in another way."
)
# The model may be repeating a call that waits for approval.
UNREACHABLE_FOR_LATER = f"{UNREACHABLE} If the same was requested earlier, that request may still be carried out."
UNCONFIRMED = (
    "Not confirmed, because of a technical problem. This may still be carried out, or it may not. Tell the user only "
    "that you do not know yet whether it will go through, and to ask again in this conversation later. Do not try it "
    "in another way."
)
NOT_CANCELLED = (
    "Not cancelled: the service that must cancel the call is unavailable, so the call may still run. Tell the user "
    "that it is not cancelled and may still happen, and try to cancel it again later."
)
NOT_SET_UP = (
    f"{NOT_DONE}this tool is not set up correctly. Tell the user that this cannot be done right now. Do not try it in "
    "another way."
)
EARLIER_FAILURE = (
    f"{NOT_DONE}an earlier attempt at this call failed. Make the call again, or tell the user that it could not be "
    "done."
)
DONE_WITHOUT_RESULT = "Already ran. Its result is not available. Tell the user that it was not repeated."


def describe_failure(error: str, advice: str = CORRECT_OR_TELL) -> str:
    return f"{NOT_DONE}{_to_sentence(error)} {advice}"


def read_reason(message: str) -> str:
    """Returns a refusal without the words that are only for the model."""
    reason = message.removeprefix(NOT_DONE)
    return reason.removesuffix(f" {CORRECT_OR_TELL}").removesuffix(f" {TELL_NOT_DONE}")


def describe_temporary_failure(error: str) -> str:
    return (
        f"{NOT_DONE}{_to_sentence(error)} The failure is temporary, so make exactly the same call again shortly. If "
        "you stop trying, tell the user that it cannot be done right now."
    )


def describe_delay(action_id: str) -> str:
    return (
        "Delayed. Nothing has been done yet, because of a temporary failure. It will be tried again automatically. "
        "Tell the user only that it is delayed, and promise nothing until you are told the result. Do not repeat the "
        f"call. (action {action_id})"
    )


def describe_unconfirmed_delay(action_id: str) -> str:
    return (
        "Delayed. Nothing has been done yet, because of a temporary failure. It may still be tried again "
        "automatically. Tell the user only that it is delayed, and promise nothing. Do not make a different call for "
        f"the same purpose. (action {action_id})"
    )


def describe_reversible_failure(error: str) -> str:
    advice = "Correct the call if it has a mistake. Otherwise tell the user that it failed."
    return f"Failed: {_to_sentence(error)} {advice}"


def describe_unknown(error: str, action_id: str) -> str:
    return (
        f"Outcome unknown. This may or may not have been done: {_to_sentence(error)} It will not be repeated until a "
        "person has checked. If the error plainly refuses the call, correct the arguments or tell the user what it "
        "says. Otherwise tell the user only that it is being checked, and do not try to do the same in another way. "
        f"(action {action_id})"
    )


def describe_earlier_unknown(action_id: str | None) -> str:
    return (
        "Outcome unknown. An earlier attempt at this call may or may not have been done. It will not be repeated until "
        "a person has checked. Tell the user only that it is being checked, and do not try to do the same in another "
        f"way. (action {action_id})"
    )


def describe_duplicate(time: str) -> str:
    return (
        f"Already ran: the same call ran at {time}. It was not run a second time, and this is its earlier "
        "result. Tell the user what that result says."
    )


def _to_sentence(text: str) -> str:
    text = text.rstrip()
    return text if text.endswith((".", "!", "?")) else f"{text}."
