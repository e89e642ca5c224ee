"""Puts the activities of a Temporal worker under Mandate."""

import temporalio

_OLDEST_MINOR = 19

# An older SDK has no plugins, or calls them in another way.
if not (1, _OLDEST_MINOR) <= tuple(map(int, temporalio.__version__.split(".")[:2])) < (2, 0):
    raise ImportError(
        f"MandatePlugin needs temporalio 1.{_OLDEST_MINOR} or a later 1.x, and found {temporalio.__version__}."
    )

from ._plugin import MandatePlugin  # noqa: E402

__all__ = ["MandatePlugin"]
