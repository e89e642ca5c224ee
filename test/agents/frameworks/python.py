"""The refund agent in Python's LangGraph. It gets its scenario as JSON, like the agents in TypeScript."""

import asyncio
import json
import operator
import os
import pickle
import signal
import sys
import threading
from pathlib import Path
from typing import Annotated

from langchain_core.messages import ToolMessage
from langchain_core.tools import InjectedToolCallId, tool
from langchain_openai import ChatOpenAI
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.config import get_config
from langgraph.graph import MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, tools_condition
from langgraph.types import Command, RetryPolicy, Send, interrupt

from mandate_tools import get_action_id, govern

scenario = json.loads(sys.argv[1])
variant = scenario.get("variant")
governed = govern(
    name="refund",
    session=lambda: get_config()["configurable"]["thread_id"],
    pause=interrupt if scenario.get("pause") else None,
    repeatable=scenario.get("repeatable", False),
    watch=scenario.get("watch", False),
    context=lambda _: {"isShipped": scenario.get("isShipped", False)},
    wait_seconds=600,
    retry_seconds=200,
    timeout_seconds=5 if scenario.get("fault") == "kill" else 600,
)


def pay(amount):
    with open("bank", "a") as bank:
        print(f"{amount:g}", get_action_id(), file=bank)
    if scenario.get("fault") == "kill":
        os.kill(os.getpid(), signal.SIGKILL)
    if scenario.get("fault") == "throw":
        raise ConnectionError("socket hang up")
    return {"refunded": int(amount)}


@tool("refund")
@governed
def refund(order: str, amount: float, currency: str = "EUR"):
    """Refunds an order."""
    return pay(amount)


@tool("refund")
@governed
async def refund_async(order: str, amount: float, currency: str = "EUR"):
    """Refunds an order."""
    return pay(amount)


@tool("refund")
@governed
def refund_by_command(order: str, amount: float, call: Annotated[str, InjectedToolCallId]):
    """Refunds an order."""
    return Command(update={"paid": [amount], "messages": [ToolMessage(json.dumps(pay(amount)), tool_call_id=call)]})


@tool("refund", response_format="content_and_artifact")
@governed
async def refund_with_artifact(order: str, amount: float):
    """Refunds an order."""
    return json.dumps(pay(amount)), amount


@tool("agent-helper")
async def delegate(prompt: str):
    """Refunds orders."""
    return (await build([refund_async]).compile().ainvoke({"messages": [prompt]}))["messages"][-1].content


class State(MessagesState):
    paid: Annotated[list, operator.add]


def send_each(state):
    """Makes each call a task with its own pause, as LangGraph's agents do."""
    return [Send("tools", [call]) for call in state["messages"][-1].tool_calls] or "__end__"


def build(tools):
    model = ChatOpenAI(model="scripted", base_url=f"{scenario['modelUrl']}/v1", api_key="made-up").bind_tools(tools)
    return (
        StateGraph(State)
        .add_node("model", lambda state: {"messages": [model.invoke(state["messages"])]})
        .add_node("tools", ToolNode(tools))
        .add_edge("__start__", "model")
        .add_conditional_edges("model", send_each if variant == "tasks" else tools_condition)
        .add_edge("tools", "model")
    )


def build_node():
    """A node that refunds 5, 5 and 250, fails once, is retried, and then interrupts for another reason."""
    errors = [] if scenario.get("resume") else [ConnectionError("The mail server is down.")]

    def node(_):
        for amount in (5, 5, 250):
            refund.invoke({"order": "A-1", "amount": amount})
        if errors:
            raise errors.pop()
        interrupt("Send a mail?")

    retry = RetryPolicy(initial_interval=0.01, jitter=False)
    return StateGraph(State).add_node("pay", node, retry_policy=retry).add_edge("__start__", "pay")


is_sync = scenario.get("pause") or variant in ("node", "command")
special = {"command": refund_by_command, "artifact": refund_with_artifact, "delegate": delegate}
saver = InMemorySaver()
if scenario.get("resume"):
    storage, writes, blobs = pickle.loads(Path("state").read_bytes())
    saver.storage[scenario["session"]].update(storage)
    saver.writes.update(writes)
    saver.blobs.update(blobs)
builder = build_node() if variant == "node" else build([special.get(variant, refund if is_sync else refund_async)])
graph = builder.compile(saver)
config = {"configurable": {"thread_id": scenario["session"]}}
resume = Command(resume={each.id: True for each in graph.get_state(config).interrupts})
start = resume if scenario.get("resume") else {"messages": [("user", "Refund.")]}


async def run_async():
    running = asyncio.ensure_future(graph.ainvoke(start, config))
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR2, running.cancel)
    try:
        parts = [each.artifact for each in (await running)["messages"] if isinstance(each, ToolMessage)]
        print(json.dumps({"isPaused": False, "parts": parts}), flush=True)
    except asyncio.CancelledError:
        print(json.dumps({"error": "cancelled"}), flush=True)
        # Stays until its threads have ended, so that a call that still waits can be seen.
        while any(each.daemon for each in threading.enumerate()):  # noqa: ASYNC110
            await asyncio.sleep(0.1)


if is_sync:
    result = graph.invoke(start, config)
    is_paused = "__interrupt__" in result
    if is_paused:
        state = (dict(saver.storage[scenario["session"]]), dict(saver.writes), dict(saver.blobs))
        Path("state").write_bytes(pickle.dumps(state))
    print(json.dumps({"isPaused": is_paused, "parts": result["paid"]}))
else:
    asyncio.run(run_async())
