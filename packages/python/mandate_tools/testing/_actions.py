"""The actions of the fake, and which of them answers a call."""

import copy
import dataclasses
import datetime
import itertools
import json
import time
import uuid
from collections.abc import Sequence
from typing import Any, Literal

from ._types import RecordedCall, RecordedStatus

Fields = dict[str, Any]

# Orders approvals and claims, also while a test has frozen the time.
tick = itertools.count(1).__next__


@dataclasses.dataclass(frozen=True)
class Moment:
    """When a call was made."""

    at: float = dataclasses.field(default_factory=lambda: time.time())
    order: int = dataclasses.field(default_factory=tick)


@dataclasses.dataclass(frozen=True)
class ToolCall:
    """The body of a call, with its defaults."""

    session: str
    tool: str
    input: Fields
    call_id: str | None = None
    attempt: str | None = None
    key: str | None = None
    context: Fields | None = None
    context_failed: bool = False
    edits: Fields | None = None
    repeatable: bool | str = False
    remarks: bool | list[str] | None = None
    from_program: bool = False
    later: bool = False
    hints: Fields | None = None
    due_id: str | None = None
    store: bool = True
    timeout_seconds: int = 60
    wait_seconds: float = 0

    @property
    def waits_alone(self) -> bool:
        """Whether duplicate calls with other call IDs are separate calls, even while they wait."""
        return self.later and self.repeatable is True and self.key is None

    @property
    def is_poll(self) -> bool:
        """A poll continues an earlier wait, which may have been withdrawn since."""
        return self.attempt is None and self.wait_seconds > 0

    def equals(self, other: ToolCall) -> bool:
        if self.tool != other.tool or self.key != other.key:
            return False
        return self.key is not None or (self.session == other.session and is_same(self.input, other.input))

    def is_sibling(self, other: ToolCall) -> bool:
        return self.session == other.session and self.tool == other.tool

    def with_input(self, arguments: Fields) -> ToolCall:
        return dataclasses.replace(self, input=arguments)


@dataclasses.dataclass(eq=False)
class Action:
    """What duplicate calls share."""

    call: ToolCall
    """The call that has created the action."""
    status: RecordedStatus
    call_id: str | None
    context: Fields | None
    id: str = dataclasses.field(default_factory=lambda: str(uuid.uuid4()))
    made: Moment = dataclasses.field(default_factory=Moment)
    waiters: dict[str, ToolCall | Literal[False]] = dataclasses.field(default_factory=dict)
    """The sessions that share it: the call of one that has joined without `later`, or False if it has left."""
    edits: Fields | None = None
    show: Sequence[str] = ()
    changed_facts: Sequence[str] = ()
    """The facts whose change has caused this request."""
    earlier: str | None = None
    """The state of the call that this one may duplicate, when its request was opened."""
    may_repeat: bool = False
    """Set if an identical call had run, or may have, when its request was opened."""
    outdated: Action | None = None
    """The execution that it would repeat, because the result of that may no longer apply."""
    answered_ids: list[str] = dataclasses.field(default_factory=list)
    """The IDs of the calls that have received its result."""
    guidance: str | None = None
    """The changes that the test has requested."""
    rejected_at: int = 0
    warning: str | None = None
    """For the developer."""
    approved_at: int | None = None
    """When the test has approved it, on the clock of `tick`."""
    warned_of: Sequence[ToolCall] = ()
    """The possible duplicates that were approved already when its request was opened."""
    claimed_at: int = 0
    awaited_since: float | None = None
    holder: str | None = None
    """The attempt that has claimed it, or that has read of its end."""
    claimer: ToolCall | None = None
    ran_at: float = 0
    is_reversible: bool = False
    has_result: bool = False
    result: Any = None
    error: str | None = None
    is_settled: bool = False
    is_replaced: bool = False
    """Set if no call gets its answer from this action any more."""
    is_superseded: bool = False
    """Set if a call with other facts has taken its place."""
    told_to: str | None = None
    """The attempt that has read of its withdrawal."""
    is_interrupted: bool = False
    """Set if its tool was never started or failed temporarily, so that the next duplicate call can use the approval."""
    attempt: int | None = None
    """The number of this attempt, once the call has failed temporarily."""
    retry_at: float | None = None
    """Set after a temporary failure: when a call with `later` is tried again."""
    is_withdrawn_by_agent: bool = False
    """Also set on a running action, which then gets no further attempt."""
    replacement: Action | None = None
    """The action that continues its call."""
    would: str | None = None
    watched_outcome: str | None = None

    @property
    def is_unclaimed(self) -> bool:
        return self.status in ("waiting", "approved")

    @property
    def may_have_run(self) -> bool:
        return self.status in ("running", "unknown", "done")

    @property
    def would_have_run(self) -> bool:
        """Whether the gate would have let a watched call run, and it may have had an effect."""
        return self.would in ("allow", "ask") and self.watched_outcome != "failed"

    @property
    def can_be_repeated(self) -> bool:
        keeps_approval = self.is_replaceable and self.approved_at is not None
        return self.may_have_run or self.is_unclaimed or self.status == "rejected" or keeps_approval

    @property
    def has_ended_withdrawn(self) -> bool:
        return self.is_withdrawn_by_agent and not self.may_go_on and not self.may_have_run

    @property
    def is_replaceable(self) -> bool:
        """Whether it was interrupted, and no other action continues its call yet."""
        return self.is_interrupted and self.replacement is None

    @property
    def awaits_retry(self) -> bool:
        return self.is_replaceable and self.retry_at is not None

    @property
    def may_go_on(self) -> bool:
        """Whether this action, or one that replaces it, may still have an effect."""
        return self.is_unclaimed or self.status in ("running", "unknown") or self.is_replaceable

    @property
    def session(self) -> str:
        """The session that has claimed it, or else the one that has requested it."""
        return (self.claimer or self.call).session

    @property
    def arguments(self) -> Fields:
        """The arguments that the tool gets."""
        return {**self.call.input, **(self.edits or {})}

    def find_current(self) -> Action:
        """Returns the action that continues the call by now."""
        return self.replacement.find_current() if self.replacement else self

    def is_owner(self, session: str) -> bool:
        return session in (self.call.session, self.session)

    def list_waiters(self) -> list[str]:
        """Returns the sessions that wait for it, apart from those that only have a due call."""
        return [session for session, joined in {self.session: True, **self.waiters}.items() if joined is not False]

    def to_record(self) -> RecordedCall:
        call = self.call
        retry_at = format_time(self.retry_at) if self.retry_at is not None and self.is_replaceable else None
        details = (call.key, self.context, self.edits, self.result, self.error, self.would, self.attempt, retry_at)
        return copy.deepcopy(RecordedCall(self.id, self.status, call.session, call.tool, call.input, *details))


def format_time(seconds: float) -> str:
    moment = datetime.datetime.fromtimestamp(seconds, datetime.UTC)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def is_same(one: Any, other: Any) -> bool:
    """Compares JSON. Python's own comparison takes True for 1."""
    return to_sorted_json(one) == to_sorted_json(other)


def to_sorted_json(value: Any) -> str:
    return to_json_text(value, sort_keys=True)


def to_json_text(value: Any, sort_keys: bool = False) -> str:
    """Writes JSON as the server does, for which 9.0 is 9."""
    whole = json.loads(json.dumps(value), parse_float=_parse_number)
    return json.dumps(whole, sort_keys=sort_keys, ensure_ascii=False, separators=(",", ":"))


def _parse_number(text: str) -> float:
    number = float(text)
    return int(number) if number.is_integer() else number


def find_changes(before: Fields, after: Fields) -> Fields | None:
    """Returns the arguments of `after` that differ from those of `before`, or None if there are none."""
    return {
        name: value for name, value in after.items() if name not in before or not is_same(value, before[name])
    } or None


def choose_action(actions: list[Action], call: ToolCall, joined: Action | None) -> Action | None:
    """Returns the action of a duplicate call that would answer this one."""
    equal = list_equal(actions, call)
    of_id = [each for each in reversed(equal) if each.call_id == call.call_id]
    unended = [each for each in equal if each.is_unclaimed or each.status in ("running", "unknown")]
    latest = equal[-1:]
    candidates = [*of_id, *unended, *([joined] if joined else []), *latest] if call.repeatable else latest
    return next((each for each in candidates if _answers(each, call, joined)), None)


def list_equal(actions: list[Action], call: ToolCall) -> list[Action]:
    return [each for each in actions if each.status not in ("watched", "denied") and each.call.equals(call)]


def list_executions(actions: list[Action], call: ToolCall) -> list[Action]:
    """Returns the actions that have executed the arguments of a call, or may have."""
    return [each for each in actions if each.may_have_run and each.call.with_input(each.arguments).equals(call)]


def _answers(action: Action, call: ToolCall, joined: Action | None) -> bool:
    is_own = action.call_id == call.call_id
    if action.has_ended_withdrawn:
        return action is joined or (is_own and action.told_to in (None, call.attempt))
    if action.is_replaced:
        return False
    if call.waits_alone and action.is_unclaimed and not is_own:
        return False
    if action.status == "rejected":
        # A rejection does not cover other arguments under the same key.
        return is_same(action.call.input, call.input)
    if action.status in ("running", "done"):
        return not call.repeatable or is_own
    if action.status in ("failed", "expired", "withdrawn"):
        # A call reads such an end once. If the model then calls again, it starts anew.
        return action is joined or (is_own and action.holder in (None, call.attempt))
    return True
