"""A call, and how it is described to Mandate."""

import asyncio
import contextlib
import dataclasses
import inspect
import threading
import uuid
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from ._activity import refuse_workflow
from ._arguments import Arguments, apply_edits, copy_arguments
from ._connection import Connection, Fields
from ._due import DueCall
from ._errors import SetupError, invalid, to_text
from ._hints import MAX_HINTS_BYTES, list_differences
from ._hosts.adk import to_adk_chat_session
from ._json import encode, to_json
from ._options import Options, count_required
from ._task_calls import counts_task_attempts, number_in_task
from ._texts import TELL_NOT_DONE

_MAX_CALL_BYTES = 250_000


@dataclasses.dataclass(frozen=True)
class ModelCall:
    """One call that a model has made."""

    tool: str
    """The name in rules and requests."""
    input: Mapping[str, Any]
    call_id: str | None = None
    """The model's id of the call."""
    runtime: Any = None
    """The run's context, for the options `session` and `context`."""


@dataclasses.dataclass(frozen=True)
class CallResult:
    """How a call has ended that has a result."""

    result: Any
    """The result of a duplicate call that ran earlier has passed through JSON."""
    note: str | None = None
    """What the model must know besides the result: that the call was not repeated, or that an approver edited it."""


@dataclasses.dataclass(frozen=True)
class Call(ModelCall):
    """A call with all that an adapter knows about it."""

    alias: str | None = None
    """Another name of the tool, whose restrictions apply too."""
    thread: object = None
    """The framework's id of the conversation, which is the default session."""
    former: ModelCall | None = None
    """The call as a decorator on the tool's function describes it. Its outcome answers this call too."""
    to_json: Callable[[Any], Any] = to_json
    """Returns the arguments as rules and approvers read them."""
    edit: Callable[[Arguments, Arguments], Arguments] = apply_edits
    """Returns the arguments with the approvers' edits, and raises if the tool would refuse them."""
    validate_edit: Callable[[Arguments], Awaitable[None]] | None = None
    """Runs the tool's own validators, which may be async, on the edited arguments. Raises if they refuse them."""
    is_read: bool = False
    """Whether the tool's definition says that it changes nothing."""
    hides_errors: bool = False
    """Whether messages leave out the text of an exception, because no handler of the application can filter them."""
    is_from_model: bool = False
    """Whether a model has written the call, and so may repeat it in other words."""
    is_retried: bool = False
    """Whether the host makes the call again after it raises, as Temporal does."""
    get_report_seconds: Callable[[], float | None] | None = None
    """For a host with a deadline: returns how long a report may take, before it continues in the background."""
    outlasts_cancellation: bool = False
    """Whether the caller still gets the tool's outcome if it's cancelled during the report."""
    restore: Callable[[Any], Any] | None = None
    """Gives the stored result of a duplicate call its type."""
    to_hints: Callable[[], Fields] | None = None
    """With `later`: returns what the adapter needs to make the call again, and raises if it could not."""
    due: DueCall | None = None
    """Set if `run_approved` makes the call."""


class Attempt:
    """One invocation of a tool. Raises CallError if Mandate cannot be asked about it."""

    def __init__(self, options: Options, call: Call, loop: asyncio.AbstractEventLoop | None = None) -> None:
        refuse_workflow()
        self.options, self.call, self.loop = options, call, loop
        self.connection = Connection(options)
        self.id = uuid.uuid4().hex
        self.action_id: str | None = None
        self.cancelled = threading.Event()
        try:
            # A program that reuses its list or model must not change a call that has been judged.
            self.arguments = copy_arguments(call.input)
            self.body: Fields = {"input": call.to_json(self.arguments)}
        except (TypeError, RecursionError) as error:
            advice = "Use only text, numbers, booleans, lists and objects, or name the parameter in govern's ignore."
            raise invalid(f"the arguments are not JSON ({error}). {advice} {TELL_NOT_DONE}") from None
        self.tool = options.name or call.tool
        self.body.update(self._describe_former())
        size = len(encode(self.body))
        if size > _MAX_CALL_BYTES:
            advice = "Make it with shorter arguments."
            raise invalid(f"the call has {size} bytes, and the limit is {_MAX_CALL_BYTES}. {advice}")
        session = self._check_session(call.due) if call.due else self._find_session()
        self.body.update(session=session, tool=self.tool, **self._identify())
        # A tool that the application has named has no other name in the rules.
        if call.alias and call.alias != self.tool and not options.name:
            self.body["alias"] = call.alias
        if (key := self.find_key(self.arguments)) is not None:
            self.body["key"] = key
        if not options.watch:
            self.body.update(store=options.store, timeoutSeconds=options.timeout_seconds)
            self.body.update(self._describe_remarks())
            # A workflow that is retried repeats its activities under new call IDs.
            if call.is_retried and not call.is_from_model:
                self.body["fromProgram"] = True
        if options.later and not options.watch:
            self.body.update(self._describe_due(call.due) if call.due else self._describe_hints(), later=True)

    def _identify(self) -> Fields:
        """Only its ID tells a retry from a call that is meant to run again. Without one, an approver has to."""
        given = self.call.due.call_id if self.call.due else self.call.call_id
        call_id = given or number_in_task(self.tool, self.body["input"])
        is_identified = bool(given) or (call_id is not None and counts_task_attempts())
        repeatable = self.options.repeatable
        if repeatable is True and not is_identified:
            repeatable = "ask"
        # Some providers put a long signature after the id.
        return {"callId": (call_id or self.id)[:200], "repeatable": repeatable}

    def _describe_former(self) -> Fields:
        former = self.call.former
        if former is None or self.options.watch:
            return {}
        try:
            tool, arguments = self.options.name or former.tool, to_json(copy_arguments(former.input))
        except TypeError, RecursionError:
            # The decorator has refused such a call.
            return {}
        if arguments != self.body["input"]:
            return {"formerly": {"tool": tool, "input": arguments}}
        return {} if tool == self.tool else {"formerly": {"tool": tool}}

    def _describe_remarks(self) -> Fields:
        remarks = self.options.remarks
        if remarks is not None:
            return {"remarks": True if remarks is True else list(remarks or ())}
        if "key" in self.body or self.options.repeatable is True:
            return {}
        return {"remarks": True} if self.call.is_from_model else {}

    def _describe_hints(self) -> Fields:
        """Refuses a call now that could not be made after its approval, when the user has been promised that."""
        problem = f"{self.tool} cannot use later, because run_approved could not make this call again"
        try:
            hints = self.call.to_hints() if self.call.to_hints else {}
        except Exception as error:
            raise invalid(f"{problem}: {to_text(error)}.", SetupError) from error
        size = len(encode(hints))
        if size > MAX_HINTS_BYTES:
            reason = f"its schema changes too much ({size} bytes, and the limit is {MAX_HINTS_BYTES})"
            raise invalid(f"{problem}: {reason}. Convert values and fill in defaults inside the tool.", SetupError)
        return {"hints": hints} if hints else {}

    def _describe_due(self, due: DueCall) -> Fields:
        if names := list_differences(due.input, self.body["input"]):
            raise due.explain_change(f"it would get other values for {', '.join(names)}")
        return {"dueId": due.id}

    def _check_session(self, due: DueCall) -> str:
        """Refuses a tool of another conversation, whose facts and state would be another customer's."""
        session = due.session
        # A function of the application may work only during a run.
        with contextlib.suppress(Exception):
            session = self._find_session()
        if session != due.session:
            problem = f"this call of {self.tool} belongs to the session {due.session}, and the tool to {session}."
            raise invalid(f"{problem} Let tools and runtime return those of the session that they get.", SetupError)
        return session

    def _find_session(self) -> str:
        session = self.options.session
        if callable(session):
            session = self._read_session(session)
        elif session is None:
            session = self.call.thread
        if not isinstance(session, (str, int, uuid.UUID)):
            raise invalid("the tool has no session. Pass the id of the conversation to govern.", SetupError)
        return to_adk_chat_session(str(session), self.call.runtime)

    def _read_session(self, read: Callable[..., object]) -> object:
        if count_required(read) == 0:
            return read()
        try:
            return read(self.call.runtime)
        except (AttributeError, TypeError) as error:
            if self.call.runtime is not None or "NoneType" not in str(error):
                raise
            problem = f"the session function of {self.tool} needs the run's context, but the tool did not receive one."
            advice = "Add a context parameter to the tool (for ADK, tool_context: ToolContext)."
            raise invalid(f"{problem} {advice}", SetupError) from error

    def find_key(self, arguments: Arguments) -> str | None:
        """Refuses a key that is missing or differs each time, because the call could run again in another session."""
        key = self.options.key(copy_arguments(arguments)) if self.options.key else False
        if key is False:
            return None
        is_address = type(key).__str__ is object.__str__ and " at 0x" in repr(key)
        if key is not None and key != "" and not is_address:
            return str(key)
        if inspect.iscoroutine(key):
            key.close()
        shown = f"a {type(key).__name__}" if is_address else repr(key)
        advice = "Check the arguments, or tell the user to correct the option key."
        raise invalid(f"the key of {self.tool} is {shown}. {advice}")
