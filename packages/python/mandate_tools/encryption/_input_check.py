"""Decides whether a worker may run an activity, as `packages/tools/encryption/input-check.ts` does."""

import time
from collections.abc import Sequence

from temporalio.api.common.v1 import Payload
from temporalio.converter import ActivitySerializationContext

from ._place import ACTIVITY, MANDATE_PLACE, POSITION, START_BY, USER_PLACE, describe_place, describe_position

_KIND_ID_PREFIXES = ("mandate-action/", "mandate-context/")
_REASONS = {
    "plain": "it isn't encrypted. Give its sender the payload key",
    "misplaced": "it wasn't encrypted for this activity. Its sender needs Mandate's codec and a current Temporal SDK",
    "unnamed": "it doesn't name this activity. If you call bundleWorkflowCode, pass it EncryptionPlugin too",
    "expired": "its time to start has passed. Check that this machine's clock agrees with Mandate's",
    "repeated": "this worker has already received it",
}


class MandateRefusedInput(Exception):
    """Raised instead of running an activity. Mandate knows the name of this class."""

    def __init__(self, refusal: str) -> None:
        super().__init__(f"The worker refused an activity's payload, because {_REASONS[refusal]}.")


class InputCheck:
    def __init__(self) -> None:
        # Temporal lets anyone reuse the ID of an activity that has closed, so its place alone doesn't stop a copy.
        self._start_by_ms_of_received: dict[str, int] = {}

    def check(self, decrypted: Sequence[Payload], context: ActivitySerializationContext) -> None:
        for index, payload in enumerate(decrypted):
            is_in_order = payload.metadata.get(POSITION) == describe_position(index, len(decrypted))
            if not is_in_order or not _is_meant_for(payload, context):
                raise MandateRefusedInput("misplaced")
            # Otherwise, another activity's result would pass. Only a client in TypeScript can't name the activity.
            if context.workflow_id and ACTIVITY not in payload.metadata:
                raise MandateRefusedInput("unnamed")
        if decrypted and (start_by := decrypted[0].metadata.get(START_BY)):
            self._receive_once(context.activity_id or "", int(start_by))

    def _receive_once(self, activity_id: str, start_by_ms: int) -> None:
        now_ms = time.time() * 1_000
        received = {each: until_ms for each, until_ms in self._start_by_ms_of_received.items() if until_ms >= now_ms}
        if start_by_ms < now_ms:
            raise MandateRefusedInput("expired")
        if activity_id in received:
            raise MandateRefusedInput("repeated")
        self._start_by_ms_of_received = {**received, activity_id: start_by_ms}


def _is_meant_for(payload: Payload, context: ActivitySerializationContext) -> bool:
    metadata = payload.metadata
    workflow_id = context.workflow_id or ""
    if ACTIVITY in metadata and metadata[ACTIVITY].decode() != context.activity_type:
        return False
    # A result or a summary has the same place as the input.
    is_kind = not workflow_id and (context.activity_id or "").startswith(_KIND_ID_PREFIXES)
    if (is_kind or MANDATE_PLACE in metadata) and START_BY not in metadata:
        return False
    place = metadata.get(MANDATE_PLACE) or metadata.get(USER_PLACE)
    if place == describe_place(workflow_id, context.activity_id):
        return True
    # A workflow in Python doesn't tell its codec which ID an activity will get.
    return workflow_id != "" and place == describe_place(workflow_id, None)
