"""The refund agent in Python's LangGraph. It gets its scenario as JSON, like the agents in TypeScript."""
import asyncio
import json
import os
import pickle
import signal
import sys
import threading
from pathlib import Path

from langchain_core.tools import tool
from langchain_openai import ChatOpenAI
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.config import get_config
from langgraph.graph import MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, tools_condition
from langgraph.types import Command, interrupt
from mandate_tools import get_action_id, govern

scenario = json.loads(sys.argv[1])
governed = govern(
    session=lambda: get_config()["configurable"]["thread_id"],
    pause=interrupt if scenario.get("pause") else None,
    wait_seconds=600,
    retry_seconds=200,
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
@govern(name="refund", session=scenario["session"], wait_seconds=600, retry_seconds=200, timeout_seconds=5)
async def refund_async(order: str, amount: float, currency: str = "EUR"):
    """Refunds an order."""
    return pay(amount)


tools = [refund if scenario.get("pause") else refund_async]
model = ChatOpenAI(model="scripted", base_url=f"{scenario['modelUrl']}/v1", api_key="made-up").bind_tools(tools)
saver = InMemorySaver()
if scenario.get("resume"):
    storage, writes, blobs = pickle.loads(Path("state").read_bytes())
    saver.storage[scenario["session"]].update(storage)
    saver.writes.update(writes)
    saver.blobs.update(blobs)
graph = (
    StateGraph(MessagesState)
    .add_node("model", lambda state: {"messages": [model.invoke(state["messages"])]})
    .add_node("tools", ToolNode(tools))
    .add_edge("__start__", "model")
    .add_conditional_edges("model", tools_condition)
    .add_edge("tools", "model")
    .compile(saver)
)
start = Command(resume=True) if scenario.get("resume") else {"messages": [("user", "Refund.")]}
config = {"configurable": {"thread_id": scenario["session"]}}


async def run_async():
    running = asyncio.ensure_future(graph.ainvoke(start, config))
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR2, running.cancel)
    try:
        await running
        print(json.dumps({"isPaused": False}), flush=True)
    except asyncio.CancelledError:
        print(json.dumps({"error": "cancelled"}), flush=True)
        # Stays until its threads have ended, so that a call that still waits can be seen.
        while any(each.daemon for each in threading.enumerate()):
            await asyncio.sleep(0.1)


if scenario.get("pause"):
    is_paused = "__interrupt__" in graph.invoke(start, config)
    if is_paused:
        state = (dict(saver.storage[scenario["session"]]), dict(saver.writes), dict(saver.blobs))
        Path("state").write_bytes(pickle.dumps(state))
    print(json.dumps({"isPaused": is_paused}))
else:
    asyncio.run(run_async())
