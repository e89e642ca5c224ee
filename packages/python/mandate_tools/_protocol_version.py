"""The version check between this library and the server."""

import json
from typing import Any

from ._errors import AccessError, invalid

# The same as in the server's `contract/protocol.ts`.
_PROTOCOL = 1
# These say what has already happened, so a server of any version must take them.
_REPORT_PATHS = ("/outcome", "/release")


def add_version(path: str, body: dict[str, Any]) -> dict[str, Any]:
    """A server without the version check would ignore a header. It refuses an unknown field, and starts nothing."""
    return body if path.endswith(_REPORT_PATHS) else {**body, "protocol": _PROTOCOL}


def require_same_version(header: str, refusal: bytes) -> None:
    """Raises if a server of another version has refused a request. The error page of a proxy has neither type."""
    try:
        is_mandate = json.loads(refusal)["error"]["type"] in ("VersionMismatch", "InvalidInput")
        server = int(header)
    except ValueError, LookupError, TypeError:
        return
    if is_mandate and server < _PROTOCOL:
        raise invalid("the Mandate server is too old for this library. Upgrade the server.", AccessError)
    if is_mandate and server > _PROTOCOL:
        raise invalid("this library is too old for the Mandate server. Upgrade the library.", AccessError)
