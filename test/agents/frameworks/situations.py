"""Runs a list of situations in one framework, and prints how each has ended. The test's model calls the tool."""

import asyncio
import datetime
import json
import sys
import threading
import urllib.request
from importlib import import_module
from typing import Annotated

from pydantic import AfterValidator

from mandate_tools import govern, run_approved_async

given = json.loads(sys.argv[1])
PROVIDER = {"base_url": f"{given['url']}/v1", "api_key": "made-up"}
PARTS = [{"type": "text", "text": "refunded"}]
Day = datetime.date | None
# The second process only calls `run_approved`. A host then returns its tools.
IS_POLLER = given.get("isPoller", False)


class Run:
    """One situation. Its tool is a plain `def`, which frameworks run in a thread that no cancellation ends."""

    def __init__(self, situation):
        self.situation, self.prompt = situation, situation["prompt"]
        self.ending = {"inputs": []}
        self.name = "pay_out" if self.does("renames the tool") else "refund"
        self.loop, self.has_ended = asyncio.get_running_loop(), threading.Event()
        self.task = None
        is_in_cents = situation.get("transforms")
        self.Amount = Annotated[int, AfterValidator(lambda euros: euros * 100)] if is_in_cents else int

    def does(self, what):
        return what in (self.situation.get("application"), self.situation.get("tool"))

    def pay(self, amount, currency, day, parts=PARTS):
        more = {"day": f"{day}T00:00:00.000Z", "isDate": type(day) is datetime.date} if day else {"currency": currency}
        self.ending["inputs"].append({"amount": amount, **more})
        if self.does("hangs"):
            self.loop.call_soon_threadsafe(self.task.cancel)
            self.has_ended.wait(1)
        if self.does("throws"):
            raise ValueError("password hunter2 refused")
        if self.does("returns { error }"):
            return {"error": "The bank is busy."}
        return parts if self.does("returns parts") else "refunded"

    def wrap(self, tools):
        options = {name: self.situation[name] for name in ("session", "pause", "later") if name in self.situation}
        if flights := self.situation.get("flights"):
            options["context"] = {"flight": flights[1 if IS_POLLER else 0]}
        if self.situation.get("rewords"):
            options["wait_seconds"] = 0
        return govern(tools, retry_seconds=200, **options) if "session" in options else tools

    async def wait_for(self, event):
        await asyncio.to_thread(urllib.request.urlopen, f"{given['controlUrl']}/{event}?prompt={self.prompt}")

    async def paused(self):
        self.ending["paused"] = True
        if self.situation.get("pause"):
            await self.wait_for("paused")


async def run_langchain(run):
    from langchain.agents import create_agent
    from langchain.agents.middleware import HumanInTheLoopMiddleware, wrap_tool_call
    from langchain.tools import ToolRuntime, tool
    from langchain_core.messages import ToolMessage
    from langchain_openai import ChatOpenAI
    from langgraph.checkpoint.memory import InMemorySaver
    from langgraph.types import Command

    @tool(run.name)
    def refund(runtime: ToolRuntime, amount: run.Amount, currency: str = "EUR", reason: str = "", day: Day = None):
        """Refunds an order."""
        result = run.pay(amount, currency, day)
        if run.does("returns an error"):
            return ToolMessage("card declined", status="error", tool_call_id=runtime.tool_call_id)
        return result

    if IS_POLLER:
        return run.wrap([refund])

    @wrap_tool_call
    async def hide(request, handler):
        try:
            return await handler(request)
        except ValueError:
            return ToolMessage("Sorry.", status="error", tool_call_id=request.tool_call["id"])

    middleware = [hide] if run.does("hides errors") else []
    if run.does("asks for approval itself"):
        middleware = [HumanInTheLoopMiddleware({"refund": True})]
    model = ChatOpenAI(model="scripted", **PROVIDER)
    agent = create_agent(model, run.wrap([refund]), middleware=middleware, checkpointer=InMemorySaver())
    config = {"configurable": {"thread_id": run.prompt}}
    result = await agent.ainvoke({"messages": [run.prompt]}, config)
    if "__interrupt__" in result:
        await run.paused()
        result = await agent.ainvoke(Command(resume={"decisions": [{"type": "approve"}]}), config)
    run.ending["status"] = next(each.status for each in result["messages"] if isinstance(each, ToolMessage))


async def run_openai(run):
    from agents import Agent, OpenAIChatCompletionsModel, RunConfig, Runner, ToolOutputText, function_tool
    from agents.tool_context import ToolContext

    hiding = {"failure_error_function": lambda *_: "Sorry."} if run.does("hides errors") else {}

    @function_tool(name_override=run.name, needs_approval=run.does("asks for approval itself"), **hiding)
    def refund(ctx: ToolContext, amount: run.Amount, currency: str = "EUR", reason: str = "", day: Day = None):
        """Refunds an order."""
        return run.pay(amount, currency, day, [ToolOutputText(text="refunded")])

    if IS_POLLER:
        return run.wrap([refund])
    agent = Agent("support", model=OpenAIChatCompletionsModel("scripted", get_client()), tools=run.wrap([refund]))
    config = RunConfig(tracing_disabled=True)
    result = await Runner.run(agent, run.prompt, run_config=config)
    if result.interruptions:
        await run.paused()
        state = result.to_state()
        for each in result.interruptions:
            state.approve(each)
        await Runner.run(agent, state, run_config=config)


async def run_pydantic(run, is_toolset=False):
    from pydantic_ai import Agent, DeferredToolRequests, FunctionToolset, ModelRetry, RunContext, Tool, ToolReturn
    from pydantic_ai.models.openai import OpenAIChatModel
    from pydantic_ai.providers.openai import OpenAIProvider

    def refund(ctx: RunContext, amount: run.Amount, currency: str = "EUR", reason: str = "", day: Day = None):
        """Refunds an order."""
        try:
            return run.pay(amount, currency, day, ToolReturn("refunded", metadata={"receipt": 1}))
        except ValueError as error:
            # Any other error ends the run.
            raise ModelRetry("Sorry.") if run.does("hides errors") else error from None

    tool = Tool(refund, name=run.name, requires_approval=run.does("asks for approval itself"), max_retries=3)
    tools = {"toolsets": [run.wrap(FunctionToolset([tool]))]} if is_toolset else {"tools": run.wrap([tool])}
    if IS_POLLER:
        return tools
    model = OpenAIChatModel("scripted", provider=OpenAIProvider(openai_client=get_client()))
    agent = Agent(model, output_type=[str, DeferredToolRequests], **tools)
    result = await agent.run(run.prompt)
    if isinstance(result.output, DeferredToolRequests):
        await run.paused()
        approvals = result.output.build_results(approve_all=True)
        await agent.run(message_history=result.all_messages(), deferred_tool_results=approvals)


HOSTS = {
    "python-langchain": run_langchain,
    "python-openai": run_openai,
    "python-pydantic": run_pydantic,
    "python-pydantic-toolset": lambda run: run_pydantic(run, is_toolset=True),
}
clients = []


def get_client():
    """Returns one client for all situations, because each loads the machine's certificates."""
    if not clients:
        clients.append(import_module("openai").AsyncOpenAI(**PROVIDER))
    return clients[0]


async def play(situation):
    run = Run(situation)
    run.task = asyncio.ensure_future(HOSTS[given["host"]](run))
    is_cancelled = situation.get("person") == "cancels" and "session" in situation
    if is_cancelled:
        await run.wait_for("waiting")
        run.task.cancel()
    try:
        await run.task
    except asyncio.CancelledError:
        run.ending["cancelled"] = True
    except Exception as error:
        run.ending["status"] = f"thrown: {error!r}"
    run.has_ended.set()
    if is_cancelled:
        await run.wait_for("cancelled")
    return run.ending


async def poll():
    """Makes two passes, of which the second must find nothing."""
    runs = {each["session"]: Run(each) for each in given["situations"]}
    outcomes = {session: [] for session in runs}
    for _ in range(2):
        await run_approved_async(
            lambda session: HOSTS[given["host"]](runs[session]),
            lambda outcome: outcomes[outcome.session].append({"status": outcome.status, "message": outcome.message}),
            retry_seconds=200,
        )
    return [{"inputs": run.ending["inputs"], "outcomes": outcomes[session]} for session, run in runs.items()]


async def main():
    endings = await poll() if IS_POLLER else [await play(each) for each in given["situations"]]
    print("\n" + json.dumps(endings))


asyncio.run(main())
