"""Everything that one fake Mandate knows."""

import copy
import dataclasses
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any

from ._actions import Action, Fields, Moment, ToolCall
from ._remarks import advise_on_remarks, summarize_earlier
from ._types import JudgedCall, Permission, RecordedCall, RecordedStatus, Verdict

Choice = Callable[[JudgedCall], Permission | Verdict | None]


@dataclasses.dataclass(eq=False)
class DueCall:
    """A call with `later` that had to wait. It is kept until its application has learned how it has ended."""

    id: str
    call: ToolCall
    action: Action
    first_action_id: str
    made: Moment
    own_end: Fields | None = None
    """Set if the call has ended without its action: a refusal, or the status "left" if others still wait for it."""
    keeps_turn_until: float | None = None
    """Set while pollers fail to run the call: until when it still holds up the later ones."""
    knows_unknown: bool = False
    poller: str | None = None
    leased_until: float = 0

    @property
    def is_leased(self) -> bool:
        return self.leased_until > time.time()

    @property
    def has_left(self) -> bool:
        return self.own_end is not None and self.own_end["status"] == "left"


@dataclasses.dataclass
class Turn:
    """The latest action of a tool whose calls take turns."""

    action: Action
    known_to: set[tuple[str, str | None]] = dataclasses.field(default_factory=set)
    """The calls that were sent to look up their facts after it had ended."""


class State:
    """Threads hold `changed` while they read or write it."""

    def __init__(self, timeout_seconds: float) -> None:
        self.timeout_seconds = timeout_seconds
        self.actions: list[Action] = []
        self.due_calls: dict[str, DueCall] = {}
        self.choices: list[Choice] = []
        # Set once the test chooses verdicts by a function.
        self.reads_facts = False
        self.turns: dict[str, Turn] = {}
        # What must fail the test, although a framework may have passed it only to the model.
        self.failures: list[BaseException] = []
        self.on_request: Callable[[RecordedCall], object] | None = None
        self.is_stopped = False
        self.changed = threading.Condition()
        self._opened: list[Action] = []

    def add(self, call: ToolCall, status: RecordedStatus) -> Action:
        action = Action(call, status, call.call_id, call.context)
        self.actions.append(action)
        return action

    def get(self, action_id: str | None) -> Action | None:
        return next((each for each in self.actions if each.id == action_id), None)

    def replace(self, before: Action, call: ToolCall) -> Action:
        """Returns a new action that continues another one, with its edits, its attempts and those who wait for it."""
        action = self.add(call, "approved")
        action.edits = before.edits
        action.attempt = before.attempt if before.retry_at is None else (before.attempt or 1) + 1
        action.waiters = dict(before.waiters)
        before.replacement = action
        for due in self.due_calls.values():
            if due.action is before:
                due.action = action
                due.knows_unknown = False
                due.keeps_turn_until = None
        return action

    def withdraw(self, action: Action, reason: str) -> None:
        """Ends an open action, so that a duplicate call is judged anew."""
        action.status = "withdrawn"
        action.error = reason
        action.is_replaced = True

    def add_due(self, action: Action, call: ToolCall, made: Moment) -> None:
        """Makes a call due, unless its session already waits for the action."""
        known = self.find_due(action, call.session)
        if known is None:
            due = DueCall(str(uuid.uuid4()), call, action, action.id, made)
            self.due_calls[due.id] = due
        elif known.own_end:
            known.call = call
            known.first_action_id = action.id
            known.own_end = None

    def list_due(self, session: str | None = None) -> list[DueCall]:
        """Returns the due calls of a session, or of all sessions, oldest first."""
        due_calls = [due for due in self.due_calls.values() if session in (None, due.call.session)]
        return sorted(due_calls, key=lambda due: due.made.order)

    def find_due(self, action: Action, session: str) -> DueCall | None:
        return next(
            (due for due in self.due_calls.values() if due.action is action and due.call.session == session), None
        )

    def mark_read(self, action: Action, session: str) -> None:
        """Records that a session has learned an outcome through its own call, so that no poller delivers it."""
        due = self.find_due(action, session)
        if due and action.status == "unknown":
            due.knows_unknown = True
        elif due:
            del self.due_calls[due.id]

    def judge(self, call: ToolCall, arguments: Fields) -> Verdict:
        """Returns the verdict of the latest choice that has one. Without one a call asks, as if no line matched."""
        for choose in reversed(self.choices):
            chosen: Any = choose(copy.deepcopy(JudgedCall(call.session, call.tool, arguments, call.context or {})))
            if chosen is None:
                continue
            verdict = chosen if isinstance(chosen, Verdict) else Verdict(chosen)
            if verdict.verdict in ("allow", "ask", "deny"):
                return verdict
            raise TypeError(f'The verdict for {call.tool} is {chosen!r}. Return "allow", "ask", "deny" or None.')
        return Verdict("ask")

    def ask(self, action: Action, verdict: Verdict, reworded: list[Action]) -> None:
        if action.status != "waiting":
            action.status = "waiting"
            action.show = verdict.show
            if reworded:
                action.warning = action.warning or advise_on_remarks(action.call)
            action.earlier = summarize_earlier(action, reworded)
            action.warned_of = [other.call for other in reworded if other.status not in ("waiting", "rejected")]
            self._opened.append(action)

    def announce_requests(self) -> None:
        """Passes new requests to the test. It decides only after the call has its answer, as a person would."""
        while self._opened:
            record = self._opened.pop(0).to_record()
            try:
                if self.on_request:
                    self.on_request(record)
            # pytest.fail raises no Exception.
            except BaseException as error:
                self.failures.append(error)

    def mark_overdue(self) -> None:
        """Makes the outcome of a call unknown if its tool has not ended in time."""
        for action in self.actions:
            seconds = action.claimer.timeout_seconds if action.claimer else 0
            if action.status == "running" and time.time() > action.ran_at + seconds:
                action.status = "unknown"
                action.error = f"The agent did not report the outcome within {seconds} seconds."

    def wait_for_change(self, until: float) -> None:
        """Waits until something may have changed, and at most until a time of `time.monotonic`."""
        # An outcome becomes overdue without any change.
        self.changed.wait(min(until - time.monotonic(), 0.25))
