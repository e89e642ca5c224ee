"""Refuses a tool that an adapter cannot govern, before the first call."""

from __future__ import annotations

from .._options import Options


def require_members(owner: object, names: str, package: str) -> None:
    """Adapters rely on these members. Without one, a call could run ungoverned. `package` has the tested version."""
    for name in names.split():
        if not hasattr(owner, name):
            problem = f"this version of the framework is not supported, because it has no {name}"
            raise TypeError(f"govern: {problem}. Install {package}, or a newer mandate-tools.")


def require_session(name: str, options: Options) -> None:
    if options.session is None and not options.watch:
        raise TypeError(f"govern: {name} needs the option session, the id of the conversation or job.")


def require_undecorated(name: str, function: object) -> None:
    """The inner of two governed calls would wait for the outer one."""
    if getattr(function, "_is_governed", False) is True:
        raise TypeError(f"govern: {name} is governed twice. Remove the decorator from its function.")
