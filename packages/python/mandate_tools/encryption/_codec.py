"""Encrypts payloads in the format of `packages/tools/shared/payload-codec.ts`."""

import base64
import copy
import json
import re
import sys
from collections.abc import Sequence
from typing import TYPE_CHECKING, Self, override

from temporalio.api.common.v1 import Payload
from temporalio.converter import (
    ActivitySerializationContext,
    PayloadCodec,
    SerializationContext,
    WithSerializationContext,
)

from ._input_check import InputCheck, MandateRefusedInput
from ._keys import PayloadKey, PayloadKeys
from ._place import add_place, remove_place

if TYPE_CHECKING:
    from ._cipher import Cipher

_ENCRYPTED = b"binary/encrypted"
_KEY_ID = "encryption-key-id"
_FIELD_START = b'"mandateEncrypted":"'
_FIELD_VALUE = re.compile(rb'([\w.-]{1,64}):([A-Za-z0-9+/=]+)"}]?')


class MissingKey(Exception):
    """Raised for a payload whose key this process lacks."""


class AesCodec(PayloadCodec, WithSerializationContext):
    def __init__(self, keys: PayloadKeys) -> None:
        self._keys = keys
        self._ciphers = {key: _load_cipher(key) for key in keys.all}
        self._inputs = InputCheck()
        self._context: SerializationContext | None = None

    @override
    def with_context(self, context: SerializationContext) -> Self:
        placed = copy.copy(self)
        placed._context = context
        return placed

    @override
    async def encode(self, payloads: Sequence[Payload]) -> list[Payload]:
        key = self._keys.current
        if key is None:
            return list(payloads)
        metadata = {"encoding": _ENCRYPTED, _KEY_ID: key.id.encode()}
        cipher = self._ciphers[key]
        placed = add_place(payloads, self._context)
        return [Payload(metadata=metadata, data=cipher.encrypt(each.SerializeToString())) for each in placed]

    @override
    async def decode(self, payloads: Sequence[Payload]) -> list[Payload]:
        # Without any key, the readable fields are better than an error.
        originals = [_find_original(each) if self._ciphers else each for each in payloads]
        decrypted = [self._decrypt(each) for each in originals]
        if self._keys.current is not None and (activity := self._find_starting_activity()) is not None:
            if not all(_is_encrypted(each) for each in originals):
                raise MandateRefusedInput("plain")
            self._inputs.check(decrypted, activity)
        return [remove_place(each) for each in decrypted]

    def _find_starting_activity(self) -> ActivitySerializationContext | None:
        """Returns None for a result. A client that reads one has no name for the activity."""
        context = self._context
        if _is_read_by_workflow():
            return None
        if isinstance(context, ActivitySerializationContext) and context.activity_id and context.activity_type:
            return context
        return None

    def _decrypt(self, payload: Payload) -> Payload:
        """Tries each key of the payload's ID, so that operators can add a key that a client has used by mistake."""
        if not _is_encrypted(payload):
            return payload
        key_id = payload.metadata[_KEY_ID][:64].decode(errors="replace")
        named = [cipher for key, cipher in self._ciphers.items() if key.id == key_id]
        for cipher in named:
            if (plain := cipher.decrypt(payload.data)) is not None:
                return Payload.FromString(plain)
        if key_id in self._keys.lost:
            return Payload(metadata={"encoding": b"binary/null"})
        quoted = json.dumps(key_id)
        problem = (
            f"The key {quoted} in MANDATE_PAYLOAD_KEYS does not decrypt Temporal's data."
            if named
            else f"Temporal's data is encrypted with the key {quoted}. Add this key to MANDATE_PAYLOAD_KEYS."
        )
        raise MissingKey(f"{problem} To get the keys that Mandate uses, run on its server: mandate payload-keys")


def _is_read_by_workflow() -> bool:
    """A result's context is the same as its input's, if the workflow chose the activity's ID.

    Only a private variable of the SDK tells them apart. Should it move, results are checked like inputs.
    """
    visitor = sys.modules.get("temporalio.worker._command_aware_visitor")
    command = getattr(visitor, "current_command_info", None)
    return command is not None and command.get(None) is not None


def _is_encrypted(payload: Payload) -> bool:
    return payload.metadata.get("encoding") == _ENCRYPTED and _KEY_ID in payload.metadata


def _find_original(payload: Payload) -> Payload:
    """Some payloads, such as a run's report, are JSON with a few readable fields and then the encrypted original."""
    if _is_encrypted(payload):
        return payload
    _, found, rest = payload.data.rpartition(_FIELD_START)
    match = _FIELD_VALUE.fullmatch(rest) if found else None
    if match is None:
        return payload
    return Payload(metadata={"encoding": _ENCRYPTED, _KEY_ID: match[1]}, data=base64.b64decode(match[2]))


def _load_cipher(key: PayloadKey) -> Cipher:
    try:
        from ._cipher import Cipher
    except ModuleNotFoundError as error:
        raise ImportError("MANDATE_PAYLOAD_KEYS needs another package. Run: pip install cryptography") from error
    return Cipher(key.secret)
