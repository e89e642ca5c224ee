"""Passes when it ends without an error."""

import pathlib
import sys

if not pathlib.Path(sys.argv[1]).read_text(encoding="utf-8").startswith("Hello, "):
    sys.exit("The greeting does not say hello.")
