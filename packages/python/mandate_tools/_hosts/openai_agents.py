"""Governs a function tool of OpenAI's Agents SDK."""

import contextlib
import copy
import functools
import inspect
import json
from collections.abc import Awaitable, Callable
from importlib import import_module
from typing import Any

from .._arguments import Arguments, get_field_alias
from .._call import Call, CallResult
from .._due import RUNNER, DueCall, Runner
from .._errors import CallError
from .._execute import run_once_async
from .._options import Options
from .._own_host import is_waiting_async
from .._watch import watch_call_async
from .openai_handler import find_inner_invoke, has_handler, replace_inner_invoke, replace_variable
from .parsed import Parsed, find_former_call, get_judged, read_fields, to_host_call
from .results import add_note, explain_refusal, find_own_error
from .run_context import build_context, to_runtime_hints
from .support import OPENAI_AGENTS, require_session, require_undecorated


def adapt_openai(tool: Any, options: Options) -> Any:
    """Returns a copy that asks inside the SDK's handling of errors, which would hide the outcome from Mandate."""
    OPENAI_AGENTS.require_minimum()
    require_session(tool.name, options)
    governed = copy.copy(tool)
    inner_invoke = find_inner_invoke(governed) if has_handler(governed) else None
    if inner_invoke is None:
        _require_known_handler()
    adapter = _OpenAiTool(tool, governed, inner_invoke or governed.on_invoke_tool, options)

    # The SDK reads the signature and the attributes of this function.
    @functools.wraps(adapter.invoke)
    async def invoke(ctx: Any, text: str) -> Any:
        return await adapter.run(ctx, text)

    setattr(invoke, RUNNER, Runner(tool, options, run_async=adapter.run_due))
    governed.on_invoke_tool = replace_inner_invoke(governed.on_invoke_tool, invoke) if inner_invoke else invoke
    if options.pause and not options.watch:
        if not hasattr(tool, "needs_approval"):
            raise TypeError("govern: pause needs openai-agents 0.8.0 or newer. Upgrade it, or use later=True instead.")
        # With this, the SDK pauses without asking for each call that leaves out an argument.
        vars(invoke).pop("__agents_prepare_arguments__", None)
        governed.needs_approval = adapter.needs_approval
    return governed


def _require_known_handler() -> None:
    """Tells a handmade tool, which has no error handler, from a version whose handler would hide errors from us."""
    sample = import_module("agents").function_tool(lambda: None, name_override="sample")
    if not has_handler(sample):
        raise OPENAI_AGENTS.unsupported("it handles a tool's errors in an unknown way")


class _OpenAiTool:
    def __init__(self, tool: Any, governed: Any, invoke: Any, options: Options) -> None:
        self.governed = governed
        self.tool, self.invoke, self.options = tool, invoke, options
        # Only the closure that `function_tool` has made knows the function and its schema.
        is_from_function = getattr(invoke, "__qualname__", "").startswith("function_tool.")
        self.closure: Any = inspect.getclosurevars(inspect.unwrap(invoke)).nonlocals if is_from_function else {}
        self.schema, self.function = self.closure.get("schema"), self.closure.get("the_func")
        if is_from_function:
            OPENAI_AGENTS.require_members(self.schema, "params_pydantic_model to_call_args takes_context")
        require_undecorated(tool.name, self.function)

    def parse(self, raw: Arguments) -> Parsed:
        if not isinstance(raw, dict):
            raise ValueError("the arguments are no object")
        if self.schema is None:
            return Parsed(raw, raw)
        model = self.schema.params_pydantic_model
        parsed = model(**copy.deepcopy(raw))
        aliases = {name: get_field_alias(name, field) for name, field in model.model_fields.items()}
        return Parsed(raw, read_fields(parsed), parsed, aliases)

    def describe(self, name: str, ctx: Any, first: Parsed, call_id: str | None, due: DueCall | None = None) -> Call:
        former = None
        if self.schema is not None:
            args, kwargs = self.schema.to_call_args(first.given)
            args = (ctx, *args) if self.schema.takes_context else tuple(args)
            former = find_former_call(self.function, self.options, args, kwargs)
        alias = getattr(self.function, "__name__", None)
        takes_context = self.schema is None or self.schema.takes_context
        known = {"call_id": call_id, "runtime": ctx, "alias": alias, "former": former, "due": due}
        known["validate_edit"] = lambda edited: self.run_guardrails(ctx, get_judged(edited, first))
        return to_host_call(name, first, self.parse, lambda: to_runtime_hints(ctx) if takes_context else {}, **known)

    async def run_guardrails(self, ctx: Any, edited: Parsed) -> None:
        """The SDK has run the tool's input guardrails only on the model's arguments."""
        for guardrail in getattr(self.governed, "tool_input_guardrails", None) or ():
            context = copy.copy(ctx)
            context.tool_arguments = json.dumps(edited.raw)
            if getattr(ctx, "tool_call", None) is not None:
                context.tool_call = ctx.tool_call.model_copy(update={"arguments": context.tool_arguments})
            data = import_module("agents").ToolInputGuardrailData(context=context, agent=getattr(ctx, "agent", None))
            behavior = (await guardrail.run(data)).behavior
            if behavior["type"] != "allow":
                raise ValueError(behavior.get("message", f"the guardrail {guardrail.get_name()} refused them"))

    def read(self, text: str) -> Parsed:
        # Pydantic's error quotes the arguments, which the SDK keeps out of logs.
        with contextlib.suppress(ValueError):
            return self.parse(json.loads(text or "{}"))
        raise import_module("agents").ModelBehaviorError(f"Invalid JSON input for tool {self.tool.name}")

    async def read_or_explain(self, ctx: Any, text: str) -> Parsed:
        """Prefers the SDK's own error, which has the details that the application wants to see."""
        try:
            return self.read(text)
        except import_module("agents").ModelBehaviorError as error:
            plain_error = error
        if prepare := self.closure.get("_prepare_arguments"):
            prepare(text, self.tool.name)
        elif self.function is not None:
            # Older versions parse and call in one step, so this copy has no function that it could run.
            await replace_variable(inspect.unwrap(self.invoke), "the_func", None)(ctx, text)
        raise plain_error

    async def run(self, ctx: Any, text: str) -> Any:
        name = getattr(ctx, "tool_name", self.governed.name)
        call_id = getattr(ctx, "tool_call_id", None)
        if self.options.watch:
            return await watch_call_async(
                self.options, lambda: self.describe(name, ctx, self.read(text), call_id), lambda: self.invoke(ctx, text)
            )
        first = await self.read_or_explain(ctx, text)
        has_fixed_shape = getattr(self.tool, "output_json_schema", None) is not None
        try:
            finished = await run_once_async(
                self.options, self.describe(name, ctx, first, call_id), self.bind(ctx, first, text)
            )
            return finished.result if has_fixed_shape else add_note(finished.result, finished.note)
        except CallError as error:
            refusal = error
        if raised := find_own_error(refusal):
            raise raised
        if has_fixed_shape:
            # The SDK passes on the text of its own errors without checking it against the schema.
            ctx._function_tool_default_failure_handled = True
        return explain_refusal(refusal)

    async def run_due(self, due: DueCall, options: Options) -> CallResult:
        ctx = build_context("agents", due)
        first = due.parse(self.parse)
        call = self.describe(due.tool, ctx, first, due.call_id, due)
        return await run_once_async(options, call, self.bind(ctx, first, json.dumps(first.raw)))

    def bind(self, ctx: Any, first: Parsed, text: str) -> Callable[[Arguments], Awaitable[Any]]:
        async def execute(arguments: Arguments) -> Any:
            judged = get_judged(arguments, first)
            if judged is first:
                return await self.invoke(ctx, text)
            # The SDK may have parsed the model's arguments already.
            ctx._function_tool_arguments = None
            return await self.invoke(ctx, json.dumps(judged.raw))

        return execute

    async def needs_approval(self, ctx: Any, raw: Arguments, call_id: str) -> bool:
        call = None
        # Invalid arguments are refused when the call is run.
        with contextlib.suppress(ValueError):
            # Inside an agent that runs as a tool, ctx has the name of that outer tool.
            call = self.describe(self.governed.name, ctx, self.parse(raw), call_id)
        if call and await is_waiting_async(self.options, call):
            return True
        own: Any = self.tool.needs_approval
        if not callable(own):
            return own
        # The SDK asks people if the application's function would judge other arguments than the tool gets.
        prepare = getattr(self.invoke, "__agents_prepare_arguments__", None)
        if prepare and not prepare(json.dumps(raw), self.tool.name).unchanged:
            return True
        answer = own(ctx, raw, call_id)
        return bool(await answer if inspect.isawaitable(answer) else answer)
