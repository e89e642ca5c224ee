"""Governs a tool or a toolset of Pydantic AI."""

import copy
import dataclasses
import inspect
import json
from collections.abc import Awaitable, Callable
from importlib import import_module
from types import SimpleNamespace
from typing import Any

from .._arguments import Arguments, get_field_alias
from .._call import Call, CallResult
from .._due import RUNNER, DueCall, Runner
from .._errors import CallError
from .._execute import run_once_async
from .._options import Options
from .._signatures import read_signature
from .._watch import watch_call_async
from .annotations import read_annotation
from .parsed import Parsed, find_former_call, get_judged, read_fields, to_host_call
from .results import add_note, explain_refusal, find_own_error
from .run_context import build_context, to_runtime_hints
from .support import PYDANTIC_AI, require_session, require_undecorated


def adapt_pydantic_tool(tool: Any, options: Options) -> Any:
    options = _prepare_options(tool.name, options)
    schema = tool.function_schema
    PYDANTIC_AI.require_members(schema, "call validator json_schema single_arg_name _call_args")
    require_undecorated(tool.name, tool.function)
    args_validator = getattr(tool, "args_validator", None)
    if args_validator is not None and hasattr(schema, "adapt_args_validator"):
        args_validator = schema.adapt_args_validator(args_validator)

    async def call(self: Any, args: Arguments, ctx: Any) -> Any:
        governed = _PydanticCall(tool.name, args, ctx, options, self, self.validator, self.json_schema, args_validator)
        return await governed.run(lambda judged: type(schema).call(self, judged, ctx))

    async def run_due(due: DueCall, due_options: Options) -> CallResult:
        ctx = _build_pydantic_context(due)
        governed = _PydanticCall(
            due.tool, {}, ctx, due_options, schema, schema.validator, schema.json_schema, args_validator
        )
        return await governed.run_due(due, lambda judged: schema.call(judged, ctx))

    setattr(call, RUNNER, Runner(tool, options, run_async=run_due))
    governed = copy.copy(tool)
    governed.function_schema = copy.copy(schema)
    # Unlike an attribute, a subclass survives `dataclasses.replace`.
    governed.function_schema.__class__ = type(type(schema).__name__, (type(schema),), {"call": call})
    return governed


def adapt_pydantic_toolset(toolset: Any, options: Options) -> Any:
    if options.name is not None:
        raise TypeError("govern: the name option only applies to a single tool.")
    options = _prepare_options("the toolset", options)

    async def call_tool(self: Any, name: str, tool_args: Arguments, ctx: Any, tool: Any) -> Any:
        governed = _to_toolset_call(name, tool_args, ctx, tool, options)
        return await governed.run(lambda judged: self.wrapped.call_tool(name, judged, ctx, tool))

    async def run_due(due: DueCall, due_options: Options) -> CallResult | None:
        ctx = _build_pydantic_context(due)
        # These are the steps of a run, in which a toolset connects to its server or builds its tools.
        has_run_steps = hasattr(toolset, "for_run")
        prepared = await toolset.for_run(ctx) if has_run_steps else toolset
        async with prepared as entered:
            current = await entered.for_run_step(ctx) if has_run_steps else entered
            tool = (await current.get_tools(ctx)).get(due.tool)
            if tool is None:
                return None
            governed = _to_toolset_call(due.tool, {}, ctx, tool, due_options)
            return await governed.run_due(due, lambda judged: current.call_tool(due.tool, judged, ctx, tool))

    setattr(call_tool, RUNNER, Runner(toolset, options, run_async=run_due, is_toolset=True))
    wrapper = import_module("pydantic_ai.toolsets").WrapperToolset
    return type(wrapper)("GovernedToolset", (wrapper,), {"call_tool": call_tool, "__module__": __name__})(toolset)


def _to_toolset_call(name: str, args: Arguments, ctx: Any, tool: Any, options: Options) -> _PydanticCall:
    source = tool
    while hasattr(source, "source_tool"):
        source = source.source_tool
    # A tool of an MCP server has no function.
    schema = getattr(getattr(source, "call_func", None), "__self__", None)
    require_undecorated(name, getattr(schema, "function", None))
    json_schema = tool.tool_def.parameters_json_schema
    has_validators = "args_validator" in import_module("pydantic_ai").Tool.__dataclass_fields__
    args_validator = tool.args_validator_func if has_validators else None
    return _PydanticCall(name, args, ctx, options, schema, tool.args_validator, json_schema, args_validator)


def _build_pydantic_context(due: DueCall) -> Any:
    return dataclasses.replace(build_context("pydantic_ai", due), tool_call_approved="isApproved" in due.hints)


def _prepare_options(name: str, options: Options) -> Options:
    framework = import_module("pydantic_ai")
    PYDANTIC_AI.require_minimum()
    PYDANTIC_AI.require_members(framework, "ApprovalRequired")
    require_session(name, options)

    def pause(request: dict[str, str]) -> None:
        raise framework.ApprovalRequired(request)

    def had_no_effect(error: BaseException) -> bool | str:
        # A tool that asks for the application's approval has not started its work.
        failure = "final" if isinstance(error, framework.ApprovalRequired) else options.classify_error(error)
        return "temporary" if failure == "temporary" else failure == "final"

    return dataclasses.replace(options, pause=options.pause and pause, nothing_happened=had_no_effect)


@dataclasses.dataclass
class _PydanticCall:
    name: str
    args: Arguments
    ctx: Any
    options: Options
    function_schema: Any
    validator: Any
    json_schema: Arguments
    args_validator: Callable[..., Any] | None
    """The application's own check, which Pydantic AI runs after the schema."""

    def _to_parsed(self, raw: Arguments, args: Arguments) -> Parsed:
        # The model sees the fields of a function's only parameter as the arguments.
        if single := getattr(self.function_schema, "single_arg_name", None):
            # In version 1, `args` can be that value itself.
            positional, named = self._to_call_args(args)
            value = named[single] if single in named else positional[-1]
            fields = read_fields(value) if hasattr(value, "model_fields_set") else getattr(value, "__dict__", value)
            return Parsed(raw, self._without_made_up(raw, fields), args)
        aliases = _find_aliases(self.function_schema)
        values = {aliases.get(name, name): value for name, value in args.items()}
        return Parsed(raw, self._without_made_up(raw, values), args, aliases)

    def _to_call_args(self, args: Arguments) -> tuple[list[Any], Arguments]:
        # Version 1 removes positional arguments from the dictionary that it gets.
        return self.function_schema._call_args(copy.copy(args), self.ctx)

    def _without_made_up(self, raw: Arguments, values: Arguments) -> Arguments:
        """Leaves out defaults such as a new id, which would make each repeat a new action."""
        properties, required = self.json_schema.get("properties", {}), self.json_schema.get("required", ())
        optional = {name for name, each in properties.items() if name not in required and "default" not in each}
        return {name: each for name, each in values.items() if name in raw or name not in optional or not each}

    def _parse(self, raw: Arguments) -> Parsed:
        context = getattr(self.ctx, "validation_context", None)
        return self._to_parsed(raw, self.validator.validate_json(json.dumps(raw), context=context))

    def _find_model_call(self) -> Any:
        """Returns the call as the model has made it, because a toolset around the tool may have renamed it."""
        for message in reversed(self.ctx.messages):
            for part in message.parts:
                if part.part_kind == "tool-call" and part.tool_call_id == self.ctx.tool_call_id:
                    return part
        return SimpleNamespace(tool_name=self.name, args_as_dict=lambda: self.args)

    def _describe(self) -> tuple[Call, Parsed]:
        made = self._find_model_call()
        first = self._to_parsed(made.args_as_dict(), self.args)
        return self._to_call(made.tool_name, first), first

    def _to_call(self, name: str, first: Parsed, due: DueCall | None = None) -> Call:
        former = None
        if function := getattr(self.function_schema, "function", None):
            args, kwargs = self._to_call_args(first.given)
            former = find_former_call(function, self.options, tuple(args), kwargs)
        alias = getattr(function, "__name__", self.name)
        known = {"call_id": self.ctx.tool_call_id, "runtime": self.ctx, "alias": alias, "former": former, "due": due}

        async def validate_edit(edited: Arguments) -> None:
            if self.args_validator is None:
                return
            result = self.args_validator(self.ctx, **get_judged(edited, first).given)
            if inspect.isawaitable(result):
                await result

        return to_host_call(
            name, first, self._parse, lambda: self._describe_run(name), validate_edit=validate_edit, **known
        )

    def _describe_run(self, name: str) -> Arguments:
        if name != self.name and self.options.name is None:
            raise ValueError(f"a toolset has renamed it from {self.name}. Govern the outermost toolset")
        hints = to_runtime_hints(self.ctx) if getattr(self.function_schema, "takes_ctx", True) else {}
        # The application's own approval of the call still holds.
        return {**hints, "isApproved": True} if self.ctx.tool_call_approved else hints

    async def run_due(self, due: DueCall, invoke: Callable[[Arguments], Awaitable[Any]]) -> CallResult:
        first = due.parse(self._parse)
        call = self._to_call(due.tool, first, due)
        return await run_once_async(self.options, call, lambda judged: invoke(get_judged(judged, first).given))

    async def run(self, invoke: Callable[[Arguments], Awaitable[Any]]) -> Any:
        if self.options.watch:
            return await watch_call_async(self.options, lambda: self._describe()[0], lambda: invoke(self.args))
        call, first = self._describe()
        try:
            finished = await run_once_async(self.options, call, lambda judged: invoke(get_judged(judged, first).given))
            return _add_pydantic_note(finished.result, finished.note)
        except CallError as error:
            refusal = error
        if raised := find_own_error(refusal):
            raise raised
        # ModelRetry would count towards the retries after which the run fails, so older versions get a plain result.
        if tool_failed := getattr(import_module("pydantic_ai"), "ToolFailed", None):
            raise tool_failed(explain_refusal(refusal))
        return explain_refusal(refusal)


def _find_aliases(schema: Any) -> dict[str, str]:
    """Returns the model's name of each parameter. Older versions don't record them."""
    if hasattr(schema, "parameter_names"):
        return {name: alias for alias, name in schema.parameter_names.items()}
    if not hasattr(schema, "function"):
        return {}
    parameters = read_signature(schema.function).parameters
    if schema.json_schema.get("properties", {}).keys() <= parameters.keys():
        return {}
    function = getattr(schema.function, "func", schema.function)
    hints = {name: read_annotation(function, each.annotation, include_extras=True) for name, each in parameters.items()}
    to_field = import_module("pydantic.fields").FieldInfo.from_annotated_attribute
    fields = {name: to_field(hints[name], each.default) for name, each in parameters.items()}
    return {name: get_field_alias(name, field) for name, field in fields.items()}


def _add_pydantic_note(result: Any, note: str | None) -> Any:
    if not note:
        return result
    if isinstance(result, import_module("pydantic_ai.messages").ToolReturn):
        return dataclasses.replace(result, return_value=_add_pydantic_note(result.return_value, note))
    parts = result if isinstance(result, list) else [result]
    has_files = any(type(each).__module__ == "pydantic_ai.messages" for each in parts)
    return [note, *parts] if has_files else add_note(result, note)
