"""The options of `govern`, `run_call` and `must_wait`."""

import contextlib
import dataclasses
import math
import uuid
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Literal, TypedDict

from ._errors import NothingHappened
from ._signatures import read_signature


class GovernOptions(TypedDict, total=False):
    """How the calls of a tool are governed."""

    session: str | int | uuid.UUID | Callable[[], Any] | Callable[[Any], Any] | None
    """The conversation or job, or a function of the run's context. Duplicate calls of one session are one action."""
    name: str | None
    """The name in rules and requests, for a single tool. Default: its own."""
    context: Mapping[str, Any] | Callable[..., Any] | None
    """Facts for rules and approvers, or a function that returns them: at most 32 KB, within 10 seconds.

    The function gets as many of these as it requires: the arguments, the tool's name, and the run's context.
    """
    watch: bool
    """Executes each call untouched, and only reports it."""
    wait_seconds: float
    """How long a call waits for a decision before the model reads that it is pending. Default: 300."""
    pause: bool | Callable[[dict[str, str]], Any] | None
    """Pauses the framework's run instead of waiting. For a plain function in LangGraph, pass `interrupt`."""
    later: bool
    """A call that must wait returns at once, and `run_approved` executes it after its approval."""
    withdraw_on_abort: bool
    """Withdraws the request if the call is cancelled or interrupted while it waits."""
    key: Callable[[dict[str, Any]], Any] | None
    """Identifies an action across sessions, from the arguments. It returns False if a call needs no key."""
    repeatable: bool | Literal["ask"]
    """Runs a duplicate call that has a new call ID. With "ask" or without an ID, it needs approval."""
    remarks: bool | Iterable[str] | None
    """The arguments that only explain a call. A person decides about a repeat that differs only in these.

    True means the usual ones, such as `reason`, and is the default.
    """
    nothing_happened: Callable[[Any], bool | Literal["temporary"]] | type | tuple[type, ...] | None
    """The classes of errors after which the tool has certainly had no effect, or a test of an error.

    If the test returns "temporary" instead of True, the call keeps its approval for another attempt.
    The test also gets a result that looks like an error: `str(error)` is its text, and `error.result` the result.
    """
    look_up: Callable[[dict[str, Any], str], Any] | None
    """Returns the result of a call whose outcome is unknown, or None if it finds no effect."""
    store: bool
    """If False, results stay in this process."""
    ignore: Iterable[str]
    """Parameters of a plain function that the model does not fill in."""
    raises: bool
    """A plain function raises CallError instead of returning its text, and adds no notes."""
    timeout_seconds: int
    """How long the tool may run before its outcome counts as unknown. Default: 60."""
    retry_seconds: float
    """How long to keep trying if Mandate does not answer. Default: 20."""
    url: str | None
    """Default: MANDATE_URL."""
    agent_key: str | None
    """Default: MANDATE_AGENT_KEY."""


@dataclasses.dataclass(frozen=True)
class Options:
    """`GovernOptions` with their defaults."""

    session: Any = None
    name: str | None = None
    context: Any = None
    watch: bool = False
    wait_seconds: float = 300
    pause: Any = None
    later: bool = False
    withdraw_on_abort: bool = False
    key: Callable[[dict[str, Any]], Any] | None = None
    repeatable: bool | str = False
    remarks: bool | tuple[str, ...] | None = None
    nothing_happened: Any = None
    look_up: Callable[[dict[str, Any], str], Any] | None = None
    store: bool = True
    ignore: Iterable[str] | None = None
    raises: bool = False
    timeout_seconds: int = 60
    retry_seconds: float | None = None
    url: str | None = None
    agent_key: str | None = dataclasses.field(default=None, repr=False)

    def classify_error(self, error: BaseException) -> Literal["final", "temporary"] | None:
        """Returns the kind of failure if the tool has certainly had no effect, and otherwise None."""
        if not isinstance(error, Exception):
            return None
        test, answer = self.nothing_happened, None
        with contextlib.suppress(Exception):
            answer = isinstance(error, test) if isinstance(test, (type, tuple)) else test(error)
        if isinstance(answer, str) and answer == "temporary":
            return "temporary"
        if isinstance(error, NothingHappened):
            return "temporary" if error.temporary is True else "final"
        # Any other truthy answer would permit a repetition by accident.
        return "final" if answer is True else None


def _is_boolean(value: object) -> bool:
    return isinstance(value, bool)


def _is_number(value: object) -> bool:
    return isinstance(value, (int, float)) and not isinstance(value, bool) and not math.isnan(value)


def _is_optional_function(value: object) -> bool:
    return value is None or callable(value)


def _is_error_test(value: object) -> bool:
    if isinstance(value, tuple):
        return all(isinstance(each, type) for each in value)
    return _is_optional_function(value)


# The other options are checked where they're used.
_OPTION_TYPES: dict[str, tuple[Callable[[Any], bool], str]] = {
    **dict.fromkeys(["watch", "later", "withdraw_on_abort", "store", "raises"], (_is_boolean, "True or False")),
    **dict.fromkeys(["wait_seconds", "timeout_seconds"], (_is_number, "a number")),
    **dict.fromkeys(["key", "look_up"], (_is_optional_function, "a function")),
    "retry_seconds": (lambda value: value is None or _is_number(value), "a number"),
    "nothing_happened": (_is_error_test, "a class of errors, a tuple of them, or a function that tests an error"),
    "pause": (lambda value: _is_boolean(value) or _is_optional_function(value), "True, False or LangGraph's interrupt"),
    "repeatable": (lambda value: _is_boolean(value) or value == "ask", 'True, False or "ask"'),
}


def read_options(given: Mapping[str, Any]) -> Options:
    """Refuses an option that's unknown or of the wrong type. A misspelt `key` would let an action run twice."""
    names = [each.name for each in dataclasses.fields(Options)]
    for name in given:
        if name not in names:
            raise TypeError(f"govern: the option {name} is unknown. The options: {', '.join(names)}.")
    for name, (accepts, expected) in _OPTION_TYPES.items():
        if name in given and not accepts(given[name]):
            raise TypeError(f"govern: the option {name} is {given[name]!r}, and must be {expected}.")
    if given.get("later") and given.get("pause"):
        raise TypeError("govern: later and pause cannot be used together. Use later for a chat, and pause for a job.")
    return dataclasses.replace(
        Options(**given),
        ignore=_read_names("ignore", given.get("ignore")),
        remarks=_read_remarks(given.get("remarks")),
    )


def _read_remarks(given: Any) -> bool | tuple[str, ...] | None:
    return given if isinstance(given, bool) else _read_names("remarks", given)


def _read_names(option: str, given: Any) -> tuple[str, ...] | None:
    if given is None:
        return None
    is_list = isinstance(given, Iterable) and not isinstance(given, str)
    names: tuple[Any, ...] = tuple(given) if is_list else (given,)
    if not all(isinstance(each, str) for each in names):
        raise TypeError(f'govern: the option {option} is {given!r}, and must be a list of names, such as ["reason"].')
    return names


def count_required(function: Callable[..., Any]) -> int:
    """Returns how many positional arguments a function of the application requires."""
    # Some built-in functions, such as ContextVar.get, have no signature.
    with contextlib.suppress(ValueError):
        parameters = read_signature(function).parameters.values()
        return sum(each.default is each.empty and each.kind <= each.POSITIONAL_OR_KEYWORD for each in parameters)
    return 0
