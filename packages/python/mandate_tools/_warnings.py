"""Lines for the person who runs the program."""

import contextlib
import functools
import re
import sys


def warn(text: str) -> None:
    # The program may have closed the stream.
    with contextlib.suppress(Exception):
        sys.stderr.write("Mandate: " + re.sub(r"[\x00-\x1f\x7f-\x9f]+", " ", text) + "\n")


warn_once = functools.lru_cache(maxsize=100)(warn)
