# Settings shared by all Mandate processes, which read this file at startup. See docs/reference/settings.md.
# Relative paths resolve against /app in the containers: pipelines/ is deploy/pipelines, and examples/ has the examples.

# The address of the web UI, and how users sign in. See docs/guides/people.md.
page:
  url: http://127.0.0.1:8320

# The model of the built-in agent. See docs/reference/models.md.
# model: anthropic/NAME

# These are the defaults. Setting one explicitly also applies it to data from earlier releases.
# See docs/operations/erasure.md.
# retention: { workspaces: 7d, sessions: 30d, content: 400d }
