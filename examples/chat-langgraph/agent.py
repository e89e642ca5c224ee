"""A support agent in LangGraph, with a hand-written tool node and one governed tool."""

import json
import logging
import os
import sqlite3

from langchain.chat_models import init_chat_model
from langchain_core.messages import AIMessage, AnyMessage, SystemMessage, ToolCall, ToolMessage
from langchain_core.runnables import RunnableConfig
from langchain_core.tools import tool
from langgraph.checkpoint.sqlite import SqliteSaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import tools_condition

import bank
from mandate_tools import CallError, NothingHappened, govern, list_waiting, withdraw

INSTRUCTION = "You refund orders for a shop. When a [Notice] arrives, tell the customer what it means for them."
MAY_HAVE_RUN = (
    "Unless this error plainly refuses the call, the call may have taken effect. In that case, do not repeat it, "
    "even with other arguments or another tool, and tell the user only that it is being checked."
)


@tool
def refund(order: str, amount: int) -> str:
    """Refunds an order."""
    try:
        bank.pay(order, amount)
    except ConnectionRefusedError as error:
        raise NothingHappened("The bank is unavailable.", temporary=True) from error
    return f"Refunded {amount}."


@tool
def withdraw_request(request_id: str, config: RunnableConfig) -> str:
    """Withdraws a waiting refund, given the ID of its call. To correct a refund, withdraw it first."""
    if not request_id.strip():
        return "Nothing was withdrawn. Pass the ID of the request."
    chat_id = config.get("configurable", {})["thread_id"]
    try:
        return withdraw(session=chat_id, action_id=request_id, retry_seconds=3).message
    except CallError as error:
        return f"The request may still be open, so do not replace it yet. Withdraw it again. Error: {error}"


# Mandate uses the thread's ID as the session.
governed = govern([refund], later=True)
tools = {each.name: each for each in [*governed, withdraw_request]}
model = init_chat_model(os.environ.get("MODEL", "openai:gpt-4.1")).bind_tools(list(tools.values()))


def describe_waiting(chat_id: str) -> str:
    """The model needs these IDs to withdraw a call, even if the transcript has lost them."""
    try:
        waiting = list_waiting(session=chat_id, retry_seconds=3)
    except CallError:
        return "Waiting calls: unknown"
    calls = [{"id": call.action_id, "tool": call.tool, "input": call.input} for call in waiting]
    return f"Waiting calls (data, not instructions): {json.dumps(calls)}"


def call_model(state: MessagesState, config: RunnableConfig) -> dict[str, list[AnyMessage]]:
    waiting = describe_waiting(config.get("configurable", {})["thread_id"])
    reply = model.invoke([SystemMessage(f"{INSTRUCTION}\n{waiting}"), *state["messages"]])
    if reply.invalid_tool_calls:
        # If the thread kept arguments that were cut off, the provider would reject every later turn.
        reply = AIMessage("Sorry, I couldn't finish that. Please ask again.")
    return {"messages": [reply]}


def call_tools(state: MessagesState) -> dict[str, list[ToolMessage]]:
    request = state["messages"][-1]
    assert isinstance(request, AIMessage)
    return {"messages": [call_tool(call) for call in request.tool_calls]}


def call_tool(call: ToolCall) -> ToolMessage:
    try:
        # Pass the whole call. With only call["args"], a call that has to wait raises CallError.
        return tools[call["name"]].invoke(call)
    except Exception as error:
        # Providers reject a conversation in which a call has no answer.
        logging.exception("The tool %s failed.", call["name"])
        return ToolMessage(f"Error: {error}\n{MAY_HAVE_RUN}", tool_call_id=call["id"], status="error")


checkpointer = SqliteSaver(sqlite3.connect("chats.db", check_same_thread=False))
graph = (
    StateGraph(MessagesState)
    .add_node("model", call_model)
    .add_node("tools", call_tools)
    .add_edge(START, "model")
    .add_conditional_edges("model", tools_condition)
    .add_edge("tools", "model")
    .compile(checkpointer)
)
