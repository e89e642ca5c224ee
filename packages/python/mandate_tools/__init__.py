"""Puts the tools of an agent under Mandate.

Each call is judged by the rules, approved if they require it, and executed once. This code needs only the standard
library of Python 3.15 or newer.
"""

from ._action_id import get_action_id
from ._call import CallResult, ModelCall
from ._errors import CallError, NothingHappened
from ._govern import govern
from ._later_results import DueError, LaterOutcome, PassResult
from ._options import GovernOptions
from ._own_host import must_wait, must_wait_async, run_call, run_call_async
from ._pass_options import RunApprovedOptions
from ._reports import flush_reports
from ._run_approved import run_approved, run_approved_async
from ._waiting_calls import (
    ConnectionOptions,
    SessionCall,
    WaitingCall,
    WithdrawResult,
    list_waiting,
    list_waiting_async,
    withdraw,
    withdraw_async,
)

__all__ = [
    "CallError",
    "CallResult",
    "ConnectionOptions",
    "DueError",
    "GovernOptions",
    "LaterOutcome",
    "ModelCall",
    "NothingHappened",
    "PassResult",
    "RunApprovedOptions",
    "SessionCall",
    "WaitingCall",
    "WithdrawResult",
    "flush_reports",
    "get_action_id",
    "govern",
    "list_waiting",
    "list_waiting_async",
    "must_wait",
    "must_wait_async",
    "run_approved",
    "run_approved_async",
    "run_call",
    "run_call_async",
    "withdraw",
    "withdraw_async",
]
