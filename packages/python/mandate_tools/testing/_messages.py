"""What a model reads. The sentences are the server's, because a test may show them to a real model."""

from ._actions import Fields, to_json_text

_PROMISE_NOTHING = "and promise nothing until you are told the result."
_MAX_LISTED_CALLS = 20
_SECOND_IS_CHECKED = "a person will check whether a second one was meant."
_MAY_BE_OUTDATED = "The same call ran earlier in this conversation, but its result may no longer apply."
_NO_REPEAT = "Do not repeat the call."
_REPEAT = "Continue with other work, and make exactly the same call again later."
_REPEAT_IF_MEANT = "Only if a second one was meant, make exactly the same call again later."

NO_OTHER_WAY = "do not try to do the same in another way."
TELL_NOT_REPEATED = "Tell the user that it was not repeated, and only what you know of its earlier result."
TELL_FAILURE = "Tell the user that it could not be done."

# By the state of the call that the model may have duplicated.
_REVIEWS = {
    None: "Pending review. Nothing has been done yet. A person will review this and may decline it. "
    f"Tell the user only that it is under review, {_PROMISE_NOTHING}",
    "done": "Already ran: the same call ran earlier in this conversation. It was not run a second time; "
    f"{_SECOND_IS_CHECKED} {TELL_NOT_REPEATED}",
    "running": "In progress: the same call was started earlier in this conversation, and has not finished. "
    f"It was not started a second time; {_SECOND_IS_CHECKED} "
    f"Tell the user only that it is in progress, {_PROMISE_NOTHING}",
    "unknown": "Outcome unknown: the same call was started earlier in this conversation, and may or may not have been "
    f"done. It was not started a second time; {_SECOND_IS_CHECKED} "
    f"Tell the user only that it is being checked, {_PROMISE_NOTHING}",
    "open": "Still pending. Nothing has been done yet. The same call was made earlier in this conversation, and "
    f"{_SECOND_IS_CHECKED} Tell the user only that it is still pending, {_PROMISE_NOTHING}",
    "rejected": "Pending review. Nothing has been done. A person declined the same call earlier in this conversation, "
    f"and may decline it again. Tell the user only that it is under review again, {_PROMISE_NOTHING}",
    "outdated": f"Pending review. Nothing has been done this time. {_MAY_BE_OUTDATED} A person will check whether it "
    f"should run again. Tell the user only that it is under review, {_PROMISE_NOTHING}",
}

# The bad news comes first.
_WITHDRAWALS = {
    "tooLate": "Too late to cancel: {} has already run, or is running.",
    "continuing": "Not cancelled: {} was also requested elsewhere, and may still be done.",
    "withdrawn": "Cancelled: {} was not done, and will not be.",
}


def explain_review(action_id: str, is_later: bool, earlier: str | None) -> str:
    repeat = _REPEAT if earlier in (None, "rejected") else _REPEAT_IF_MEANT
    return f"{_REVIEWS[earlier]} {_NO_REPEAT if is_later else repeat} (request {action_id})"


def explain_retry_delay(action_id: str) -> str:
    return (
        "Delayed. Nothing has been done yet, because of a temporary failure. It will be tried again automatically. "
        f"Tell the user only that it is delayed, {_PROMISE_NOTHING} {_NO_REPEAT} (action {action_id})"
    )


def explain_turn(action_id: str) -> str:
    return (
        "Delayed. Nothing has been done yet: an earlier call of this conversation has to finish first. "
        f"It will be tried again automatically. Tell the user only that it is delayed, {_PROMISE_NOTHING} "
        f"{_NO_REPEAT} (action {action_id})"
    )


def explain_busy_tool(action_id: str) -> str:
    return (
        "Not done yet, because another call of this tool is still running. "
        f"Make exactly the same call again. (action {action_id})"
    )


def explain_running(action_id: str) -> str:
    return (
        "In progress: the same call is already running, and was not started a second time. "
        f"Tell the user only that it is in progress, {_PROMISE_NOTHING} {_REPEAT} (action {action_id})"
    )


def explain_unknown_outcome(action_id: str, error: str) -> str:
    return (
        f"Outcome unknown. This may or may not have been done: {error} It will not be repeated until a person has "
        "checked. If the error plainly refuses the call, correct the arguments or tell the user what it says. "
        f"Otherwise tell the user only that it is being checked, and {NO_OTHER_WAY} (action {action_id})"
    )


def advise_on_rejection(earlier: str | None) -> str:
    """Says what to tell the user about a rejection. That of a duplicate doesn't undo the first call."""
    if earlier in (None, "rejected"):
        return f"Tell the user that it was declined, and {NO_OTHER_WAY}"
    if earlier == "outdated":
        return f"{_MAY_BE_OUTDATED} Tell the user that it was declined this time, and {NO_OTHER_WAY}"
    first = "The earlier one has run." if earlier == "done" else "This does not affect the earlier one."
    return (
        f"The same call was made earlier in this conversation. {first} "
        f"Tell the user that only the second one was declined, and {NO_OTHER_WAY}"
    )


def name_call(tool: str, arguments: Fields | None) -> str:
    return f"the call {tool} {to_json_text(arguments)[:500]}" if arguments else f"the call {tool}"


def explain_withdrawal(results: dict[str, list[Fields]], still_open: list[Fields]) -> str:
    sentences = [
        sentence.format(name_call(call["tool"], call.get("input")))
        for result, sentence in _WITHDRAWALS.items()
        for call in results[result]
    ]
    if not sentences:
        return "Nothing was cancelled, because no call is waiting. Tell the user that there was nothing to cancel."
    advice = "Tell the user that it is cancelled" + (", and what is still open." if still_open else ".")
    if len(results["withdrawn"]) < len(sentences):
        advice = "Tell the user what could not be cancelled, and do not make another call in its place."
    for call in still_open:
        name = name_call(call["tool"], call.get("input"))
        sentences.append(f"Still open: {name} was not withdrawn, and may still be done.")
    return " ".join([*sentences, advice])


def explain_unknown_id(waiting: list[Fields]) -> str:
    opening = "Nothing was cancelled: this conversation has no call with that ID"
    if not waiting:
        return f"{opening}, and no call is waiting. Tell the user that nothing was cancelled."
    listed = " ".join(
        f"Still open: {name_call(call['tool'], call.get('input'))} (ID {call['actionId']})."
        for call in waiting[-_MAX_LISTED_CALLS:]
    )
    advice = "If the user means one of these, try again with its ID. Otherwise tell them that nothing was cancelled."
    return f"{opening}. {listed} {advice}"
