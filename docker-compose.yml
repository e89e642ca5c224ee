# Runs PostgreSQL, Temporal, the Temporal UI and Mandate's roles in separate processes. See docs/operations/separate-roles.md.
# Run deploy/make-secrets.sh once, then: docker compose up --detach --build
name: mandate

# By default, Docker lets logs grow until the disk is full. Keep only the last 100 MB per container.
x-logging: &logging
  driver: json-file
  options: { max-size: 20m, max-file: '5' }

x-mandate: &mandate
  image: mandate:local
  logging: *logging
  # Only mandate-migrate builds the image, because concurrent builds of the same tag fail.
  pull_policy: never
  init: true
  restart: unless-stopped
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  configs:
    - source: mandate
      # Relative paths in this file resolve against /app, which contains the examples and your pipelines.
      target: /app/mandate.yaml
  # Long enough for a worker to finish the work it has started.
  stop_grace_period: 100s
  depends_on:
    mandate-migrate:
      condition: service_completed_successfully

# Every process has its own container, so they can all use the same ports. See docs/operations/monitoring.md.
x-monitoring: &monitoring
  MANDATE_METRICS: 0.0.0.0:9464
  MANDATE_HEALTH: 0.0.0.0:8321

x-healthcheck: &healthcheck
  test: [CMD, node, /app/bin/mandate.js, health]
  interval: 30s
  timeout: 10s
  retries: 3
  start_period: 30s

x-settings: &settings
  TEMPORAL_ADDRESS: temporal:7233
  TEMPORAL_NAMESPACE: mandate
  DATABASE_URL_FILE: /run/secrets/database_url
  MANDATE_DATA: /var/lib/mandate
  MANDATE_CONFIG: /app/mandate.yaml
  MANDATE_PAYLOAD_KEYS: ${MANDATE_PAYLOAD_KEYS:-}
  OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-}
  MANDATE_LOG: ${MANDATE_LOG:-}
  MANDATE_LOG_LEVEL: ${MANDATE_LOG_LEVEL:-}

x-channels: &channels
  MANDATE_NOTIFY_SECRET: ${MANDATE_NOTIFY_SECRET:-}
  MANDATE_NOTIFY_WEBHOOKS: ${MANDATE_NOTIFY_WEBHOOKS:-}
  MANDATE_NTFY_URL: ${MANDATE_NTFY_URL:-}
  MANDATE_NTFY_TOKEN: ${MANDATE_NTFY_TOKEN:-}
  MANDATE_SLACK_BOT_TOKEN: ${MANDATE_SLACK_BOT_TOKEN:-}
  MANDATE_SLACK_APP_TOKEN: ${MANDATE_SLACK_APP_TOKEN:-}
  MANDATE_SLACK_CHANNEL: ${MANDATE_SLACK_CHANNEL:-}
  MANDATE_SLACK_CHANNELS: ${MANDATE_SLACK_CHANNELS:-}
  MANDATE_GITHUB_STATUS_TOKEN: ${MANDATE_GITHUB_STATUS_TOKEN:-}
  MANDATE_GITHUB_URL: ${MANDATE_GITHUB_URL:-https://api.github.com}
  MANDATE_SMTP_URL: ${MANDATE_SMTP_URL:-}
  MANDATE_MAIL_FROM: ${MANDATE_MAIL_FROM:-}
  MANDATE_MAIL_OAUTH: ${MANDATE_MAIL_OAUTH:-}
  MANDATE_MAIL_SECRET_FILE: /run/secrets/mail_secret

x-page: &page
  MANDATE_SIGN_IN_SECRET: ${MANDATE_SIGN_IN_SECRET:-}
  MANDATE_SLACK_BOT_TOKEN: ${MANDATE_SLACK_BOT_TOKEN:-}
  MANDATE_SLACK_SIGNING_SECRET: ${MANDATE_SLACK_SIGNING_SECRET:-}
  MANDATE_GITHUB_EVENTS_SECRET: ${MANDATE_GITHUB_EVENTS_SECRET:-}

# Mounted at the same path in every service that starts runs or agents.
x-pipelines: &pipelines ./deploy/pipelines:/app/pipelines:ro

services:
  postgresql:
    image: postgres:16.13-bookworm
    logging: *logging
    restart: unless-stopped
    environment:
      POSTGRES_USER: postgres
      POSTGRES_PASSWORD_FILE: /run/secrets/postgres_password
    secrets: [postgres_password, temporal_password, mandate_password]
    volumes:
      - postgresql:/var/lib/postgresql/data
      - ./deploy/postgres-init.sh:/docker-entrypoint-initdb.d/10-users.sh:ro
    healthcheck:
      # Check over TCP, because the image doesn't listen on TCP until its initial setup is done.
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, postgres]
      interval: 5s
      timeout: 5s
      retries: 20
      start_period: 30s

  temporal-schema:
    image: temporalio/admin-tools:1.31.2
    logging: *logging
    restart: on-failure:5
    command: [sh, /deploy/temporal-schema.sh]
    environment:
      SQL_PLUGIN: postgres12
      SQL_HOST: postgresql
      SQL_PORT: '5432'
      SQL_USER: temporal
    secrets: [temporal_password]
    volumes:
      - ./deploy/temporal-schema.sh:/deploy/temporal-schema.sh:ro
    depends_on:
      postgresql:
        condition: service_healthy

  temporal:
    image: temporalio/server:1.31.2
    logging: *logging
    restart: unless-stopped
    command: [sh, /deploy/temporal-server.sh]
    environment:
      DB: postgres12
      POSTGRES_SEEDS: postgresql
      DB_PORT: '5432'
      POSTGRES_USER: temporal
      DBNAME: temporal
      VISIBILITY_DBNAME: temporal_visibility
      BIND_ON_IP: 0.0.0.0
      # This can't be changed once there is data. 32 is enough for a single database server.
      NUM_HISTORY_SHARDS: '32'
      LOG_LEVEL: warn
      # Temporal doesn't authenticate clients, so its port is only published on localhost.
      TEMPORAL_ALLOW_NO_AUTH: 'true'
      DYNAMIC_CONFIG_FILE_PATH: /deploy/temporal-dynamic-config.yaml
    secrets: [temporal_password]
    volumes:
      - ./deploy/temporal-server.sh:/deploy/temporal-server.sh:ro
      - ./deploy/temporal-dynamic-config.yaml:/deploy/temporal-dynamic-config.yaml:ro
    ports:
      - 127.0.0.1:7233:7233
    healthcheck:
      test: [CMD, nc, -z, 127.0.0.1, '7233']
      interval: 5s
      timeout: 3s
      retries: 30
      start_period: 30s
    depends_on:
      temporal-schema:
        condition: service_completed_successfully

  temporal-namespace:
    image: temporalio/admin-tools:1.31.2
    logging: *logging
    restart: on-failure:5
    command: [sh, /deploy/temporal-namespace.sh]
    environment:
      TEMPORAL_ADDRESS: temporal:7233
      TEMPORAL_NAMESPACE: mandate
      RETENTION: 30d
    volumes:
      - ./deploy/temporal-namespace.sh:/deploy/temporal-namespace.sh:ro
    depends_on:
      temporal:
        condition: service_healthy

  temporal-ui:
    image: temporalio/ui:2.53.1
    logging: *logging
    restart: unless-stopped
    environment:
      TEMPORAL_ADDRESS: temporal:7233
      TEMPORAL_DEFAULT_NAMESPACE: mandate
    ports:
      - 127.0.0.1:8080:8080
    depends_on:
      temporal:
        condition: service_healthy

  mandate-migrate:
    <<: *mandate
    build: .
    restart: on-failure:5
    command: [migrate]
    environment: *settings
    secrets: [database_url]
    depends_on:
      postgresql:
        condition: service_healthy
      temporal-namespace:
        condition: service_completed_successfully

  mandate-worker:
    <<: *mandate
    command: [worker, --roles, 'worker,models']
    healthcheck: *healthcheck
    environment:
      <<: [*settings, *channels, *monitoring]
      MANDATE_MAX_CACHED_WORKFLOWS: ${MANDATE_MAX_CACHED_WORKFLOWS:-500}
      # For the models in deploy/mandate.yaml. See docs/reference/models.md.
      ANTHROPIC_API_KEY: ${ANTHROPIC_API_KEY:-}
      OPENAI_API_KEY: ${OPENAI_API_KEY:-}
      GEMINI_API_KEY: ${GEMINI_API_KEY:-}
      AWS_BEARER_TOKEN_BEDROCK: ${AWS_BEARER_TOKEN_BEDROCK:-}
      AWS_REGION: ${AWS_REGION:-}
    secrets: [database_url, mail_secret]
    # The worker reads artifacts to include a request's files in notifications.
    volumes:
      - artifacts:/var/lib/mandate/artifacts:ro

  mandate-executor:
    <<: *mandate
    command: [worker, --roles, executor]
    healthcheck: *healthcheck
    # An action can take up to an hour, and the executor records its outcome before exiting.
    stop_grace_period: 3660s
    environment:
      <<: [*settings, *monitoring]
      MANDATE_DRAFT_KEYS_FILE: /run/secrets/draft_keys
      MANDATE_WEBHOOK_SECRET_FILE: /run/secrets/webhook_secret
      MANDATE_WEBHOOK_URLS: ${MANDATE_WEBHOOK_URLS:-}
      # The executor only uses the next four settings to know which channels a notification route may use.
      MANDATE_NOTIFY_WEBHOOKS: ${MANDATE_NOTIFY_WEBHOOKS:-}
      MANDATE_NTFY_URL: ${MANDATE_NTFY_URL:-}
      MANDATE_SLACK_BOT_TOKEN: ${MANDATE_SLACK_BOT_TOKEN:-}
      MANDATE_MAIL_FROM: ${MANDATE_MAIL_FROM:-}
      MANDATE_GITHUB_TOKEN: ${MANDATE_GITHUB_TOKEN:-}
      MANDATE_GITHUB_URL: ${MANDATE_GITHUB_URL:-https://api.github.com}
      MANDATE_GITHUB_REPOS: ${MANDATE_GITHUB_REPOS:-}
      MANDATE_SOCIAL_ACCOUNTS: ${MANDATE_SOCIAL_ACCOUNTS:-}
      MANDATE_NPM_REGISTRIES: ${MANDATE_NPM_REGISTRIES:-}
      MANDATE_FOUNDER_KEYS: ${MANDATE_FOUNDER_KEYS:-}
    secrets: [database_url, draft_keys, webhook_secret]
    volumes:
      - artifacts:/var/lib/mandate/artifacts:ro
      - registries:/var/lib/mandate/registries

  mandate-agents:
    <<: *mandate
    command: [worker, --roles, agents]
    healthcheck: *healthcheck
    # Agents run as the image's "agent" user, which can't read this process's memory, environment or secret. Switching
    # users requires root, so the worker runs as root with only these capabilities.
    user: '0:0'
    cap_add: [CHOWN, DAC_OVERRIDE, KILL, SETGID, SETUID]
    environment:
      <<: [*settings, *monitoring]
      DATABASE_URL_FILE: /run/secrets/agents_database_url
      MANDATE_AGENT_USER: '10001:10001'
      MANDATE_MAX_AGENTS: ${MANDATE_MAX_AGENTS:-100}
    secrets: [agents_database_url]
    volumes:
      - *pipelines
      - artifacts:/var/lib/mandate/artifacts
      - workspaces:/var/lib/mandate/workspaces

  # The web UI and the API. To let others in, run a reverse proxy with TLS on this machine. See docs/guides/people.md.
  mandate-page:
    <<: *mandate
    command: [serve, --listen, '0.0.0.0:8320']
    environment:
      <<: [*settings, *page]
      MANDATE_METRICS: 0.0.0.0:9464
    secrets: [database_url]
    volumes:
      - *pipelines
      - artifacts:/var/lib/mandate/artifacts:ro
    ports:
      - 127.0.0.1:8320:8320
    healthcheck:
      <<: *healthcheck
      test: [CMD, node, /app/bin/mandate.js, health, 'http://127.0.0.1:8320']

  # Optional: docker compose --profile mail up --detach. This role must not have access to the database.
  mandate-mail:
    <<: *mandate
    profiles: [mail]
    command: [worker, --roles, mail]
    healthcheck: *healthcheck
    environment:
      <<: *monitoring
      TEMPORAL_ADDRESS: temporal:7233
      TEMPORAL_NAMESPACE: mandate
      MANDATE_LOG: ${MANDATE_LOG:-}
      MANDATE_LOG_LEVEL: ${MANDATE_LOG_LEVEL:-}
      MANDATE_PAYLOAD_KEYS: ${MANDATE_PAYLOAD_KEYS:-}
      OTEL_EXPORTER_OTLP_ENDPOINT: ${OTEL_EXPORTER_OTLP_ENDPOINT:-}
      MANDATE_IMAP_URL: ${MANDATE_IMAP_URL:-}
      MANDATE_MAIL_OAUTH: ${MANDATE_MAIL_OAUTH:-}
      MANDATE_MAIL_AUTHSERV_ID: ${MANDATE_MAIL_AUTHSERV_ID:-}
      MANDATE_MAIL_SECRET_FILE: /run/secrets/mail_secret
    secrets: [mail_secret]

  # Optional: docker compose --profile monitoring up --detach
  prometheus:
    image: prom/prometheus:v3.5.0
    logging: *logging
    profiles: [monitoring]
    restart: unless-stopped
    volumes:
      - ./deploy/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus
    ports:
      - 127.0.0.1:9090:9090

  # Decrypts payloads for the Temporal UI: docker compose --profile codec up --detach
  # It has its own network, so agents can't reach it.
  mandate-codec:
    <<: *mandate
    profiles: [codec]
    command: [codec, --listen, '0.0.0.0:8888']
    environment:
      MANDATE_PAYLOAD_KEYS: ${MANDATE_PAYLOAD_KEYS:-}
    networks: [codec]
    ports:
      - 127.0.0.1:8888:8888

  # The CLI: docker compose run --rm mandate inbox
  mandate:
    <<: *mandate
    profiles: [cli]
    restart: 'no'
    # "mandate doctor" and "mandate people phone" need the same settings as the worker and the web server.
    environment:
      <<: [*settings, *channels, *page]
    secrets: [database_url, mail_secret]
    volumes:
      - *pipelines
      - artifacts:/var/lib/mandate/artifacts:ro

  # Works without a running worker: docker compose run --rm mandate-backup backup /backups/NAME
  # See docs/operations/backups.md.
  mandate-backup:
    <<: *mandate
    profiles: [cli]
    restart: 'no'
    environment: *settings
    secrets: [database_url]
    volumes:
      - backups:/backups
      - artifacts:/var/lib/mandate/artifacts
      - registries:/var/lib/mandate/registries
    # Don't depend on mandate-migrate: a backup taken before an upgrade must still have the old schema.
    depends_on:
      postgresql:
        condition: service_healthy

networks:
  codec:

volumes:
  backups:
  postgresql:
  artifacts:
  registries:
  workspaces:
  prometheus:

configs:
  mandate:
    file: ./deploy/mandate.yaml

secrets:
  postgres_password:
    file: ./deploy/secrets/postgres_password
  temporal_password:
    file: ./deploy/secrets/temporal_password
  mandate_password:
    file: ./deploy/secrets/mandate_password
  database_url:
    file: ./deploy/secrets/database_url
  agents_database_url:
    file: ./deploy/secrets/agents_database_url
  draft_keys:
    file: ./deploy/secrets/draft_keys
  webhook_secret:
    file: ./deploy/secrets/webhook_secret
  mail_secret:
    file: ./deploy/secrets/mail_secret
