# Lists and the inbox use the visibility API, and a few users can exhaust the default limit of 10 calls per second.
# This matches the development server.
frontend.namespaceRPS.visibility:
  - value: 100
# A worker can't respond to an update larger than 2 MiB. With the default limit of 20 MiB, Temporal would keep
# redelivering such an update, and it would block every decision on that request.
history.maxInFlightUpdatePayloads:
  - value: 1572864
# Lists and notifications use standalone activities, which run outside a workflow. Workers won't start without them.
activity.enableStandalone:
  - value: true
# Hands an activity straight back to the worker that scheduled it, which saves a poll. The activity that carries out
# an approved action opts out, and always waits in the queue for an executor.
system.enableActivityEagerExecution:
  - value: true
# No worker polls this queue, so each of its extra partitions would keep forwarding tasks to the first one, ten times a
# second.
matching.numTaskqueueWritePartitions:
  - value: 1
    constraints:
      taskQueueName: mandate-calls
