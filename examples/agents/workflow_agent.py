"""An agent that is a Temporal workflow: proposes to close the item "example", and waits for the decision.

Register it in Mandate's configuration file:

    workflows: [{ name: closeItem, taskQueue: ops }]

Then name it in a pipeline, and run this file as your worker:

    name: close
    items: [example]
    stages:
      - kind: agent
        name: work
        agent: { id: closer, workflow: closeItem, objective: Close the item. }
        actions: [{ kind: ledger_done, approval: { approvers: [{ id: ana }] } }]
"""

import asyncio
from typing import Any

from temporalio import workflow
from temporalio.client import Client
from temporalio.envconfig import ClientConfig
from temporalio.worker import Worker


async def send(**event: Any) -> dict[str, Any]:
    """Sends one event of the agent protocol, and returns Mandate's answer."""
    return await workflow.execute_child_workflow(
        "mandateEvent", event, task_queue="mandate", parent_close_policy=workflow.ParentClosePolicy.ABANDON
    )


@workflow.defn(name="closeItem")
class CloseItem:
    def __init__(self) -> None:
        self.proposals = 0

    async def propose(self, action: dict[str, Any], title: str) -> dict[str, Any]:
        # Unlike a random ID, a number lets Mandate recognize the proposal after the workflow is reset.
        self.proposals += 1
        return await send(type="proposal", id=str(self.proposals), action=action, title=title)

    @workflow.run
    async def run(self, turn: dict[str, Any]) -> str:
        action = {"kind": "ledger_done", "target": {"item": "example"}, "payload": {}}
        if turn["phase"] == "PLAN":
            if turn.get("exactPlan"):
                await self.propose(action, "Close the item example")  # only adds it to the plan
            return "Close the item and write a note."

        await send(type="output", name="note", content=turn["objective"])
        # If an exact plan has already run this action, the answer is its outcome.
        decision = await self.propose(action, "Close the item example")
        if decision["outcome"] != "completed":
            return f"The item wasn't closed: {decision.get('reason', decision['outcome'])}"
        return "The item is closed."


async def main() -> None:
    # Reads TEMPORAL_ADDRESS, TEMPORAL_NAMESPACE and Temporal's other variables. Use the same values as Mandate.
    settings = ClientConfig.load_client_connect_config()
    settings.setdefault("target_host", "127.0.0.1:7233")
    client = await Client.connect(**settings)
    await Worker(client, task_queue="ops", workflows=[CloseItem]).run()


if __name__ == "__main__":
    asyncio.run(main())
