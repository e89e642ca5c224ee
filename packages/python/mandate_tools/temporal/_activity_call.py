"""The running activity as a call of a tool."""

import contextlib
import copy
import dataclasses
import functools
import hashlib
import inspect
import math
import re
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from temporalio import activity
from temporalio.api.common.v1 import Payload
from temporalio.common import RawValue
from temporalio.converter import PayloadConverter

from .._arguments import Arguments, apply_edits, copy_arguments
from .._call import Call
from .._json import to_json
from .._options import Options
from .._signatures import read_signature
from ._protocol import ACTION_ID_PREFIX, CALL_HEADER
from ._timeouts import get_report_seconds

_MAX_SESSION_LENGTH = 200
_MAX_TIMEOUT_SECONDS = 3_600


@dataclasses.dataclass(frozen=True)
class PluginOptions:
    shared: Options
    # The options that the application has set. The others have defaults that depend on the activity.
    given: frozenset[str]
    for_model: bool
    max_poll_seconds: float


class ActivityCall:
    """Rules see the fields of a single object argument, and otherwise the parameters by their names.

    `function` is None for a dynamic activity, whose parameters have no names. Rules see those as the list `args`.
    """

    def __init__(
        self,
        name: str,
        function: Callable[..., Any] | None,
        args: Sequence[Any],
        headers: Mapping[str, Payload],
        plugin: PluginOptions,
    ) -> None:
        info = activity.info()
        run_id = info.workflow_run_id or getattr(info, "activity_run_id", "")
        # Without a header, no workflow with the plugin has scheduled this activity.
        header: Any = {"callId": f"{run_id}/{info.activity_id}", "canWait": False}
        if CALL_HEADER in headers:
            header = PayloadConverter.default.from_payloads([headers[CALL_HEADER]])[0]
        self.call_id: str = header["callId"]
        self.can_wait: bool = header["canWait"]
        self.raw_values: Sequence[RawValue] | None = None if function else args[0]
        self.bound = read_signature(function).bind(*args) if function else _bind_raw_values(args[0])
        self.bound.apply_defaults()
        fields = _read_fields(self.bound.args[0]) if len(self.bound.args) == 1 else None
        self.is_one_object = fields is not None
        self.arguments = dict(self.bound.arguments) if fields is None else fields
        ignored = plugin.shared.ignore or ()
        judged = {each: value for each, value in self.arguments.items() if each not in ignored}
        session = _to_session(info.workflow_id or info.activity_id)
        self.call = Call(
            name,
            judged,
            self.call_id,
            info,
            thread=session,
            edit=self._edit,
            is_from_model=plugin.for_model,
            is_retried=True,
            get_report_seconds=functools.partial(get_report_seconds, info, time.time()),
            # A worker that shuts down cancels its activities, and Temporal still accepts their results.
            outlasts_cancellation=True,
        )
        self.options = _complete_options(plugin, judged, info)

    def _edit(self, arguments: Arguments, edits: Arguments) -> Arguments:
        """Also builds the object, so that its class can refuse an edit before the activity starts."""
        edited = apply_edits(arguments, edits)
        self.to_args(edited)
        return edited

    def to_args(self, judged: Arguments) -> list[Any]:
        """Turns the judged input back into the activity's arguments."""
        arguments = {**self.arguments, **judged}
        is_edited = arguments != self.arguments
        if self.raw_values is None:
            return self._rebuild(arguments) if is_edited else list(self.bound.args)
        if not is_edited:
            return [self.raw_values]
        return [[RawValue(each) for each in activity.payload_converter().to_payloads(self._rebuild(arguments))]]

    def _rebuild(self, arguments: Arguments) -> list[Any]:
        if not self.is_one_object:
            edited = copy.copy(self.bound)
            edited.arguments = type(edited.arguments)(arguments)
            return list(edited.args)
        original: Any = self.bound.args[0]
        if isinstance(original, dict):
            return [arguments]
        if hasattr(original, "model_validate"):
            return [apply_edits({"model": original}, {"model": to_json(arguments)})["model"]]
        given = {each.name: arguments[each.name] for each in dataclasses.fields(original) if each.init}
        return [dataclasses.replace(original, **given)]


def _bind_raw_values(values: Sequence[RawValue]) -> inspect.BoundArguments:
    args = activity.payload_converter().from_payloads([each.payload for each in values])
    bound = read_signature(lambda *args: None).bind()
    # An edit must keep the type of an argument, and JSON has no tuples.
    bound.arguments["args"] = args
    return bound


def _read_fields(value: Any) -> Arguments | None:
    if isinstance(value, dict) or hasattr(value, "model_validate"):
        return dict(value)
    if dataclasses.is_dataclass(value):
        return {each.name: getattr(value, each.name) for each in dataclasses.fields(value)}
    return None


def _complete_options(plugin: PluginOptions, arguments: Arguments, info: activity.Info) -> Options:
    timeout = info.start_to_close_timeout.total_seconds() if info.start_to_close_timeout else 0
    defaults: dict[str, Any] = {
        "repeatable": _choose_repeatable(plugin, arguments),
        "timeout_seconds": min(_MAX_TIMEOUT_SECONDS, max(10, math.ceil(timeout))),
        # The activity must learn of an outage before its own timeout, to pass the wait on to the workflow.
        "retry_seconds": min(20, timeout / 2 or 20),
        "wait_seconds": 0,
    }
    changes = {name: defaults[name] for name in defaults.keys() - plugin.given}
    if info.activity_id.startswith(ACTION_ID_PREFIX):
        # The executor retries by itself, after it has checked that the run wasn't stopped.
        changes["retry_seconds"] = 0
    return dataclasses.replace(plugin.shared, **changes)


def _choose_repeatable(plugin: PluginOptions, arguments: Arguments) -> bool | str:
    if _has_key(plugin.shared, arguments):
        return False
    # A model may repeat itself by mistake. And with True, Mandate would not compare remarks.
    if plugin.for_model or plugin.shared.remarks:
        return "ask"
    # The same charge in three months is three actions.
    return True


def _has_key(options: Options, arguments: Arguments) -> bool:
    # A key that fails is reported with the call.
    with contextlib.suppress(Exception):
        return options.key is not None and options.key(copy_arguments(arguments)) is not False
    return True


def _to_session(name: str) -> str:
    """Temporal's ids can be longer than a session, and can have any character."""
    is_fit = len(name.encode("utf-16-le")) <= 2 * _MAX_SESSION_LENGTH
    if is_fit and not re.search("[\x00-\x1f\x7f-\x9f\u2028\u2029]", name):
        return name
    return hashlib.sha256(name.encode()).hexdigest()
