"""A call with `later` that can run now, and what an adapter offers to run it."""

import dataclasses
from collections.abc import Awaitable, Callable
from typing import Any

from ._arguments import Arguments
from ._errors import SetupError, invalid, to_text
from ._hints import to_sent_arguments
from ._options import Options

# The attribute in which an adapter's function keeps its Runner. It survives the copies that frameworks make.
RUNNER = "_mandate_runner"


@dataclasses.dataclass(frozen=True)
class DueCall:
    id: str
    session: str
    tool: str
    call_id: str
    input: Arguments
    """The arguments as rules and approvers have read them."""
    hints: dict[str, Any]
    runtime: Any = None
    """What the option `runtime` has returned for the session."""
    receiver: Any = None
    """The object whose method is governed."""

    def parse[Read](self, read: Callable[[Arguments], Read]) -> Read:
        """Passes the arguments to the tool's schema, in the form in which it has read them at first."""
        try:
            return read(to_sent_arguments(self.input, self.hints))
        except Exception as error:
            raise self.explain_change(to_text(error)) from error

    def explain_change(self, difference: str) -> Exception:
        advice = "Pass a tool with the former parameters to run_approved, or let the approval expire."
        return invalid(f"the approved arguments no longer fit {self.tool} ({difference}). {advice}", SetupError)


@dataclasses.dataclass(frozen=True)
class Runner:
    """Makes a due call through a governed tool. It has `run`, `run_async` or both, which return a CallResult.

    With both, the hint `isAsync` chooses.
    """

    origin: object
    """The tool before it was governed. Several agents can have their own governed copies of it."""
    options: Options
    run: Callable[[DueCall, Options], Any] | None = None
    run_async: Callable[[DueCall, Options], Awaitable[Any]] | None = None
    name: str | None = None
    """Default: the name of the framework's tool."""
    is_toolset: bool = False
    """A toolset learns its names only when it runs, and returns None if it lacks the tool."""
