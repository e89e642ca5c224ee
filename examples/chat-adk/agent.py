"""A support agent in Google's ADK. It delegates refunds to a second agent, which has the governed tool."""

import os

from google.adk import Agent
from google.adk.tools.agent_tool import AgentTool
from google.adk.tools.tool_context import ToolContext

import bank
from mandate_tools import NothingHappened, govern

MODEL = os.environ.get("MODEL", "gemini-flash-latest")


# AgentTool starts a new session for each delegation, so with ctx.session.id, a duplicate would be paid again.
@govern(session=lambda ctx: ctx.state["chat_id"], later=True)
async def refund(order: str, amount: int, tool_context: ToolContext) -> dict[str, str]:
    """Refunds an order."""
    try:
        await bank.pay(order, amount)
    except ConnectionRefusedError as error:
        raise NothingHappened("The bank is unavailable.", temporary=True) from error
    return {"status": "ok", "message": f"Refunded {amount}."}


billing = Agent(
    name="billing",
    model=MODEL,
    description="Refunds an order, given its number and the amount.",
    instruction="Make the refund that you are asked for, and reply with the tool's message word for word.",
    tools=[refund],
)
support = Agent(
    name="support",
    model=MODEL,
    instruction="You help a shop's customers. When a [Notice] arrives, tell the customer what it means for them.",
    tools=[AgentTool(billing)],
)
