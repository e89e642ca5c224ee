"""The id of the action that a tool is executing."""

import contextlib
from collections.abc import Generator
from contextvars import ContextVar

_action_id: ContextVar[str] = ContextVar("mandate_action_id")


def get_action_id() -> str:
    """Returns the id of the running action, which a governed tool can use as an idempotency key."""
    return _action_id.get()


@contextlib.contextmanager
def running_action(action_id: str) -> Generator[None]:
    token = _action_id.set(action_id)
    try:
        yield
    finally:
        # The garbage collector closes an abandoned coroutine in another context.
        with contextlib.suppress(ValueError):
            _action_id.reset(token)
