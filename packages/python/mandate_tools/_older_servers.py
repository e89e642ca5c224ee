"""Understands older servers. Only this file reads the English of a server, because those have no codes."""

from __future__ import annotations

import re
from typing import Any

from ._errors import SetupError
from ._texts import NOT_DONE

# The first match counts. `remarks` is last, because a call can go on without it.
_NEW_FIELDS = {
    r"\btemporary: unknown field": "temporary failures",
    r"\bisToolMissing: unknown field": "reports of a missing tool",
    r"\b(later|hints|dueId): unknown field": "the option later",
    r"\b(alias|formerly): unknown field": "a tool whose name or arguments differ from those of its function",
    r"\bcontext(Failed)?: unknown field": "the option context",
    r'repeatable: must be true or false, given "ask"': 'repeatable="ask"',
    r"\bremarks: unknown field": "the option remarks",
}
_NEW_ROUTES = {
    "/watched": "the option watch",
    "/waiting": "list_waiting",
    "/waiting/withdrawal": "withdraw",
    "/withdraw": "withdrawals",
    "/due": "run_approved",
}


class TooOldError(SetupError):
    """The server does not know a field or a route."""

    lacks_remarks = False


def find_too_old(code: int, reason: str, path: str) -> TooOldError | None:
    """Returns an error if the server has refused a request only because it is older than this client."""
    features: list[str] = []
    if code == 404:
        features = [feature for route, feature in _NEW_ROUTES.items() if path.endswith(route)]
    if code == 400:
        features = [feature for pattern, feature in _NEW_FIELDS.items() if re.search(pattern, reason)]
    if not features:
        return None
    error = TooOldError("invalid", f"{NOT_DONE}this Mandate is too old for {features[0]}. Upgrade it.")
    error.lacks_remarks = features[0] == "the option remarks"
    return error


def add_waits_for(answer: dict[str, Any]) -> dict[str, Any]:
    """Returns the answer with the field `waitsFor`, which older servers leave out."""
    if answer["status"] != "waiting" or "waitsFor" in answer:
        return answer
    if answer.get("isRunning"):
        return {**answer, "waitsFor": "call"}
    names_request = f"request {answer['id']}" in answer["message"]
    return {**answer, "waitsFor": "person" if names_request else "limit"}
