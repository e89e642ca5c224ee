"""Reads Mandate's address and the agent key, from the options or the environment."""

import os
import re
from pathlib import Path

from ._errors import AccessError, CallError, invalid
from ._options import Options

_KEY = re.compile(r"[!-~]+")
_FAKE_KEY = re.compile(r"fake-[\da-f-]{36}")
_KEY_FILE = "MANDATE_AGENT_KEY_FILE"
_PATH_OF_KEY = "the path of a file that contains only the key, saved as UTF-8"


def read_access(given: Options) -> tuple[str, str]:
    """Returns the URL and the key."""
    options = Options() if _bypasses_fake(given) else given
    return _read_url(options), _read_key(options)


def _bypasses_fake(options: Options) -> bool:
    """While a test's fake has set the variables, the options can choose another fake, but not the real server."""
    has_fake = _FAKE_KEY.fullmatch(os.environ.get("MANDATE_AGENT_KEY", "")) is not None
    return has_fake and not _FAKE_KEY.fullmatch(options.agent_key or "")


def _read_url(options: Options) -> str:
    url = (options.url or os.environ.get("MANDATE_URL", "")).strip().rstrip("/")
    if not url:
        raise _refuse("MANDATE_URL isn't set.")
    if not re.fullmatch(r"https?://[!-~]+", url, re.IGNORECASE):
        raise _refuse("MANDATE_URL is not an HTTP address.")
    return url


def _read_key(options: Options) -> str:
    key = (options.agent_key or os.environ.get("MANDATE_AGENT_KEY", "")).strip()
    if _KEY.fullmatch(key):
        return key
    if key:
        raise _refuse("MANDATE_AGENT_KEY is not a key.")
    # An empty option must not fall back to the key of another agent.
    file = os.environ.get(_KEY_FILE) if options.agent_key is None else None
    if not file:
        raise _refuse("MANDATE_AGENT_KEY isn't set.")

    stored = _read_key_file(file).strip()
    if not _KEY.fullmatch(stored):
        raise _refuse(f"{_KEY_FILE} names a file that doesn't contain a key.", _PATH_OF_KEY)
    return stored


def _read_key_file(file: str) -> str:
    """Reads the file each time, so that a rotated key needs no restart."""
    try:
        return Path(file).read_text(encoding="utf-8-sig")
    except OSError as error:
        # The error's message quotes the path, which may be a key in the wrong variable.
        raise _refuse(f"{_KEY_FILE} names a file that can't be read ({error.strerror}).", _PATH_OF_KEY) from None
    except UnicodeDecodeError:
        raise _refuse(f"{_KEY_FILE} names a file that isn't UTF-8 text.", _PATH_OF_KEY) from None


def _refuse(problem: str, value: str = "the value from: mandate keys create NAME") -> CallError:
    return invalid(f"{problem} Set it to {value}", AccessError)
