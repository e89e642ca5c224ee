"""Governs a tool or a toolset of Pydantic AI."""

from __future__ import annotations

import copy
import dataclasses
import json
from collections.abc import Awaitable, Callable
from importlib import import_module
from types import SimpleNamespace
from typing import Any

from .._arguments import Arguments
from .._call import Call
from .._errors import CallError
from .._execute import run_once_async
from .._options import Options
from .._watch import watch_call_async
from .parsed import Parsed, find_former_call, get_judged, read_fields, to_host_call
from .results import add_note, explain_refusal, find_own_error
from .support import require_members, require_session, require_undecorated

_PYDANTIC_AI = "pydantic-ai 2.82"


def adapt_pydantic_tool(tool: Any, options: Options) -> Any:
    schema, options = tool.function_schema, _prepare_options(tool.name, options)
    require_members(schema, "call validator json_schema single_arg_name _call_args", _PYDANTIC_AI)
    require_undecorated(tool.name, tool.function)

    async def call(self: Any, args: Arguments, ctx: Any) -> Any:
        governed = _PydanticCall(tool.name, args, ctx, options, self, self.validator, self.json_schema)
        return await governed.run(lambda judged: type(schema).call(self, judged, ctx))

    governed = copy.copy(tool)
    governed.function_schema = copy.copy(schema)
    # Unlike an attribute, a subclass survives `dataclasses.replace`.
    governed.function_schema.__class__ = type(type(schema).__name__, (type(schema),), {"call": call})
    return governed


def adapt_pydantic_toolset(toolset: Any, options: Options) -> Any:
    if options.name is not None:
        raise TypeError("govern: the option name is for a single tool.")
    options = _prepare_options("the toolset", options)

    async def call_tool(self: Any, name: str, tool_args: Arguments, ctx: Any, tool: Any) -> Any:
        source = tool
        while hasattr(source, "source_tool"):
            source = source.source_tool
        # A tool of an MCP server has no function.
        schema = getattr(getattr(source, "call_func", None), "__self__", None)
        require_undecorated(name, getattr(schema, "function", None))
        json_schema = tool.tool_def.parameters_json_schema
        governed = _PydanticCall(name, tool_args, ctx, options, schema, tool.args_validator, json_schema)
        return await governed.run(lambda judged: self.wrapped.call_tool(name, judged, ctx, tool))

    wrapper = import_module("pydantic_ai.toolsets").WrapperToolset
    return type(wrapper)("GovernedToolset", (wrapper,), {"call_tool": call_tool, "__module__": __name__})(toolset)


def _prepare_options(name: str, options: Options) -> Options:
    framework = import_module("pydantic_ai")
    require_members(framework, "ApprovalRequired ToolFailed ToolReturn", _PYDANTIC_AI)
    require_session(name, options)

    def pause(request: dict[str, str]) -> None:
        raise framework.ApprovalRequired(request)

    def had_no_effect(error: BaseException) -> bool:
        # A tool that asks for the application's approval has not started its work.
        return isinstance(error, framework.ApprovalRequired) or options.had_no_effect(error)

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

    def _to_parsed(self, raw: Arguments, args: Arguments) -> Parsed:
        # The model sees the fields of a function's only parameter as the arguments.
        if single := getattr(self.function_schema, "single_arg_name", None):
            value = args[single]
            fields = read_fields(value) if hasattr(value, "model_fields_set") else getattr(value, "__dict__", value)
            return Parsed(raw, self._without_made_up(raw, fields), args)
        aliases = {name: alias for alias, name in getattr(self.function_schema, "parameter_names", {}).items()}
        values = {aliases.get(name, name): value for name, value in args.items()}
        return Parsed(raw, self._without_made_up(raw, values), args, aliases)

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
        made, schema, former = self._find_model_call(), self.function_schema, None
        first = self._to_parsed(made.args_as_dict(), self.args)
        if function := getattr(schema, "function", None):
            args, kwargs = schema._call_args(self.args, self.ctx)
            former = find_former_call(function, self.options, tuple(args), kwargs)
        alias = getattr(function, "__name__", self.name)
        known = {"call_id": self.ctx.tool_call_id, "runtime": self.ctx, "alias": alias, "former": former}
        return to_host_call(made.tool_name, first, self._parse, **known), first

    async def run(self, invoke: Callable[[Arguments], Awaitable[Any]]) -> Any:
        if self.options.watch:
            return await watch_call_async(self.options, lambda: self._describe()[0], lambda: invoke(self.args))
        call, first = self._describe()
        try:
            finished = await run_once_async(self.options, call, lambda judged: invoke(get_judged(judged, first).given))
            return _add_pydantic_note(finished.result, finished.note)
        except CallError as error:
            refusal = error
        # Unlike ModelRetry, this does not count towards the retries after which the run fails.
        raise find_own_error(refusal) or import_module("pydantic_ai").ToolFailed(explain_refusal(refusal))


def _add_pydantic_note(result: Any, note: str | None) -> Any:
    if not note:
        return result
    if isinstance(result, import_module("pydantic_ai").ToolReturn):
        return dataclasses.replace(result, return_value=_add_pydantic_note(result.return_value, note))
    parts = result if isinstance(result, list) else [result]
    has_files = any(type(each).__module__ == "pydantic_ai.messages" for each in parts)
    return [note, *parts] if has_files else add_note(result, note)
