"""Writes a file and leaves it as an output."""

import pathlib

from mandate_agent import done, output, packet

pathlib.Path(packet["workspace"], "greeting.md").write_text(packet["objective"] + "\n", encoding="utf-8")
output(name="greeting.md", path="greeting.md")
done("wrote the greeting")
