"""An agent that is a Temporal workflow: proposes to close items, and waits for each decision.

Register it in Mandate's configuration file:

    workflows: [{ name: closeItem, taskQueue: ops }]

Then name it in a pipeline, install `mandate-tools[encryption]`, and run this file as your worker:

    name: close
    items: [example]
    stages:
      - kind: agent
        name: work
        agent: { id: closer, workflow: closeItem, objective: Close the item. }
        actions: [{ kind: ledger_done, approval: { approvers: [{ id: ana }] } }]

It closes the item "example", unless the run has a list in the input `items`. To approve all items at once, add this to
the stage:

        plan: { agent: true, exact: true, replan: true, approval: { approvers: [{ id: ana }] } }
"""

import asyncio
from typing import Any

from temporalio import workflow
from temporalio.client import Client
from temporalio.envconfig import ClientConfig
from temporalio.worker import Worker

with workflow.unsafe.imports_passed_through():
    from mandate_tools.encryption import create_data_converter


async def send(**event: Any) -> dict[str, Any]:
    """Sends one event of the agent protocol, and returns Mandate's answer."""
    return await workflow.execute_child_workflow(
        "mandateEvent", event, task_queue="mandate", parent_close_policy=workflow.ParentClosePolicy.ABANDON
    )


async def give_up(turn: dict[str, Any], reason: str) -> str:
    """Takes back this turn's steps if it may, so that nobody is asked to approve half of the job."""
    reply = f"An item wasn't closed: {reason}"
    if not turn.get("mayClearPlan"):
        return reply
    # If your agent has a model, offer this as the tool `clear_plan`, and pass the answer's `message` back to it.
    cleared = await send(type="clear_plan")
    return "\n".join([reply, *(f"Left out: {title}" for title in cleared.get("removed", []))])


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
        if turn["phase"] == "EXECUTE":
            await send(type="output", name="note", content=turn["objective"])
        elif not turn.get("listsActions"):
            return "Close the items and write a note."

        outcomes: list[str] = []
        for item in turn["inputs"].get("items", ["example"]):
            action = {"kind": "ledger_done", "target": {"item": item}, "payload": {}}
            # With `listsActions`, this only adds a step to the plan. If a plan has run it, the answer is its outcome.
            decision = await self.propose(action, f"Close the item {item}")
            if decision["outcome"] not in ("planned", "completed"):
                return await give_up(turn, decision.get("reason", decision["outcome"]))
            outcomes.append(decision["outcome"])
        # After a new step, the reply explains the plan to its approver. Otherwise it's the final answer.
        return "These items are still open." if "planned" in outcomes else "The items are closed."


async def main() -> None:
    # Reads MANDATE_PAYLOAD_KEYS, TEMPORAL_ADDRESS and Temporal's other variables. Use the same values as Mandate.
    settings = ClientConfig.load_client_connect_config()
    settings.setdefault("target_host", "127.0.0.1:7233")
    client = await Client.connect(**settings, data_converter=create_data_converter())
    await Worker(client, task_queue="ops", workflows=[CloseItem]).run()


if __name__ == "__main__":
    asyncio.run(main())
