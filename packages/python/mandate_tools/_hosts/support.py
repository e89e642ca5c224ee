"""Refuses a tool that an adapter cannot govern, before the first call."""

import dataclasses
import re
from importlib import import_module

from .._options import Options

_USE_DECORATOR = "put the @govern(session=...) decorator directly on the tool's function"


@dataclasses.dataclass(frozen=True)
class Framework:
    package: str
    module: str
    minimum: str

    @property
    def version(self) -> str:
        return str(getattr(import_module(self.module), "__version__", ""))

    def is_at_least(self, version: str) -> bool:
        return _parse_version(self.version) >= _parse_version(version)

    def is_too_old(self) -> bool:
        # A bundled application may have no package metadata, and then reports 0.0.0 or nothing.
        is_known = any(_parse_version(self.version))
        return is_known and not self.is_at_least(self.minimum)

    def require_minimum(self) -> None:
        if self.is_too_old():
            raise self.unsupported("it is too old")

    def require_members(self, owner: object, names: str) -> None:
        """Adapters rely on these members. Without one, a call could run ungoverned."""
        for name in names.split():
            if not hasattr(owner, name):
                raise self.unsupported(f"it has no {name}")

    def unsupported(self, reason: str) -> TypeError:
        upgrade = f"Install {self.package} {self.minimum} or newer" if self.is_too_old() else "Upgrade mandate-tools"
        problem = f"{self.package} {self.version} is not supported, because {reason}"
        return TypeError(f"govern: {problem}. {upgrade}, or {_USE_DECORATOR}.")


LANGCHAIN = Framework("langchain-core", "langchain_core", minimum="0.3.23")
OPENAI_AGENTS = Framework("openai-agents", "agents", minimum="0.3.0")
PYDANTIC_AI = Framework("pydantic-ai", "pydantic_ai", minimum="1.0.0")
CLAUDE_SDK = Framework("claude-agent-sdk", "claude_agent_sdk", minimum="0.2.140")


def _parse_version(version: str) -> list[int]:
    return [int(each) for each in re.findall(r"\d+", version)[:3]]


def require_session(name: str, options: Options) -> None:
    if options.session is None and not options.watch:
        raise TypeError(f"govern: {name} needs the session option, the ID of the conversation or job.")


def require_undecorated(name: str, function: object) -> None:
    """The inner of two governed calls would wait for the outer one."""
    if getattr(function, "_is_governed", False) is True:
        raise TypeError(f"govern: {name} is governed twice. Remove the decorator from its function.")
