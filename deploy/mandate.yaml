# What Mandate's processes have in common; each reads it when it starts. See docs/reference/settings.md.
# Relative paths start at /app in the containers: pipelines/ is deploy/pipelines, and examples/ has the examples.

# How people reach the page, and how they sign in to it: docs/guides/people.md.
page:
  url: http://127.0.0.1:8320

# These are the defaults: docs/operations/erasure.md. Setting one applies it to the data of earlier releases too.
# retention: { workspaces: 7d, sessions: 30d, content: 400d }
