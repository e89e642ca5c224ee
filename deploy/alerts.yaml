# Prometheus alerts. See docs/operations/monitoring.md.
# Every worker reports the same backlog gauges, so these rules aggregate them with max.
groups:
  - name: mandate
    rules:
      - alert: MandateWorkerMissing
        expr: absent(mandate_ready{role="worker"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'No worker is running, so runs and requests are stalled. Run: mandate worker --roles worker'

      - alert: MandateProcessDown
        expr: up{job="mandate"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is not responding. Check its log.'

      - alert: MandateNotReady
        expr: mandate_ready == 0
        # A process also isn't ready while it finishes its work after SIGTERM.
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The role {{ $labels.role }} is not ready. Find the cause with: mandate health'

      - alert: MandateDiskFull
        expr: min by (instance) (mandate_check_passed{check="disk"}) == 0
        labels: { severity: critical }
        annotations:
          summary: 'The database of {{ $labels.instance }} has no disk space left, so calls and decisions fail. Free some space.'

      - alert: MandateCallsFailing
        # Use a count rather than an error rate, because successful polls and page loads would hide the failing calls.
        expr: >-
          sum by (instance) (increase(mandate_http_requests_total{status=~"5..",route!="/ready"}[5m])) >= 3
          and sum by (instance) (increase(mandate_http_requests_total{status=~"5..",route!="/ready"}[2m])) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Agent calls or other requests are failing at {{ $labels.instance }}. Run: mandate doctor'

      - alert: MandateStoppedItself
        expr: max(mandate_stopped_itself) == 1
        labels: { severity: critical }
        annotations:
          summary: 'Mandate has stopped everything, because its database was restored. Run: mandate restored'

      - alert: MandateExecutorMissing
        expr: max(mandate_effects_waiting{reason!="agent"}) > 0 and max(mandate_executors_alive) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Approved actions are waiting, but no executor is running. Run: mandate worker --roles executor'

      - alert: MandateOutcomeUnknown
        expr: max(mandate_effects_unknown_oldest_seconds) > 3600
        labels: { severity: warning }
        annotations:
          summary: 'The outcome of an action has been unknown for an hour. Run: mandate inbox --unknown'

      - alert: MandateApprovalsUnused
        expr: max(mandate_approvals_unused) > 0
        # After a pause is lifted, the calls that it held are counted until runApproved next runs.
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Approved tool calls have not run. Have the agent repeat them, or use later and runApproved. Run: mandate status'

      - alert: MandateUrgentRequestWaiting
        expr: max(mandate_requests_open_oldest_seconds{priority="P0"}) > 900
        labels: { severity: warning }
        annotations:
          summary: 'An urgent request has waited for 15 minutes. Run: mandate inbox'

      - alert: MandateNotificationsUndelivered
        expr: max(mandate_notifications_undelivered_oldest_seconds) > 300
        labels: { severity: warning }
        annotations:
          summary: 'A notification has not been delivered for 5 minutes. Run: mandate doctor'

      - alert: MandateStopped
        expr: max by (scope) (mandate_stopped) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'All {{ $labels.scope }} have been stopped for an hour. Run: mandate paused'
