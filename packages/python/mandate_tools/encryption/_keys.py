"""Reads the keys of Temporal's payloads, as `packages/tools/shared/payload-keys.ts` does."""

import os
import re
from dataclasses import dataclass, field
from pathlib import Path

_PLAIN = "none"
_LOST = re.compile(r"([\w.-]{1,64}):lost", re.ASCII)
_KEY = re.compile(r"([\w.-]{1,64}):([0-9a-fA-F]{64})", re.ASCII)


@dataclass(frozen=True)
class PayloadKey:
    id: str
    secret: bytes = field(repr=False)


@dataclass(frozen=True)
class PayloadKeys:
    """All keys decrypt. Without a `current` one, new payloads stay plain. Payloads of `lost` keys count as empty."""

    current: PayloadKey | None = None
    all: tuple[PayloadKey, ...] = ()
    lost: frozenset[str] = frozenset()


def read_payload_keys() -> str:
    """Returns the keys in the environment. Compose files pass unset variables as empty text."""
    keys = os.environ.get("MANDATE_PAYLOAD_KEYS", "")
    file = os.environ.get("MANDATE_PAYLOAD_KEYS_FILE")
    if not file:
        return keys
    if keys:
        raise ValueError("Both MANDATE_PAYLOAD_KEYS and MANDATE_PAYLOAD_KEYS_FILE are set. Remove one of them.")
    try:
        return Path(file).read_text(encoding="utf-8-sig", errors="replace").strip()
    except OSError as error:
        # The error's message quotes the path, which may be a misplaced key.
        raise ValueError(
            f"MANDATE_PAYLOAD_KEYS_FILE names a file that can't be read ({error.strerror}). "
            "Check the path and its permissions."
        ) from None


def parse_payload_keys(text: str) -> PayloadKeys:
    """Parses `id:hex,id:hex`. The first key encrypts, unless `none` comes before it. Errors contain no key."""
    if text == "":
        return PayloadKeys()
    parts = [part for each in text.split(",") if (part := each.strip())]
    is_plain = parts[:1] == [_PLAIN]
    keys: list[PayloadKey] = []
    lost: set[str] = set()
    for number, part in enumerate(parts[1:] if is_plain else parts, start=1):
        if match := _LOST.fullmatch(part):
            lost.add(match[1])
        elif match := _KEY.fullmatch(part):
            keys.append(PayloadKey(match[1], bytes.fromhex(match[2])))
        else:
            raise ValueError(
                f"MANDATE_PAYLOAD_KEYS: key {number} is not of the form id:hex with 64 hex digits. "
                "Copy the whole output of mandate payload-keys, or create the digits of a new key with: "
                "openssl rand -hex 32"
            )
    if not keys and not (is_plain and lost):
        raise ValueError("MANDATE_PAYLOAD_KEYS has no key. Set it to id:hex, or unset it.")
    return PayloadKeys(None if is_plain else keys[0], tuple(keys), frozenset(lost))
