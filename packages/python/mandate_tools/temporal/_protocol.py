"""What the workflow and the activities tell each other.

Histories contain these names, so they never change. They are those of the plugin for TypeScript.
"""

CALL_HEADER = "mandate-call"
FAILURE_PREFIX = "Mandate."
WAITING_FAILURE = "Mandate.waiting"
WAIT_SUFFIX = ".mandateWait"
WITHDRAW_SUFFIX = ".mandateWithdraw"

# Starts the ID of an activity that Mandate's executor runs for an activity kind.
ACTION_ID_PREFIX = "mandate-action/"
# Tells the executor that the plugin never called the activity.
NOT_STARTED_FAILURE = "Mandate.notStarted"
