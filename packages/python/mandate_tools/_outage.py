"""Requests that Mandate hasn't answered."""

import re
import ssl
import time

from ._errors import CallError, to_text

_LOCAL_URL = re.compile(r"https?://(127\.0\.0\.1|localhost|\[::1\])(:\d+)?(/|$)", re.IGNORECASE)
# After a quiet minute, the next call gets its full time again.
_REMEMBER_SECONDS = 60


class NoAnswerError(ConnectionError):
    """One try has failed, and another may succeed. The message is for the developer."""

    may_have_arrived = True
    http_status: int | None = None


def _find_remedy(url: str) -> str:
    if _LOCAL_URL.match(url):
        return "start Mandate (mandate dev) or check MANDATE_URL"
    return "check MANDATE_URL, and that the server is running and reachable"


def explain_failure(url: str, cause: BaseException, http_status: int | None = None) -> NoAnswerError:
    remedy = "check Mandate, its database and Temporal" if http_status == 503 else _find_remedy(url)
    if isinstance(cause, ssl.SSLCertVerificationError):
        remedy = "check the server's certificate, or set SSL_CERT_FILE to the CA certificate file"
    elif isinstance(cause, ssl.SSLError):
        remedy = "check whether MANDATE_URL must start with http or with https"
    # An address can hold a password.
    address = re.sub(r"//[^/]*@", "//", url)
    failure = NoAnswerError(f"Mandate isn't responding at {address}: {to_text(cause)}. To fix it, {remedy}.")
    failure.__cause__ = cause
    failure.http_status = http_status
    return failure


def to_unreachable(message: str, may_have_arrived: bool) -> CallError:
    error = CallError("unreachable", message)
    error.may_have_arrived = may_have_arrived
    return error


class _RecentOutages:
    """The servers that have recently let a call wait for its full time."""

    def __init__(self) -> None:
        self.seen_at: dict[str, float] = {}

    def __contains__(self, url: str) -> bool:
        return time.monotonic() - self.seen_at.get(url, float("-inf")) < _REMEMBER_SECONDS

    def add(self, url: str) -> None:
        self.seen_at[url] = time.monotonic()

    def renew(self, url: str) -> None:
        """Does nothing if the server has answered in the meantime."""
        if url in self.seen_at:
            self.add(url)

    def end(self, url: str) -> None:
        self.seen_at.pop(url, None)


# Any answer ends these.
server_outages = _RecentOutages()
# Only the permission to run a tool ends these. Without Temporal, Mandate still answers everything else.
claim_outages = _RecentOutages()
