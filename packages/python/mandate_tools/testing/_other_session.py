"""What a session may know of an action that it only shares through its key."""

from ._actions import Action, Fields
from ._messages import NO_OTHER_WAY, TELL_FAILURE

REQUESTED_ELSEWHERE = "It was requested in another conversation, so the details are not available here."
TELL_DONE_ELSEWHERE = "Tell the user only that it has already run, and was not repeated."


def withhold_outcome(answer: Fields, action: Action) -> Fields:
    named = {"status": answer["status"], "id": action.id}
    match answer["status"]:
        case "done":
            opening = "Already ran: this call ran earlier, and was not run a second time."
            message = f"{opening} {REQUESTED_ELSEWHERE} {TELL_DONE_ELSEWHERE}"
            return {**named, "at": answer["at"], "isReplay": False, "message": message}
        case "unknown":
            opening = "Outcome unknown. This may or may not have been done."
            advice = f"Tell the user only that it is being checked, and {NO_OTHER_WAY}"
            message = f"{opening} {REQUESTED_ELSEWHERE} {advice} (action {action.id})"
            return {**named, "error": REQUESTED_ELSEWHERE, "message": message}
        case "rejected":
            advice = f"Tell the user that it was declined, and {NO_OTHER_WAY}"
            return {**named, "message": f"Not done: this call was declined. {REQUESTED_ELSEWHERE} {advice}"}
        case "failed" if not action.has_ended_withdrawn:
            return {**named, "message": f"Not done: this call has failed. {REQUESTED_ELSEWHERE} {TELL_FAILURE}"}
        case _:
            return answer
