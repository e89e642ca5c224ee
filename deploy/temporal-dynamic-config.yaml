# Lists and the inbox are read from visibility. The server's default of 10 calls a second is soon used up by a few
# people; this is what the development server allows.
frontend.namespaceRPS.visibility:
  - value: 100
# An update of more than 2 MiB is more than a worker may answer. By the server's default of 20 MiB it would be handed to
# one again and again, and every decision of that request would wait behind it.
history.maxInFlightUpdatePayloads:
  - value: 1572864
# Lists are read, and people are told, by activities that no workflow starts. Without them no worker starts.
activity.enableStandalone:
  - value: true
# A worker gets the activities of its own workflows with the answer to their task. Effects never start this way.
system.enableActivityEagerExecution:
  - value: true
