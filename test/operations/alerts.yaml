# For: promtool test rules. Each alert is silent before its time, and fires after it.
rule_files: [../../deploy/alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'mandate_ready{role="worker"}', values: 1 1 stale }
      - { series: 'mandate_ready{role="executor"}', values: 1 1 0x10 }
      - { series: 'up{job="mandate",instance="w:9464"}', values: 1 1 0x10 }
      - { series: 'up{job="other",instance="o:80"}', values: 0x12 }
    alert_rule_test:
      - { alertname: MandateWorkerMissing, eval_time: 3m }
      - alertname: MandateWorkerMissing
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, role: worker }
            exp_annotations:
              summary: 'No worker is running, so runs and requests are stalled. Run: mandate worker --roles worker'
      - { alertname: MandateProcessDown, eval_time: 3m }
      - alertname: MandateProcessDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, job: mandate, instance: 'w:9464' }
            exp_annotations: { summary: 'w:9464 is not responding. Check its log.' }
      - { alertname: MandateNotReady, eval_time: 6m }
      - alertname: MandateNotReady
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, role: executor }
            exp_annotations: { summary: 'The role executor is not ready. Find the cause with: mandate health' }

  - interval: 1m
    input_series:
      - { series: 'mandate_effects_waiting{reason="agent"}', values: 1x20 }
      - { series: 'mandate_effects_waiting{reason="executor"}', values: 0x4 2x15 }
      - { series: mandate_executors_alive, values: 0x9 1x10 }
    alert_rule_test:
      - { alertname: MandateExecutorMissing, eval_time: 6m }
      - alertname: MandateExecutorMissing
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 'Approved actions are waiting, but no executor is running. Run: mandate worker --roles executor'
      - { alertname: MandateExecutorMissing, eval_time: 10m }

  - interval: 1m
    input_series:
      - { series: mandate_effects_unknown_oldest_seconds, values: 0+60x70 }
      - { series: mandate_approvals_unused, values: 2x3 0x5 1x10 }
      - { series: 'mandate_requests_open_oldest_seconds{priority="P0"}', values: 0+60x70 }
      - { series: 'mandate_requests_open_oldest_seconds{priority="P1"}', values: 9000+60x70 }
      - { series: mandate_notifications_undelivered_oldest_seconds, values: 0+60x70 }
      - { series: 'mandate_stopped{scope="runs",instance="a"}', values: 1x70 }
      - { series: 'mandate_stopped{scope="runs",instance="b"}', values: 1x70 }
      - { series: 'mandate_stopped{scope="effects",instance="a"}', values: 1x30 0x40 }
    alert_rule_test:
      - { alertname: MandateOutcomeUnknown, eval_time: 60m }
      - alertname: MandateOutcomeUnknown
        eval_time: 61m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'The outcome of an action has been unknown for an hour. Run: mandate inbox --unknown'
      - { alertname: MandateApprovalsUnused, eval_time: 3m }
      - alertname: MandateApprovalsUnused
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: 'Approved tool calls have not run. Have the agent repeat them, or use later and runApproved. Run: mandate status'
      - { alertname: MandateUrgentRequestWaiting, eval_time: 15m }
      - alertname: MandateUrgentRequestWaiting
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: 'An urgent request has waited for 15 minutes. Run: mandate inbox' }
      - { alertname: MandateNotificationsUndelivered, eval_time: 5m }
      - alertname: MandateNotificationsUndelivered
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: 'A notification has not been delivered for 5 minutes. Run: mandate doctor' }
      - { alertname: MandateStopped, eval_time: 59m }
      - alertname: MandateStopped
        eval_time: 60m
        exp_alerts:
          - exp_labels: { severity: warning, scope: runs }
            exp_annotations: { summary: 'All runs have been stopped for an hour. Run: mandate paused' }

  - interval: 1m
    input_series:
      - { series: 'mandate_check_passed{check="disk",role="worker",instance="a"}', values: 1 1 0x5 }
      - { series: 'mandate_check_passed{check="disk",role="executor",instance="a"}', values: 1 1 0x5 }
      - { series: 'mandate_check_passed{check="temporal",role="page",instance="b"}', values: 0x7 }
      - { series: 'mandate_stopped_itself{instance="a"}', values: 0 0 1x5 }
      - { series: 'mandate_stopped_itself{instance="b"}', values: 0 0 1x5 }
    alert_rule_test:
      - { alertname: MandateDiskFull, eval_time: 1m }
      - alertname: MandateDiskFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: 'The database of a has no disk space left, so calls and decisions fail. Free some space.'
      - { alertname: MandateStoppedItself, eval_time: 1m }
      - alertname: MandateStoppedItself
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 'Mandate has stopped everything, because its database was restored. Run: mandate restored'

  # The calls at a fail for ten minutes, those at b for a moment, and c is only not ready.
  - interval: 1m
    input_series:
      - { series: 'mandate_http_requests_total{route="/api/calls",status="200",instance="a"}', values: 0+900x20 }
      - { series: 'mandate_http_requests_total{route="/api/calls",status="503",instance="a"}', values: 0x4 5+5x9 50x6 }
      - { series: 'mandate_http_requests_total{route="/api/calls",status="503",instance="b"}', values: 0x4 9x15 }
      - { series: 'mandate_http_requests_total{route="/ready",status="503",instance="c"}', values: 0+9x20 }
    alert_rule_test:
      - { alertname: MandateCallsFailing, eval_time: 6m }
      - alertname: MandateCallsFailing
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations: { summary: 'Agent calls or other requests are failing at a. Run: mandate doctor' }
      - { alertname: MandateCallsFailing, eval_time: 17m }
