"""The two operations from which an adapter for any framework is made."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from typing import Any, Unpack

from ._arguments import Arguments
from ._ask import ask_once
from ._call import Attempt, Call, CallResult, ModelCall
from ._errors import CallError
from ._execute import run_once, run_once_async
from ._hints import plan_rebuild
from ._options import GovernOptions, Options, read_options
from ._threads import in_thread
from ._watch import watch_call, watch_call_async


def run_call(call: ModelCall, execute: Callable[[Arguments], Any], **options: Unpack[GovernOptions]) -> CallResult:
    """Runs a call under the rules. `execute` gets the judged arguments. Raises CallError if there is no result."""
    settings = read_options(options)
    if settings.watch:
        return CallResult(watch_call(settings, lambda: _to_call(call), lambda: execute(dict(call.input))))
    return run_once(settings, _to_call(call), execute)


async def run_call_async(
    call: ModelCall, execute: Callable[[Arguments], Awaitable[Any]], **options: Unpack[GovernOptions]
) -> CallResult:
    """Does what `run_call` does, for a coroutine function. Cancelling it ends the wait."""
    settings = read_options(options)
    if settings.watch:
        watching = watch_call_async(settings, lambda: _to_call(call), lambda: execute(dict(call.input)))
        return CallResult(await watching)
    return await run_once_async(settings, _to_call(call), execute)


def must_wait(call: ModelCall, **options: Unpack[GovernOptions]) -> bool:
    """Returns whether a framework must pause before it runs a call. It opens the request, and executes nothing."""
    settings = read_options(options)
    # A refusal is reported when the call is run.
    with contextlib.suppress(CallError):
        return _may_pause(settings) and _is_waiting(Attempt(settings, _to_call(call)))
    return False


async def must_wait_async(call: ModelCall, **options: Unpack[GovernOptions]) -> bool:
    """Does what `must_wait` does, without blocking the event loop."""
    return await is_waiting_async(read_options(options), _to_call(call))


async def is_waiting_async(options: Options, call: Call) -> bool:
    with contextlib.suppress(CallError):
        return _may_pause(options) and await in_thread(_is_waiting, Attempt(options, call, asyncio.get_running_loop()))
    return False


def _may_pause(options: Options) -> bool:
    return not options.watch and not options.later


def _is_waiting(attempt: Attempt) -> bool:
    answer, _ = ask_once(attempt)
    return answer["status"] == "waiting" and answer["waitsFor"] != "call"


def _to_call(call: ModelCall) -> Call:
    def to_hints() -> Arguments:
        arguments = dict(call.input)
        return plan_rebuild(arguments, arguments, dict)

    return Call(**vars(call), is_from_model=True, to_hints=to_hints)
