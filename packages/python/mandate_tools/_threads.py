"""Runs blocking work beside an event loop."""

import asyncio
import concurrent.futures
import threading
from collections.abc import Callable
from contextvars import copy_context
from typing import Any


def start_thread[Value](work: Callable[..., Value], *args: Any) -> concurrent.futures.Future[Value]:
    """Uses a thread of its own, because calls that wait for minutes would use up the threads of the event loop."""
    future: concurrent.futures.Future[Value] = concurrent.futures.Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(work(*args))
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=copy_context().run, args=(run,), daemon=True).start()
    return future


async def in_thread[Value](work: Callable[..., Value], *args: Any) -> Value:
    return await asyncio.wrap_future(start_thread(work, *args))
