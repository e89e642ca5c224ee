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

With `item: item` in that plan, an item that is refused or fails doesn't stop the others.
"""

import asyncio
from itertools import batched
from typing import Any

from temporalio import workflow
from temporalio.client import Client
from temporalio.envconfig import ClientConfig
from temporalio.worker import Worker

with workflow.unsafe.imports_passed_through():
    from mandate_tools.encryption import create_data_converter

SUCCESSES = ("planned", "completed")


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


async def list_steps(proposals: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Adds steps to the plan, with one event for up to 50. If a plan has run a step, its answer is the outcome."""
    decisions: list[dict[str, Any]] = []
    for group in batched(proposals, 50, strict=False):
        answer = await send(type="proposals", proposals=group, lastId=proposals[-1]["id"])
        decisions += answer.get("answers", [answer] * len(group))
    return decisions


async def propose_each(proposals: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Waits for each action's outcome, and stops at the first that didn't succeed."""
    decisions: list[dict[str, Any]] = []
    for proposal in proposals:
        decisions.append(await send(type="proposal", **proposal))
        if decisions[-1]["outcome"] not in SUCCESSES:
            break
    return decisions


@workflow.defn(name="closeItem")
class CloseItem:
    def __init__(self) -> None:
        self.proposals = 0

    def create_proposal(self, turn: dict[str, Any], item: str) -> dict[str, Any]:
        # Unlike a random ID, a number lets Mandate recognize the proposal after the workflow is reset.
        self.proposals += 1
        action = {"kind": "ledger_done", "target": {"item": item}, "payload": {}}
        proposal = {"id": str(self.proposals), "action": action, "title": f"Close the item {item}"}
        # Give all steps for one item the same name. If your agent has a model, take it from the argument `plan_item`.
        return proposal | {"item": item} if turn.get("item") else proposal

    @workflow.run
    async def run(self, turn: dict[str, Any]) -> str:
        if turn["phase"] == "EXECUTE":
            await send(type="output", name="note", content=turn["objective"])
        elif not turn.get("listsActions"):
            return "Close the items and write a note."

        proposals = [self.create_proposal(turn, item) for item in turn["inputs"].get("items", ["example"])]
        decisions = await (list_steps if turn.get("listsTogether") else propose_each)(proposals)
        problems = [each.get("reason", each["outcome"]) for each in decisions if each["outcome"] not in SUCCESSES]
        has_steps = any(each["outcome"] == "planned" for each in decisions)
        if problems and not (has_steps and turn.get("item")):
            return await give_up(turn, problems[0])
        # After a new step, the reply explains the plan to its approver. Otherwise it's the final answer.
        if not has_steps:
            return "The items are closed."
        return "\n".join(["These items are still open.", *(f"Left out: {problem}" for problem in problems)])


async def main() -> None:
    # Reads MANDATE_PAYLOAD_KEYS, TEMPORAL_ADDRESS and Temporal's other variables. Use the same values as Mandate.
    settings = ClientConfig.load_client_connect_config()
    settings.setdefault("target_host", "127.0.0.1:7233")
    client = await Client.connect(**settings, data_converter=create_data_converter())
    await Worker(client, task_queue="ops", workflows=[CloseItem]).run()


if __name__ == "__main__":
    asyncio.run(main())
