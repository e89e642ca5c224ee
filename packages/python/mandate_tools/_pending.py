"""Follows work that goes on after a tool has returned, such as the coroutine that a `lambda` returns."""

import asyncio
import concurrent.futures
import inspect
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Generator
from typing import Any

from ._action_id import running_action
from ._threads import in_thread

# Gets the result and the error. It may block.
OnEnd = Callable[[Any, "BaseException | None"], None]

_LAZY = (Generator, map, filter)


class Streamed:
    """The result of a generator. It's no JSON, so it isn't stored."""

    def __init__(self, last: Any) -> None:
        self.last = last


class _TrackedGenerator:
    """Remembers the last item, while `yield from` passes on `send`, `throw` and `close`."""

    def __init__(self, work: Any) -> None:
        self.work = work
        self.last: Any = None

    def __iter__(self) -> _TrackedGenerator:
        return self

    def __next__(self) -> Any:
        self.last = next(self.work)
        return self.last

    def send(self, value: Any) -> Any:
        self.last = self.work.send(value)
        return self.last

    def __getattr__(self, name: str) -> Any:
        return getattr(self.work, name)


def is_pending(result: object) -> bool:
    return isinstance(result, (Coroutine, AsyncGenerator, asyncio.Future, concurrent.futures.Future, *_LAZY))


def follow(work: Any, action_id: str, on_end: OnEnd) -> Any:
    """Returns what the caller gets in place of `work`. If the caller drops it, no end is reported."""
    if isinstance(work, concurrent.futures.Future):
        work.add_done_callback(lambda done: _end_future(done, on_end))
        return work
    if isinstance(work, asyncio.Future):
        return work.get_loop().create_task(_follow_awaitable(work, action_id, on_end))
    if isinstance(work, Coroutine):
        return _follow_awaitable(work, action_id, on_end)
    return _follow_stream(work, on_end) if isinstance(work, AsyncGenerator) else _follow_generator(work, on_end)


def _end_future(future: concurrent.futures.Future[Any], on_end: OnEnd) -> None:
    error = concurrent.futures.CancelledError() if future.cancelled() else future.exception()
    on_end(future.result() if error is None else None, error)


async def _follow_awaitable(work: Awaitable[Any], action_id: str, on_end: OnEnd) -> Any:
    try:
        with running_action(action_id):
            result = await work
    except (Exception, asyncio.CancelledError) as error:
        await in_thread(on_end, None, error)
        raise
    if is_pending(result):
        return follow(result, action_id, on_end)
    await in_thread(on_end, result, None)
    return result


def _follow_generator(work: Any, on_end: OnEnd) -> Generator[Any, Any, Any]:
    tracked = _TrackedGenerator(work)
    try:
        result = yield from tracked
    except BaseException as error:
        on_end(None, error)
        raise
    on_end(Streamed(tracked.last if result is None else result), None)
    return result


async def _follow_stream(work: AsyncGenerator[Any, Any], on_end: OnEnd) -> AsyncGenerator[Any]:
    last = None
    try:
        async for last in work:
            yield last
    except BaseException as error:
        await work.aclose()
        await in_thread(on_end, None, error)
        raise
    await in_thread(on_end, Streamed(last), None)


async def finish_work(work: Any) -> Any:
    """Runs pending work to its end, for a call that has no caller who would."""
    while is_pending(work):
        if isinstance(work, concurrent.futures.Future):
            work = await asyncio.wrap_future(work)
        elif inspect.isawaitable(work):
            work = await work
        elif isinstance(work, AsyncGenerator):
            work = [each async for each in work]
        else:
            work = await in_thread(list, work)
    return work
