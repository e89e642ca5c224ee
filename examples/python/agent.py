"""A support agent in Pydantic AI with one governed tool. A script stands in for its model."""

import sys
from dataclasses import dataclass

from pydantic_ai import Agent, RunContext
from pydantic_ai.messages import ModelMessage, ModelResponse, TextPart, ToolCallPart, ToolReturnPart
from pydantic_ai.models.function import AgentInfo, FunctionModel

from mandate_tools import govern


@dataclass
class Chat:
    id: str
    customer: str


def refund(ctx: RunContext[Chat], order: str, amount: int) -> str:
    """Refunds an order."""
    print(f"  the bank pays {amount} to {ctx.deps.customer} for order {order}", flush=True)
    return f"Refunded {amount}."


CALLS = [
    {"order": "A-1", "amount": 40},
    # Models repeat themselves, and so do runs that are resumed.
    {"order": "A-1", "amount": 40},
    {"order": "A-2", "amount": 9000},
    {"order": "A-3", "amount": 250},
]


def reply(messages: list[ModelMessage], _: AgentInfo) -> ModelResponse:
    for part in messages[-1].parts:
        if isinstance(part, ToolReturnPart):
            print("  the model reads:", *str(part.content).split(), flush=True)
    if not CALLS:
        return ModelResponse([TextPart("Done.")])
    arguments = CALLS.pop(0)
    print(f"refund {arguments}", flush=True)
    if not CALLS:
        print('  This call needs your approval. In another terminal, run "mandate inbox".', flush=True)
    return ModelResponse([ToolCallPart("refund", arguments)])


agent = Agent(FunctionModel(reply), deps_type=Chat, tools=govern([refund], session=lambda ctx: ctx.deps.id))
agent.run_sync("Refund my orders.", deps=Chat(id=sys.argv[1] if sys.argv[1:] else "chat-1", customer="Ada"))
