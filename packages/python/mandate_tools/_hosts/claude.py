"""Governs a tool of the Claude Agent SDK."""

import dataclasses
import uuid
from importlib import import_module
from typing import Any

from .._arguments import Arguments, apply_edits
from .._call import Call, CallResult
from .._due import RUNNER, DueCall, Runner
from .._errors import CallError
from .._execute import run_once_async
from .._hints import plan_rebuild
from .._options import Options
from .._watch import watch_call_async
from .parsed import find_former_call
from .results import add_note, explain_refusal, find_own_error, to_text_part
from .support import CLAUDE_SDK, require_session, require_undecorated


def adapt_claude(tool: Any, options: Options) -> Any:
    CLAUDE_SDK.require_members(tool, "name handler")
    if options.later:
        CLAUDE_SDK.require_members(import_module("claude_agent_sdk"), "_build_input_schema")
    require_session(tool.name, options)
    require_undecorated(tool.name, tool.handler)
    if options.pause and not options.watch:
        raise TypeError(f"govern: {tool.name} cannot pause in the Claude Agent SDK. Without pause, its calls wait.")

    def describe(arguments: Arguments, due: DueCall | None = None) -> Call:
        alias = getattr(tool.handler, "__name__", None)
        former = find_former_call(tool.handler, options, (arguments,), {})
        return Call(
            tool.name,
            arguments,
            # The SDK passes no ID. It never retries or resumes a call, so each one is a new call of the model.
            call_id=uuid.uuid4().hex,
            alias=alias,
            former=former,
            edit=lambda given, edits: check_schema(apply_edits(given, edits)),
            is_read=_is_declared_read(tool),
            is_from_model=True,
            to_hints=lambda: plan_rebuild(arguments, arguments, dict),
            due=due,
        )

    async def handler(arguments: Arguments) -> Any:
        if options.watch:
            return await watch_call_async(options, lambda: describe(arguments), lambda: tool.handler(arguments))
        try:
            finished = await run_once_async(options, describe(arguments), tool.handler)
            return add_note(finished.result, finished.note)
        except CallError as error:
            refusal = error
        if raised := find_own_error(refusal):
            raise raised
        return {"content": [to_text_part(explain_refusal(refusal))], "is_error": True}

    async def run_due(due: DueCall, due_options: Options) -> CallResult:
        return await run_once_async(due_options, describe(due.parse(check_schema), due), tool.handler)

    def check_schema(arguments: Arguments) -> Arguments:
        """The SDK's server checks the model's arguments, but sees neither a due call nor an edit."""
        schema = import_module("claude_agent_sdk")._build_input_schema(tool)
        import_module("jsonschema").validate(arguments, schema)
        return arguments

    setattr(handler, RUNNER, Runner(tool, options, run_async=run_due))
    return dataclasses.replace(tool, handler=handler)


def _is_declared_read(tool: Any) -> bool:
    """Version 2 of MCP's SDK has the name in snake case."""
    annotations = getattr(tool, "annotations", None)
    return any(getattr(annotations, name, None) is True for name in ("read_only_hint", "readOnlyHint"))
