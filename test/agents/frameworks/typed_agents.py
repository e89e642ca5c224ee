"""Only checked by pyright: governed tools keep the types that their frameworks expect."""

from typing import assert_type

from agents import Agent as OpenAiAgent
from agents import FunctionTool, function_tool
from langchain.agents import create_agent
from langchain_core.tools import BaseTool, tool
from pydantic_ai import Agent, FunctionToolset

from mandate_tools import ModelCall, govern, must_wait, run_approved, run_call


def refund(order: str, amount: int) -> str:
    """Refunds an order."""
    return f"{order}: {amount}"


assert_type(govern(session="chat")(refund)("A-1", 5), str)
assert_type(govern(function_tool(refund), session=lambda ctx: ctx.context.chat_id), FunctionTool)
assert_type(govern([tool(refund)], pause=True), list[BaseTool])

OpenAiAgent("support", tools=govern([function_tool(refund)], session="chat"))
create_agent("model", govern([tool(refund)], context=lambda arguments, name, run: {"user": run.context}))
Agent("test", tools=govern([refund], session="chat"), toolsets=[govern(FunctionToolset([refund]), session="chat")])

later = govern([function_tool(refund)], session="chat", later=True, remarks=["order"])
assert_type(run_approved(later, lambda outcome: print(outcome.message)).errors[0].action_id, str)

call = ModelCall("refund", {"order": "A-1", "amount": 5})
assert_type(must_wait(call, session="chat"), bool)
assert_type(run_call(call, lambda arguments: refund(**arguments), session="chat").note, "str | None")
