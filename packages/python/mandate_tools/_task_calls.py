"""Gives ids to the calls that a node of LangGraph makes itself."""

import collections
import sys
import threading
from typing import Any

from ._json import encode

_MAX_TASKS = 10_000
_task_counts: collections.OrderedDict[object, collections.Counter[object]] = collections.OrderedDict()
_task_lock = threading.Lock()


def number_in_task(tool: str, arguments: object) -> str | None:
    """Returns an id that is the same when the node is resumed or retried, or None outside a node."""
    settings = _read_task_settings()
    # LangGraph makes this counter anew for each resume.
    task, execution = settings.get("checkpoint_ns"), getattr(settings.get("__pregel_scratchpad"), "call_counter", None)
    if not task or execution is None:
        return None
    tries = _read_task_attempt(settings)
    with _task_lock:
        counts = _task_counts.setdefault(execution, collections.Counter())
        _task_counts.move_to_end(execution)
        if len(_task_counts) > _MAX_TASKS:
            _task_counts.popitem(last=False)
        key = (tries, tool, hash(encode(arguments)))
        counts[key] += 1
        return f"{task[-100:]}#{counts[key]}"


def counts_task_attempts() -> bool:
    """Older versions of LangGraph don't say when they retry a node, so the retry's calls get new numbers."""
    return _read_task_attempt(_read_task_settings()) is not None


def _read_task_settings() -> dict[str, Any]:
    current = getattr(sys.modules.get("langchain_core.runnables.config"), "var_child_runnable_config", None)
    config: Any = (current and current.get()) or {}
    return config.get("configurable", {})


def _read_task_attempt(settings: dict[str, Any]) -> int | None:
    return getattr(getattr(settings.get("__pregel_runtime"), "execution_info", None), "node_attempt", None)
