"""After an activity has raised, its outcome is unknown, so its retries must not execute. They raise its error again.

The retry policy then ends the activity as it would without Mandate, and a saga can compensate.
"""

import dataclasses
from typing import Any

from temporalio import activity
from temporalio.api.failure.v1 import Failure
from temporalio.client import Client
from temporalio.converter import ActivitySerializationContext

from .._errors import to_text
from ._protocol import FAILURE_PREFIX

# The SDK reports these as the activity's errors, although they have interrupted it as a crash does.
_INTERRUPTIONS = ("WorkerShutdown", "ActivityPause", "ActivityReset")
_MAX_LOCAL_ERRORS = 1_000

# Temporal's server knows nothing of the attempts of a local activity, which stay in one worker.
_local_errors: dict[tuple[str, int], BaseException] = {}


def remember_own_error(call_id: str, error: BaseException) -> None:
    info = activity.info()
    if not info.is_local:
        return
    _local_errors[call_id, info.attempt] = error
    if len(_local_errors) > _MAX_LOCAL_ERRORS:
        del _local_errors[next(iter(_local_errors))]


async def find_own_error(client: Client, call_id: str) -> BaseException | None:
    """Returns the error of the previous attempt, or None if that attempt has crashed or timed out."""
    info = activity.info()
    if info.attempt == 1:
        return None
    if info.is_local:
        return _local_errors.pop((call_id, info.attempt - 1), None)
    try:
        last = await _read_last_failure(client, info)
        # The server wraps a failure of more than 4 KB, and shortens it.
        failure = last.cause if last.HasField("server_failure_info") else last
        return await _decode_failure(client, info, failure) if _is_own_failure(failure) else None
    except Exception as error:
        activity.logger.warning("Mandate: the error of the previous attempt cannot be read: %s", to_text(error))
        return None


async def _read_last_failure(client: Client, info: activity.Info) -> Failure:
    if not info.workflow_id:
        handle = client.get_activity_handle(info.activity_id, run_id=info.activity_run_id)
        return (await handle.describe(include_last_failure=True)).raw_info.last_failure
    described = await client.get_workflow_handle(info.workflow_id, run_id=info.workflow_run_id).describe()
    pending = described.raw_description.pending_activities
    return next((each.last_failure for each in pending if each.activity_id == info.activity_id), Failure())


def _is_own_failure(failure: Failure) -> bool:
    if not failure.HasField("application_failure_info"):
        return False
    kind = failure.application_failure_info.type
    return not kind.startswith(FAILURE_PREFIX) and kind not in _INTERRUPTIONS


async def _decode_failure(client: Client, info: activity.Info, failure: Failure) -> BaseException:
    """A codec may choose its key by the activity. The fields that describe it depend on the version of the SDK."""
    known: dict[str, Any] = {**vars(info), "namespace": client.namespace, "activity_task_queue": info.task_queue}
    fields = {each.name: known.get(each.name) for each in dataclasses.fields(ActivitySerializationContext)}
    owner = ActivitySerializationContext(**fields)  # pyright: ignore[reportArgumentType]
    return await client.data_converter.with_context(owner).decode_failure(failure)
