"""What the workflow and the activities tell each other.

Histories contain these names, so they never change. They are those of the plugin for TypeScript.
"""

CALL_HEADER = "mandate-call"
FAILURE_PREFIX = "Mandate."
WAITING_FAILURE = "Mandate.waiting"
WAIT_SUFFIX = ".mandateWait"
WITHDRAW_SUFFIX = ".mandateWithdraw"
