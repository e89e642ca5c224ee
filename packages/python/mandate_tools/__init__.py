"""Puts the tools of an agent under Mandate.

Each call is judged by the rules, approved if they require it, and executed once. This code needs only the standard
library of Python 3.9 or newer.
"""

from ._action_id import get_action_id
from ._call import CallResult, ModelCall
from ._errors import CallError, NothingHappened
from ._govern import govern
from ._options import GovernOptions
from ._own_host import must_wait, must_wait_async, run_call, run_call_async
from ._reports import flush_reports

__all__ = [
    "CallError",
    "CallResult",
    "GovernOptions",
    "ModelCall",
    "NothingHappened",
    "flush_reports",
    "get_action_id",
    "govern",
    "must_wait",
    "must_wait_async",
    "run_call",
    "run_call_async",
]
