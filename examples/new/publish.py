"""Proposes an action, waits for the decision, and goes by it."""

from mandate_agent import done, fail, packet, propose

greeting = packet["artifacts"][0]
version = packet["runId"].replace(":", "-")
decision = propose(
    title="Publish the greeting",
    action={
        "kind": "deploy_publish_prevalidated_artifact",
        "target": {"registry": "directory:releases", "name": "greeting", "version": version},
        "payload": {"artifact": greeting["name"], "digest": greeting["digest"]},
    },
)
if decision["outcome"] == "completed":
    done("published the greeting")
else:
    fail("NotPublished", decision.get("reason", decision["outcome"]))
