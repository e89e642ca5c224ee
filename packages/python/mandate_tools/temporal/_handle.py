"""The handle of an activity that may have to be scheduled again."""

import asyncio
import contextvars
from collections.abc import Callable, Coroutine, Generator
from typing import Any

Recover = Callable[[BaseException, "RecoveringHandle"], "Coroutine[Any, Any, Any] | None"]


class RecoveringHandle(asyncio.Future[Any]):
    """Stands for the SDK's handle, and after a failure for the coroutine that `recover` returns, if any.

    A task around the handle would pass each result on two turns of the event loop later. A timer that fires in the same
    workflow task could then overtake the activity, and a history from before the plugin would not replay.
    """

    def __init__(self, handle: asyncio.Task[Any], recover: Recover) -> None:
        super().__init__()
        self._task, self._recover = handle, recover
        self._is_first, self._is_starting = True, False
        self._waiting: list[tuple[Callable[[Any], object], Callable[[Any], None]]] = []
        self.is_cancel_requested = False
        # The workflow may await the handle much later, or never.
        handle.add_done_callback(lambda _: self._find_task())

    def _find_task(self) -> asyncio.Task[Any]:
        if self._is_first and self._task.done():
            self._is_first = False
            error = None if self._task.cancelled() else self._task.exception()
            recovery = error and self._recover(error, self)
            if recovery:
                self._task, self._is_starting = asyncio.create_task(recovery), True
                self.get_loop().call_soon(setattr, self, "_is_starting", False)
        return self._task

    def add_done_callback(self, fn: Callable[[Any], object], /, *, context: contextvars.Context | None = None) -> None:
        def relay(_: object) -> None:
            if not self.done():
                self._task.add_done_callback(relay, context=context)
            elif (fn, relay) in self._waiting:
                self._waiting.remove((fn, relay))
                fn(self)

        self._waiting.append((fn, relay))
        self._find_task().add_done_callback(relay, context=context)

    def remove_done_callback(self, fn: Callable[[Any], object], /) -> int:
        if self.done():
            # As with any future, the callbacks are already on their way.
            return 0
        found = [each for each in self._waiting if each[0] == fn]
        for each in found:
            self._waiting.remove(each)
            self._task.remove_done_callback(each[1])
        return len(found)

    def cancel(self, msg: Any = None) -> bool:
        self.is_cancel_requested = True
        task = self._find_task()
        # A coroutine that is cancelled before its start could not withdraw the request. It reads the flag.
        return self._is_starting or task.cancel(msg)

    def done(self) -> bool:
        return self._find_task().done()

    def cancelled(self) -> bool:
        return self._find_task().cancelled()

    def result(self) -> Any:
        return self._find_task().result()

    def exception(self) -> BaseException | None:
        return self._find_task().exception()

    def __await__(self) -> Generator[Any, None, Any]:
        if not self.done():
            self._asyncio_future_blocking = True
            yield self
        return self.result()

    def __getattr__(self, name: str) -> Any:
        """Offers what only a task has, such as `get_name`."""
        return getattr(self._task, name)
