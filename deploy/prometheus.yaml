# Used by the prometheus service in docker-compose.yml. If you run the mail role, add mandate-mail:9464 to the targets.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: mandate
    static_configs:
      - targets: [mandate-worker:9464, mandate-executor:9464, mandate-agents:9464, mandate-page:9464]
