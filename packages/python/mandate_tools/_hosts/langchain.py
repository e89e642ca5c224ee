"""Governs a tool of LangChain and LangGraph."""

import contextlib
import copy
import dataclasses
import functools
import inspect
import sys
from collections.abc import Callable, Generator
from contextvars import ContextVar
from importlib import import_module
from types import SimpleNamespace
from typing import Any

from .._arguments import Arguments, get_field_alias, has_fixed_default
from .._call import Call, CallResult
from .._due import RUNNER, DueCall, Runner
from .._errors import CallError
from .._execute import run_once, run_once_async
from .._options import Options
from .._signatures import read_signature
from .._watch import watch_call, watch_call_async
from .parsed import Parsed, find_former_call, get_judged, to_host_call
from .results import add_note, explain_refusal, find_own_error
from .run_context import build_context, build_graph_config, is_run_context
from .support import LANGCHAIN, require_undecorated

_INTERNAL_SETTINGS = ("__", "checkpoint_", "thread_id", "ls_")

# The model's arguments and its id of the call, which LangChain passes to `run` and not to `_run`.
_tool_call: ContextVar[tuple[Any, str | None]] = ContextVar("mandate_tool_call")


def adapt_langchain(tool: Any, options: Options) -> Any:
    """Returns a copy that asks inside `_run`, so that the tool's validation, callbacks and handlers surround it."""
    LANGCHAIN.require_minimum()
    LANGCHAIN.require_members(tool, "tool_call_schema _to_args_and_kwargs")
    if LANGCHAIN.is_at_least("1.1.0"):
        # Older versions only inject the arguments that are in the tool's schema.
        LANGCHAIN.require_members(tool, "_injected_args_keys")
    require_undecorated(tool.name, _get_function(tool))
    if options.later:
        LANGCHAIN.require_members(import_module("langchain_core.tools.base"), "_get_runnable_config_param")
    if options.pause is True and not options.watch:
        options = dataclasses.replace(options, pause=import_module("langgraph.types").interrupt)
    kind: Any = type(tool)
    tools = import_module("langchain_core.tools")
    current_config = import_module("langchain_core.runnables.config").var_child_runnable_config

    def run(self: Any, tool_input: Any, *args: Any, **kwargs: Any) -> Any:
        token = _tool_call.set((tool_input, kwargs.get("tool_call_id")))
        try:
            return kind.run(self, tool_input, *args, **kwargs)
        finally:
            _tool_call.reset(token)

    async def arun(self: Any, tool_input: Any, *args: Any, **kwargs: Any) -> Any:
        token = _tool_call.set((tool_input, kwargs.get("tool_call_id")))
        # Older versions don't recognize Python's `create_task`, and then hide the config from an async tool.
        config_token = current_config.set(kwargs.get("config") or current_config.get())
        try:
            return await kind.arun(self, tool_input, *args, **kwargs)
        finally:
            current_config.reset(config_token)
            _tool_call.reset(token)

    def _to_args_and_kwargs(self: Any, *args: Any, **kwargs: Any) -> tuple[tuple[Any, ...], Arguments]:
        # Version 0.3 can return the model's own dictionary, and then adds its config to it.
        positional, named = kind._to_args_and_kwargs(self, *args, **kwargs)
        return positional, dict(named)

    # LangChain reads from the signatures of these two what it must pass.
    @functools.wraps(kind._run)
    def _run(self: Any, *args: Any, **kwargs: Any) -> Any:
        call = _LangChainCall(self, options, args, kwargs)
        if options.watch:
            return watch_call(options, call.describe, lambda: tool._run(*args, **kwargs))
        try:
            return call.answer(run_once(options, call.describe(), call.bind(tool._run)))
        except CallError as error:
            refusal = error
        return call.refuse(refusal)

    @functools.wraps(kind._run if kind._arun is tools.BaseTool._arun else kind._arun)
    async def _arun(self: Any, *args: Any, **kwargs: Any) -> Any:
        call = _LangChainCall(self, options, args, kwargs, is_async=True)
        if options.watch:
            return await watch_call_async(options, call.describe, lambda: tool._arun(*args, **kwargs))
        try:
            return call.answer(await run_once_async(options, call.describe(), call.bind(tool._arun)))
        except CallError as error:
            refusal = error
        return call.refuse(refusal)

    def run_due(due: DueCall, due_options: Options) -> CallResult:
        with _enter_due_call(tool, tool._run, due, due_options) as call:
            return run_once(due_options, call.describe(due), call.bind(tool._run))

    async def run_due_async(due: DueCall, due_options: Options) -> CallResult:
        with _enter_due_call(tool, inspect.unwrap(_arun), due, due_options) as call:
            return await run_once_async(due_options, call.describe(due), call.bind(tool._arun))

    # A subclass can define `_run` only to raise, so each call is made again in the way in which it was made first.
    setattr(_run, RUNNER, Runner(tool, options, run_due, run_due_async))
    methods = {"__module__": __name__, "run": run, "arun": arun, "_run": _run, "_arun": _arun}
    methods["_to_args_and_kwargs"] = _to_args_and_kwargs
    # These two would move the whole call of a plain `def` to a thread, whose wait no cancellation ends.
    if kind.ainvoke in (tools.StructuredTool.ainvoke, tools.Tool.ainvoke):
        methods["ainvoke"] = tools.BaseTool.ainvoke
    governed = copy.copy(tool)
    object.__setattr__(governed, "__class__", type(kind.__name__, (kind,), methods))
    return governed


@contextlib.contextmanager
def _enter_due_call(tool: Any, method: Any, due: DueCall, options: Options) -> Generator[_LangChainCall]:
    """Prepares what `run` and a graph would: the arguments of `method`, and the config that `get_config` returns."""
    runtime_names = due.hints.get("runtimes", [])
    has_runtime = bool(runtime_names) or is_run_context(due.runtime)
    without_graph = SimpleNamespace(config=build_graph_config(due), context=due.runtime)
    runtime = build_context("langgraph", due) if has_runtime else without_graph
    # A program can use the tools of LangChain without LangGraph.
    kind = getattr(sys.modules.get("langgraph.runtime"), "Runtime", SimpleNamespace)
    graph_runtime = kind(context=runtime.context, store=getattr(runtime, "store", None))
    settings = {"thread_id": due.session, "__pregel_runtime": graph_runtime, **runtime.config.get("configurable", {})}
    config = {**runtime.config, "configurable": settings}

    def parse(sent: Arguments) -> tuple[Any, tuple[Any, ...], Arguments]:
        raw = next(iter(sent.values())) if "isText" in due.hints else {**sent, **dict.fromkeys(runtime_names, runtime)}
        return raw, *tool._to_args_and_kwargs(copy.copy(raw), due.call_id)

    raw, args, kwargs = due.parse(parse)
    if config_name := import_module("langchain_core.tools.base")._get_runnable_config_param(method):
        kwargs[config_name] = config
    if "run_manager" in read_signature(method).parameters:
        kwargs["run_manager"] = None
    current_config = import_module("langchain_core.runnables.config").var_child_runnable_config
    call_token = _tool_call.set((raw, due.call_id))
    config_token = current_config.set(config)
    try:
        yield _LangChainCall(tool, options, args, kwargs)
    finally:
        current_config.reset(config_token)
        _tool_call.reset(call_token)


class _LangChainCall:
    def __init__(
        self, tool: Any, options: Options, args: tuple[Any, ...], kwargs: Arguments, is_async: bool = False
    ) -> None:
        self.is_async = is_async
        self.tool, self.options, self.args, self.kwargs = tool, options, args, kwargs
        self.raw, self.call_id = _tool_call.get((kwargs, None))
        self.is_pair = tool.response_format == "content_and_artifact"

    @functools.cached_property
    def fields(self) -> Arguments:
        return {} if isinstance(self.tool.args_schema, dict) else _get_schema_fields(self.tool.get_input_schema())

    @functools.cached_property
    def injected(self) -> frozenset[str]:
        """Returns the parameters that LangChain or the application fills in."""
        shown = _get_schema_fields(self.tool.tool_call_schema) if self.fields else {}
        raw = self.raw if isinstance(self.raw, dict) else {}
        added = {
            name
            for name, value in self.kwargs.items()
            if name not in shown and (name not in raw or is_run_context(value))
        }
        declared = getattr(self.tool, "_injected_args_keys", ())
        return frozenset({*added, *declared, *(self.fields.keys() - shown.keys())})

    def _find_defaults(self, kwargs: Arguments) -> Arguments:
        """Older versions don't pass a schema's defaults, so the function uses its own. Rules must still see them."""
        missing = self.fields.keys() - kwargs.keys()
        if not missing or self.tool.args_schema is None:
            return {}
        parameters = read_signature(_get_function(self.tool) or self.tool._run).parameters
        return {
            name: each.default
            for name, each in parameters.items()
            if name in missing and each.default is not each.empty
        }

    @functools.cached_property
    def first(self) -> Parsed:
        raw = self.raw if isinstance(self.raw, dict) else {next(iter(self.tool.args), "input"): self.raw}
        return self._to_parsed(raw, self.args, self.kwargs)

    def _to_parsed(self, raw: Arguments, args: tuple[Any, ...], kwargs: Arguments) -> Parsed:
        aliases = {name: get_field_alias(name, field) for name, field in self.fields.items() if name not in raw}
        # A tool with a single input gets it without a name.
        values = dict(zip((each for each in raw if each not in self.injected), args, strict=False))
        defaults = {} if args else self._find_defaults(kwargs)
        for name, value in {**kwargs, **defaults}.items():
            shown = aliases.get(name, name)
            if name not in self.injected and (shown in raw or has_fixed_default(self.fields.get(name))):
                values[shown] = value
        return Parsed(raw, values, (args, kwargs), aliases, self.injected)

    def _parse(self, raw: Arguments) -> Parsed:
        given = next(iter(raw.values())) if isinstance(self.raw, str) else dict(raw)
        args, kwargs = self.tool._to_args_and_kwargs(given, self.call_id)
        return self._to_parsed(raw, args, {**self.kwargs, **kwargs})

    def describe(self, due: DueCall | None = None) -> Call:
        config = import_module("langchain_core.runnables").ensure_config()
        settings = config.get("configurable", {})
        context = getattr(settings.get("__pregel_runtime"), "context", None)
        function = _get_function(self.tool)
        own = {name: value for name, value in self.kwargs.items() if name in self.fields or name in self.first.raw}
        return to_host_call(
            self.tool.name,
            self.first,
            self._parse,
            lambda: self._describe_run(context, settings),
            call_id=self.call_id,
            runtime=SimpleNamespace(config=config, context=context, tool_call_id=self.call_id),
            thread=settings.get("thread_id"),
            alias=getattr(function, "__name__", None),
            former=find_former_call(function, self.options, self.args, own, self.injected),
            due=due,
        )

    def _describe_run(self, context: object, settings: Arguments) -> Arguments:
        filled = {name: value for name, value in self.first.raw.items() if name in self.injected}
        runtimes = [name for name, value in filled.items() if is_run_context(value)]
        for name, value in filled.items():
            is_call_id = isinstance(value, str) and value == self.call_id
            if name not in runtimes and not is_call_id:
                raise ValueError(f"{name} is injected. Let the tool read it from a ToolRuntime or its RunnableConfig")
        has_own_settings = any(not name.startswith(_INTERNAL_SETTINGS) for name in settings)
        find_config = import_module("langchain_core.tools.base")._get_runnable_config_param
        takes_config = bool(runtimes) or find_config(_get_function(self.tool) or self.tool._run) is not None
        hints = {
            "runtimes": runtimes,
            # Any tool can read the context, with `get_runtime`.
            "needsRuntime": context is not None or (has_own_settings and takes_config),
            "isText": isinstance(self.raw, str),
            "isAsync": self.is_async,
        }
        return {name: value for name, value in hints.items() if value}

    def bind(self, method: Callable[..., Any]) -> Callable[[Arguments], Any]:
        def execute(arguments: Arguments) -> Any:
            args, kwargs = get_judged(arguments, self.first).given
            if self.first.given[1] is kwargs:
                # The program may have reused its objects while the call waited, so the tool gets the judged copies.
                names = {name: self.first.aliases.get(name, name) for name in kwargs}
                copies = {name: arguments[shown] for name, shown in names.items() if shown in arguments}
                kwargs = {**kwargs, **{name: each for name, each in copies.items() if type(each) is type(kwargs[name])}}
            return method(*args, **kwargs)

        return execute

    def answer(self, finished: CallResult) -> Any:
        result, note = finished.result, finished.note if self.call_id else None
        if self.is_pair and isinstance(result, (list, tuple)) and len(result) == 2:
            return add_note(result[0], note), result[1]
        return add_note(result, note)

    def refuse(self, error: CallError) -> Any:
        # A program that calls the tool itself must not mistake a refusal for a result.
        if (raised := find_own_error(error)) or self.call_id is None:
            raise raised or error
        message = import_module("langchain_core.messages").ToolMessage(
            explain_refusal(error), tool_call_id=self.call_id, name=self.tool.name, status="error"
        )
        return (message, None) if self.is_pair else message


def _get_function(tool: object) -> Any:
    return getattr(tool, "func", None) or getattr(tool, "coroutine", None)


def _get_schema_fields(schema: object) -> Arguments:
    return dict(getattr(schema, "model_fields", None) or getattr(schema, "__dict__", {}).get("__fields__", {}))
