"""A rejection whose reason starts with `Request changes:` asks the model for a corrected call."""

import dataclasses
import re

from ._actions import Action, Fields
from ._answers import end_sentence
from ._remarks import list_alike


@dataclasses.dataclass(frozen=True)
class Correction:
    guidance: str
    tool: str
    may_be_made: bool
    """Whether the session has called the tool since."""

    def to_message(self, call: str | None = None) -> str:
        subject = f" to {call}" if call else ""
        request = f"A reviewer asked for changes{subject}: {end_sentence(self.guidance)}"
        if not self.may_be_made:
            return f"Not done yet. {request} Call {self.tool} again now, with those changes."
        return (
            f"This version was not done. {request} If you have already made the corrected call, do not make another. "
            f"Otherwise call {self.tool} again now, with those changes."
        )

    def to_answer(self, action: Action) -> Fields:
        return {"status": "rejected", "id": action.id, "message": self.to_message(), "requestedChanges": self.guidance}


def read_guidance(reason: str) -> str | None:
    found = re.fullmatch(r"Request changes:\s*(\S.*)", reason.strip(), re.IGNORECASE | re.DOTALL)
    return found[1] if found else None


def find_correction(actions: list[Action], action: Action) -> Correction | None:
    """Returns None if a copy of the call may have run, is open or was sent back first."""
    call = action.call
    if action.guidance is None or action.may_repeat:
        return None
    for copy in list_alike(actions, call, action):
        if copy.status != "rejected" or (copy.guidance and copy.rejected_at < action.rejected_at):
            return None
    since = [other.call for other in actions[actions.index(action) + 1 :] if other.status != "denied"]
    may_be_made = any(other.session == call.session and other.tool == call.tool for other in since)
    return Correction(action.guidance, call.tool, may_be_made)
