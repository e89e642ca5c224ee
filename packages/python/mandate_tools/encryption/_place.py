"""Encrypts a payload's place along with it, as `packages/tools/shared/payload-place.ts` does."""

import json
from collections.abc import Sequence

from temporalio.api.common.v1 import Payload
from temporalio.converter import ActivitySerializationContext, SerializationContext, WorkflowSerializationContext

MANDATE_PLACE = "mandate-place"
USER_PLACE = "mandate-user-place"
POSITION = "mandate-position"
ACTIVITY = "mandate-activity"
START_BY = "mandate-start-by"

_ALL = (MANDATE_PLACE, USER_PLACE, POSITION, ACTIVITY, START_BY)


def describe_place(*ids: str | None) -> bytes:
    return json.dumps(ids, ensure_ascii=False, separators=(",", ":")).encode()


def describe_position(index: int, count: int) -> bytes:
    return f"{index + 1}/{count}".encode()


def add_place(payloads: Sequence[Payload], context: SerializationContext | None) -> list[Payload]:
    """Adds nothing if the SDK doesn't say where the payloads belong."""
    if isinstance(context, WorkflowSerializationContext):
        added = {USER_PLACE: describe_place(context.workflow_id)}
    elif isinstance(context, ActivitySerializationContext):
        added = {USER_PLACE: describe_place(context.workflow_id or "", context.activity_id)}
        if context.activity_type:
            added[ACTIVITY] = context.activity_type.encode()
    else:
        return list(payloads)
    return [
        Payload(metadata={**each.metadata, **added, POSITION: describe_position(index, len(payloads))}, data=each.data)
        for index, each in enumerate(payloads)
    ]


def remove_place(payload: Payload) -> Payload:
    if not any(name in payload.metadata for name in _ALL):
        return payload
    metadata = {name: value for name, value in payload.metadata.items() if name not in _ALL}
    return Payload(metadata=metadata, data=payload.data)
