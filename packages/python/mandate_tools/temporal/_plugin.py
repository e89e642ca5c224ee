"""Configures a worker."""

import asyncio
import dataclasses
import math
from collections.abc import Awaitable, Callable, Iterable
from typing import Any, Unpack, cast

from temporalio import activity
from temporalio.client import Client
from temporalio.plugin import SimplePlugin
from temporalio.worker import ReplayerConfig, Worker, WorkerConfig
from temporalio.worker.workflow_sandbox import SandboxedWorkflowRunner

from .._connection import Connection
from .._errors import AccessError, CallError, to_reason
from .._options import GovernOptions, read_options
from .._reports import flush_reports
from .._threads import in_thread, start_thread
from .._warnings import warn
from ._activities import GoverningInterceptor, define_helpers
from ._activity_call import PluginOptions
from ._open_requests import OpenRequests
from ._workflow import WaitingInterceptor

_FOR_TOOLS = ("name", "pause", "wait_seconds", "withdraw_on_abort", "raises")


class MandatePlugin(SimplePlugin):
    """Puts activities under Mandate's rules. Pass it to `Worker`, and to `Replayer`."""

    def __init__(
        self,
        *,
        activities: Iterable[str | Callable[..., Any]],
        for_model: bool = False,
        max_poll_seconds: float = 60,
        **options: Unpack[GovernOptions],
    ) -> None:
        """Takes the options of `govern`, except those for waiting. The default session is the id of the workflow.

        Args:
            activities: Names or functions. If the worker gets a function only from here, a worker without the plugin
                cannot run it.
            for_model: For activities that are the tools of a model: returns a refusal as text, adds notes, and asks a
                person about an equal or reworded call.
            max_poll_seconds: The longest time between two questions to Mandate while an activity waits.
            options: `session` and `context` get the activity's `Info` as the run's context.
        """
        super().__init__("mandate")
        if isinstance(activities, str) or callable(activities):
            raise TypeError('MandatePlugin needs a list of activities, such as activities=["refund"].')
        if not 1 <= max_poll_seconds < math.inf:
            raise ValueError(f"MandatePlugin: max_poll_seconds is {max_poll_seconds}, and must be at least 1.")
        if options.get("later"):
            raise TypeError(
                "MandatePlugin: remove the option later. The workflow itself waits, and then runs the call."
            )
        for name in _FOR_TOOLS:
            if name in options:
                raise TypeError(f"MandatePlugin: the option {name} is only for govern.")
        given = list(activities)
        self._names = [each if isinstance(each, str) else _read_definition(each).name for each in given]
        if None in self._names:
            raise TypeError(
                "MandatePlugin: a dynamic activity has no name. Give it to the worker, and list the names "
                'to govern, such as activities=["refund"].'
            )
        self._functions = [each for each in given if not isinstance(each, str)]
        self._options = PluginOptions(read_options(options), frozenset(options), for_model, max_poll_seconds)
        self._requests = OpenRequests(max_poll_seconds)

    def configure_worker(self, config: WorkerConfig) -> WorkerConfig:
        """Refuses what would leave an activity ungoverned, or would fail each of its calls."""
        if self._names and not self._options.shared.watch:
            _require_access(self._options)
        functions = list(config.get("activities") or [])
        functions += [each for each in self._functions if each not in functions]
        definitions = {each.name: each for each in map(_read_definition, functions)}
        known = ", ".join(filter(None, definitions)) or "none"
        interceptors = list(config.get("interceptors") or [])
        taken = [name for each in interceptors if isinstance(each, GoverningInterceptor) for name in each.functions]
        governed: dict[str, Callable[..., Any] | None] = {}
        for name in self._names:
            if name in taken or name in governed:
                raise TypeError(f"MandatePlugin: the activity {name} is named twice.")
            if name in definitions:
                governed[name] = definitions[name].fn
                functions += define_helpers(definitions[name])
            elif None in definitions:
                # The dynamic activity takes every other name, and so also those of the helpers.
                governed[name] = None
            else:
                raise TypeError(f"MandatePlugin: this worker has no activity {name}. It has: {known}.")
        governing = GoverningInterceptor(governed, self._options, self._requests, cast(Client, config.get("client")))
        config["activities"] = functions
        # As the last one, it judges the arguments that the activity gets.
        config["interceptors"] = [*interceptors, governing]
        return _configure_workflows(config)

    def configure_replayer(self, config: ReplayerConfig) -> ReplayerConfig:
        """Lets histories replay in which an activity has waited."""
        return _configure_workflows(config)

    async def run_worker(self, worker: Worker, next: Callable[[Worker], Awaitable[None]]) -> None:
        """Warns of a wrong key at the start, and sends the remaining reports at the end."""
        if self._names and not self._options.shared.watch:
            start_thread(_try_access, self._options)
        try:
            await next(worker)
        finally:
            await asyncio.gather(in_thread(flush_reports), self._requests.flush())


def _configure_workflows[Config: (WorkerConfig, ReplayerConfig)](config: Config) -> Config:
    interceptors = list(config.get("interceptors") or [])
    if not any(isinstance(each, WaitingInterceptor) for each in interceptors):
        config["interceptors"] = [*interceptors, WaitingInterceptor()]
    runner = config.get("workflow_runner")
    # The sandbox loads the file of a workflow again, and would refuse this package if that file imports it.
    if isinstance(runner, SandboxedWorkflowRunner):
        restrictions = runner.restrictions.with_passthrough_modules("mandate_tools")
        config["workflow_runner"] = dataclasses.replace(runner, restrictions=restrictions)
    return config


def _read_definition(function: Callable[..., Any]) -> Any:
    """Returns what `@activity.defn` has recorded, which the SDK offers in no public way."""
    return activity._Definition.must_from_callable(function)


def _require_access(options: PluginOptions) -> None:
    try:
        Connection(options.shared)
    except AccessError as error:
        raise TypeError(f"MandatePlugin: {to_reason(error)}") from None


def _try_access(options: PluginOptions) -> None:
    """Only warns, because the worker's other activities must go on. Mandate checks the key before the body."""
    try:
        Connection(options.shared).post("", {})
    except AccessError as error:
        warn(f"governed activities will fail: {to_reason(error)}")
    except CallError as error:
        if error.status == "unreachable":
            warn("governed activities will wait until Mandate responds.")
