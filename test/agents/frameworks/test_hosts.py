"""Started by python-hosts.long.test.ts and python-minimums.clients.test.ts.

Its Mandate approves each `wire` with the edits in the argument `wanted`, and rejects it if that is `null`.
"""

import asyncio
import contextlib
import dataclasses
import datetime
import decimal
import enum
import functools
import io
import json
import socket
import sys
import threading
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Annotated, TypeAliasType
from unittest import mock

import agents
import claude_agent_sdk
import langchain_core
import langgraph.prebuilt
import pydantic_ai
import released
from agents.items import ModelResponse as OpenAiResponse
from langchain_core.messages import AIMessage, ToolMessage
from langchain_core.runnables import RunnableConfig
from langchain_core.tools import BaseTool, InjectedToolArg, ToolException, tool
from langchain_core.tools import Tool as SimpleTool
from langchain_core.tools.base import InjectedToolCallId
from langgraph.checkpoint.memory import MemorySaver
from langgraph.graph import MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from langgraph.types import Command
from openai.types.responses import ResponseFunctionToolCall
from pydantic import AfterValidator, BaseModel, Field, HttpUrl, SecretStr
from pydantic_ai.messages import ModelResponse, TextPart, ToolCallPart, ToolReturn
from pydantic_ai.models.function import FunctionModel
from pydantic_ai.toolsets import AbstractToolset, FunctionToolset

from mandate_tools import (
    CallError,
    ModelCall,
    NothingHappened,
    flush_reports,
    govern,
    must_wait,
    run_approved,
    run_approved_async,
    run_call,
)

PATIENT = {"retry_seconds": 200}
ToolRuntime = getattr(langgraph.prebuilt, "ToolRuntime", None)


def needs(owner, feature):
    """Skips a test in a version that lacks the feature. The newest versions must skip none."""
    is_present = hasattr(owner, feature) or feature in getattr(owner, "__dataclass_fields__", ())
    return unittest.skipUnless(is_present, f"needs {feature}")


def checked_int(*checks):
    """Older versions of OpenAI Agents drop a parameter's `Annotated`, unless it's behind an alias."""
    return TypeAliasType("CheckedInt", Annotated[(int, *checks)])


def new_id():
    return uuid.uuid4().hex


class LangChain:
    """Each host makes a tool of a function, and returns what the model reads after one call of it."""

    Context = ToolRuntime or RunnableConfig
    module, package = langchain_core, "langchain-core"

    @staticmethod
    def make(function, name=None, **options):
        function.__doc__ = "A tool."
        return tool(name or function.__name__, **options)(function)

    @staticmethod
    async def call(made, arguments, user=None):
        graph = StateGraph(MessagesState).add_node("tools", ToolNode([made])).add_edge("__start__", "tools").compile()
        asking = AIMessage("", tool_calls=[{"name": made.name, "args": arguments, "id": new_id()}])
        run = {"context": user} if ToolRuntime else {"config": user and {"configurable": {"user": user}}}
        return (await graph.ainvoke({"messages": [asking]}, **run))["messages"][-1].content

    @staticmethod
    def get_user(run):
        return run.context if ToolRuntime else getattr(run, "config", run)["configurable"]["user"]


class OpenAi:
    Context = agents.RunContextWrapper
    module, package = agents, "openai-agents"

    @staticmethod
    def make(function, name=None):
        return agents.function_tool(function, name_override=name, strict_mode=False)

    @staticmethod
    async def call(made, arguments, user=None):
        class Model(agents.Model):
            async def get_response(self, *_, **__):
                fields = {"name": made.name, "arguments": json.dumps(arguments), "call_id": new_id()}
                return OpenAiResponse([ResponseFunctionToolCall(type="function_call", **fields)], agents.Usage(), None)

            def stream_response(self, *_, **__):
                raise NotImplementedError

        agent = agents.Agent("a", model=Model(), tools=[made], tool_use_behavior="stop_on_first_tool")
        result = await agents.Runner.run(agent, "Go.", context=user, run_config=agents.RunConfig(tracing_disabled=True))
        return result.new_items[-1].raw_item["output"]

    @staticmethod
    def get_user(run):
        return run.context


class Pydantic:
    Context = pydantic_ai.RunContext
    module, package = pydantic_ai, "pydantic-ai"

    @staticmethod
    def make(function, name=None):
        return pydantic_ai.Tool(function, name=name)

    @staticmethod
    async def call(made, arguments, user=None):
        told = []

        async def reply(messages, info):
            if len(messages) == 1:
                return ModelResponse([ToolCallPart(info.function_tools[0].name, arguments)])
            # Older versions move a file to a part of its own, after the result.
            told.append(messages[-1].parts[-1].content)
            return ModelResponse([TextPart("Done.")])

        place = "toolsets" if isinstance(made, AbstractToolset) else "tools"
        await pydantic_ai.Agent(FunctionModel(reply), **{place: [made]}).run("Go.", deps=user)
        return told[0]

    @staticmethod
    def get_user(run):
        return run.deps


class Account(BaseModel):
    holder_name: str = Field(alias="holderName")
    reference: str = Field(default_factory=new_id)


class Patch(BaseModel):
    city: str | None = None
    street: str | None = None


class Receipt(BaseModel):
    status: str
    # OpenAI Agents and LangChain show a model as its `str`, which leaves this out.
    margin: int = Field(default=42, repr=False)


class Speed(enum.Enum):
    FAST = "fast"


@dataclasses.dataclass
class Line:
    total: decimal.Decimal
    days: list[datetime.date]


class Case(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.runs, self.session = [], new_id()

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)

    def govern(self, tools, **options):
        return govern(tools, **{"session": self.session, **PATIENT, **options})

    def pay(self, *values):
        self.runs.append(values)
        return "paid"

    async def next_pass(self, tools, on_outcome=id, **options):
        """Returns the result of the first pass that finds a due call."""
        while True:
            result = await run_approved_async(tools, on_outcome, **PATIENT, **options)
            if result.delivered or result.errors:
                return result
            await asyncio.sleep(0.05)

    async def read_results(self, made, tools=None):
        """Returns the result in an outcome's message, from the pass that runs the call and from a later one."""
        await self.call(made, {"wanted": "{}"})
        outcomes = []

        def refuse(outcome):
            outcomes.append(outcome)
            raise OSError("the database is away")

        await self.next_error(made, on_outcome=refuse)
        with contextlib.redirect_stderr(io.StringIO()):
            await self.next_pass(made if tools is None else tools, outcomes.append)
        return [each.message.partition(" Result: ")[2] for each in outcomes]

    async def call(self, made, arguments):
        return await self.host.call(made, arguments)

    async def next_error(self, tools, **options):
        with contextlib.redirect_stderr(io.StringIO()):
            [failure] = (await self.next_pass(tools, **options)).errors
        return str(failure.error)


class EachHost:
    """What holds in each framework."""

    def make(self, function, name=None, **options):
        return self.govern(self.host.make(function, name), **options)

    def need_run_context(self):
        if self.host.Context is RunnableConfig:
            self.skipTest("needs ToolRuntime")

    def test_an_old_version_is_refused_with_the_minimum_and_the_decorator(self):
        advice = rf"0\.2\.9 is not supported.*Install {self.host.package} [\d.]+ or newer, or .*@govern"
        with mock.patch.object(self.host.module, "__version__", "0.2.9"):
            self.assertRaisesRegex(TypeError, advice, self.make, new_id)

    async def test_a_framework_without_package_metadata_is_governed(self):
        with mock.patch.object(self.host.module, "__version__", "0.0.0"):
            self.assertIn("it is forbidden", await self.host.call(self.make(new_id, "erase"), {}))

    async def test_rules_read_a_default_that_the_model_left_out(self):
        def refund(amount: int, is_forced: bool = True):
            return self.pay()

        self.assertIn("it is forbidden", await self.host.call(self.make(refund), {"amount": 5}))

    async def test_rules_read_a_parameter_under_its_alias(self):
        def refund(forced: Annotated[bool, Field(alias="is_forced")]):
            return self.pay()

        await self.host.call(self.make(refund), {"is_forced": True})
        self.assertEqual(self.runs, [])

    async def test_a_repeatable_call_runs_again_without_approval(self):
        def refund():
            return self.pay()

        for _ in range(2):
            await self.host.call(self.make(refund, repeatable=True, wait_seconds=0), {})
        self.assertEqual(len(self.runs), 2)

    async def test_a_retry_after_an_error_does_not_run(self):
        def refund():
            self.pay()
            raise OSError("socket hang up")

        with contextlib.suppress(OSError):
            await self.host.call(self.make(refund), {})
        self.assertIn("Outcome unknown", await self.host.call(self.make(refund), {}))
        self.assertEqual(len(self.runs), 1)

    async def test_the_name_of_the_function_is_restricted_too(self):
        def erase():
            return self.pay()

        self.assertIn("it is forbidden", await self.host.call(self.make(erase, "tidy"), {}))
        self.assertEqual(self.runs, [])

    async def test_rules_read_the_parsed_arguments(self):
        def refund(amount: int, is_forced: bool = False):
            return self.pay()

        self.assertIn("it is forbidden", await self.host.call(self.make(refund), {"amount": 5, "is_forced": "yes"}))
        self.assertEqual(self.runs, [])

    async def test_session_and_context_get_the_context_of_the_run(self):
        def refund(amount: int):
            return self.pay(amount)

        made = self.make(
            refund,
            session=lambda run: self.session + self.host.get_user(run),
            context=lambda _arguments, _name, run: {"user": self.host.get_user(run)},
        )
        told = [await self.host.call(made, {"amount": 5}, user) for user in ("ana", "ana", "ben", "eve")]
        self.assertIn("it is forbidden", told[3])
        self.assertEqual(self.runs, [(5,), (5,)])

    async def test_arguments_that_are_no_json_reach_the_tool_with_their_types(self):
        def send(url: HttpUrl, tags: set[str], delay: datetime.timedelta, secret: SecretStr, account: Account):
            return self.pay(url.host, tags, delay.seconds, secret.get_secret_value())

        given = {"url": "https://example.org/a", "tags": ["a", "b"], "delay": "PT5M", "account": {"holderName": "A"}}
        for secret in "xxy":
            await self.host.call(self.make(send), {**given, "secret": secret})
        self.assertEqual(self.runs, [("example.org", {"a", "b"}, 300, secret) for secret in "xy"])

    async def test_an_edit_uses_the_names_of_the_model(self):
        def wire(account: Account, wanted: str):
            return self.pay(account.holder_name)

        given = {"account": {"holderName": "A"}, "wanted": json.dumps({"account": {"holderName": "B"}})}
        self.assertIn("An approver changed", await self.host.call(self.make(wire, session="edits"), self.unique(given)))
        self.assertEqual(self.runs, [("B",)])

    async def test_an_edit_that_the_schema_refuses_or_changes_executes_nothing(self):
        def wire(amount: checked_int(Field(le=100), AfterValidator(lambda euros: euros * 2)), wanted: str):
            return self.pay(amount)

        for amount in (101, 20):
            given = self.unique({"amount": 25, "wanted": json.dumps({"amount": amount})})
            self.assertIn("are invalid", await self.host.call(self.make(wire, session="edits"), given))
        self.assertEqual(self.runs, [])

    async def test_an_edit_must_meet_the_annotations_of_a_decorated_function(self):
        def wire(amount: Annotated[int, Field(le=500)], wanted: str):
            return self.pay(amount)

        await self.edit_twice(self.host.make(self.govern(wire)))

    async def edit_twice(self, made):
        """An approver first types 4000 by mistake, and then 400."""
        told = [
            await self.host.call(made, {"amount": 450, "wanted": json.dumps({"amount": each})}) for each in (4000, 400)
        ]
        self.assertIn("are invalid", told[0])
        self.assertEqual(self.runs, [(400,)])

    def unique(self, given):
        """Makes the call differ from those of the other hosts in the session that the test approves."""
        return {**given, "wanted": given["wanted"] + " " * len(self.host.__name__)}

    async def test_a_call_that_the_released_decorator_has_recorded_is_not_executed_again(self):
        class Payee(BaseModel):
            holder_name: str = Field(alias="holderName")

        def remit(payee: Payee):
            return self.pay(payee.holder_name)

        given = {"holderName": "A"} if self.host is Pydantic else {"payee": {"holderName": "A"}}
        for options in ({}, {"key": lambda _: self.session}):
            self.runs.clear()
            decorated = released.govern(session=self.session, **PATIENT, **options)(remit)
            await self.host.call(self.host.make(decorated, "send_money"), given)
            self.assertIn("Already ran", await self.host.call(self.make(remit, "send_money", **options), given))
            self.assertEqual(self.runs, [("A",)])

    async def test_invalid_arguments_end_as_they_do_without_mandate(self):
        def refund(amount: int):
            return self.pay(amount)

        bare = await self.host.call(self.host.make(refund), {"amount": "much"})
        self.assertEqual((await self.host.call(self.make(refund), {"amount": "much"}), self.runs), (bare, []))

    async def test_the_model_reads_that_nothing_happened_and_can_call_again(self):
        def refund():
            self.pay()
            raise NothingHappened("no such order")

        told = [await self.host.call(self.make(refund), {}) for _ in range(2)]
        self.assertEqual((told[0], len(self.runs)), (told[1], 2))
        self.assertRegex(told[0], r"^Not done: no such order\. Correct")

    async def test_a_temporary_failure_keeps_the_approval(self):
        def wire(wanted: str):
            if self.pay() and len(self.runs) == 1:
                raise NothingHappened("The bank is down.", temporary=True)
            return "paid"

        self.assertIn("The failure is temporary", await self.host.call(self.make(wire), {"wanted": "{}"}))
        self.assertEqual(await self.host.call(self.make(wire, wait_seconds=0), {"wanted": "{}"}), "paid")

    async def test_the_model_reads_that_a_later_call_is_delayed_however_it_fails(self):
        def refund(how: str):
            if self.pay(how) and self.runs.count((how,)) > 1:
                return "paid"
            if how == "returns":
                return {"error": "password hunter2 refused"}
            raise ConnectionRefusedError("password hunter2 refused")

        options = {"later": True, "nothing_happened": lambda _: "temporary"}
        decorated = self.host.make(self.govern(refund, session=new_id(), **options))
        for made in (self.make(refund, **options), decorated):
            for how in ("raises", "returns"):
                self.runs.clear()
                self.assertRegex(await self.host.call(made, {"how": how}), r"^Delayed\.(?!.*hunter2)")
                [outcome] = (await self.next_pass(made)).delivered
                self.assertEqual((outcome.status, len(self.runs)), ("done", 2))

    async def test_an_outcome_ends_with_what_a_direct_call_shows(self):
        def wire(wanted: str) -> Receipt:
            return Receipt(status="queued")

        direct = await self.host.call(self.host.make(wire), {"wanted": "{}"})
        text = direct if isinstance(direct, str) else direct.model_dump_json()
        self.assertEqual(await self.read_results(self.make(wire, later=True)), [text] * 2)

    async def test_a_wrong_key_and_an_absent_mandate_execute_nothing(self):
        def refund():
            return self.pay()

        self.assertIn("not set up", await self.host.call(self.make(refund, agent_key="mdk_wrong"), {}))
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            absent = self.make(refund, url=f"http://127.0.0.1:{closed.getsockname()[1]}", retry_seconds=0)
            self.assertIn("is unavailable", await self.host.call(absent, {}))
        self.assertEqual(self.runs, [])

    async def test_watching_changes_nothing(self):
        def erase():
            return self.pay()

        with contextlib.redirect_stderr(io.StringIO()) as printed:
            told = [await self.host.call(self.make(erase, watch=True), {}) for _ in range(2)]
            flush_reports()
        self.assertEqual((told, len(self.runs), printed.getvalue()), (["paid"] * 2, 2, ""))

    async def test_a_waiting_call_holds_no_thread_of_the_event_loop(self):
        def hold():
            return self.pay("held")

        def refund():
            return self.pay("refund")

        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        has_asked = threading.Event()
        waiting = asyncio.ensure_future(self.host.call(self.make(hold, context=lambda _: has_asked.set()), {}))
        while not has_asked.is_set():  # noqa: ASYNC110
            await asyncio.sleep(0.01)
        await self.host.call(self.make(refund), {})
        self.assertEqual((self.runs, waiting.done()), ([("refund",)], False))
        waiting.cancel()

    async def test_a_later_call_runs_with_the_approved_values_or_stays_due(self):
        def build(rate=100, **options):
            Cents = checked_int(AfterValidator(lambda euros: euros * rate))

            def wire(run: self.host.Context, cents: Cents, day: datetime.date, patch: Patch, wanted: str):
                return self.pay(self.host.get_user(run), cents, day, patch.model_dump(exclude_unset=True))

            return self.make(wire, later=True, **options)

        given = {"cents": 5, "day": "2020-01-02", "patch": {"city": "Ulm"}, "wanted": "{}"}
        self.assertIn("Pending review", await self.host.call(build(), given, "ana"))
        given = {"configurable": {"user": "ana"}} if self.host.Context is RunnableConfig else "ana"
        runtime = {"runtime": lambda _: given}
        self.assertIn("needs the run's context", await self.next_error(build()))
        self.assertIn("other values for cents", await self.next_error(build(rate=10), **runtime))
        self.assertIn("belongs to the session", await self.next_error(build(session="other"), **runtime))
        self.assertEqual(self.runs, [])

        [outcome] = (await self.next_pass([build()], **runtime)).delivered
        self.assertEqual((outcome.status, outcome.session, outcome.result), ("done", self.session, "paid"))
        self.assertEqual(self.runs, [("ana", 500, datetime.date(2020, 1, 2), {"city": "Ulm"})])

    async def test_a_later_call_of_a_decorated_function_gets_its_context_and_an_edit(self):
        self.need_run_context()

        @govern(session=self.session, later=True, **PATIENT)
        async def wire(run: self.host.Context, amount: int, wanted: str):
            return self.pay(self.host.get_user(run), amount)

        made = self.host.make(wire)
        await self.host.call(made, {"amount": 9, "wanted": '{"amount": 5}'}, "ana")
        await self.next_pass(made, runtime=lambda _: "ana")
        self.assertEqual(self.runs, [("ana", 5)])

    async def test_a_reworded_call_of_a_decorated_function_with_a_context_asks(self):
        self.need_run_context()

        @govern(session=self.session, wait_seconds=0, **PATIENT)
        def refund(run: self.host.Context, reason: str):
            return self.pay(reason)

        told = [await self.host.call(self.host.make(refund), {"reason": each}) for each in ("wet box", "damaged")]
        self.assertEqual((self.runs, "(request " in told[1]), ([("wet box",)], True))

    async def test_an_error_member_is_an_error(self):
        def refund():
            return self.pay() and {"error": "The bank is busy."}

        bare = await self.host.call(self.host.make(refund), {})
        first, second = [await self.host.call(self.make(refund), {}) for _ in range(2)]
        self.assertEqual((first, "Outcome unknown" in second, len(self.runs)), (bare, True, 2))

    def test_a_tool_cannot_be_governed_twice(self):
        def refund():
            return self.pay()

        self.assertRaisesRegex(TypeError, "governed twice", self.make, self.govern(refund))

    def test_the_tool_that_was_passed_stays_as_it_is(self):
        def erase():
            return self.pay()

        made = self.host.make(erase)
        self.govern(made)
        self.assertEqual(asyncio.run(self.host.call(made, {})), "paid")


class InLangChain(EachHost, Case):
    host = LangChain

    async def run_later_for_tenant(self, runtime):
        def wire(wanted: str, config: RunnableConfig):
            return self.pay(config["configurable"].get("tenant"))

        made = self.make(wire, later=True)
        call = {"type": "tool_call", "name": "wire", "args": {"wanted": "{}"}, "id": new_id()}
        await made.ainvoke(call, {"configurable": {"tenant": "acme"}})
        self.assertIn("Pass runtime", await self.next_error(made))

        await self.next_pass(made, runtime=lambda _: runtime)
        self.assertEqual(self.runs, [("acme",)])

    @needs(langgraph.prebuilt, "ToolRuntime")
    async def test_a_later_call_that_reads_its_config_waits_for_a_runtime(self):
        config = {"configurable": {"tenant": "acme"}}
        runtime = ToolRuntime(state={}, context=None, config=config, stream_writer=id, tool_call_id=None, store=None)
        await self.run_later_for_tenant(runtime)

    async def test_the_runtime_of_a_later_call_can_be_a_config(self):
        await self.run_later_for_tenant({"configurable": {"tenant": "acme"}})

    def test_a_paused_call_runs_after_its_approval(self):
        def wire(wanted: str):
            return self.pay()

        builder = StateGraph(MessagesState).add_node("tools", ToolNode([self.make(wire, pause=True)]))
        graph = builder.add_edge("__start__", "tools").compile(MemorySaver())
        config = {"configurable": {"thread_id": self.session}}
        asking = AIMessage("", tool_calls=[{"name": "wire", "args": {"wanted": "{}"}, "id": new_id()}])
        graph.invoke({"messages": [asking]}, config)
        self.assertEqual(self.runs, [])
        while graph.get_state(config).tasks:
            time.sleep(0.05)
            graph.invoke(Command(resume=True), config)
        self.assertEqual(len(self.runs), 1)

    def tool_call(self, made, arguments):
        return made.invoke({"type": "tool_call", "name": made.name, "args": arguments, "id": new_id()})

    async def test_an_outcome_shows_no_artifact(self):
        def wire(wanted: str):
            return "paid", {"secret": 1}

        pair = functools.partial(self.host.make, response_format="content_and_artifact")
        self.assertEqual(await self.read_results(self.govern(pair(wire), later=True)), ["paid"] * 2)
        decorated = self.govern(wire, later=True, session=new_id())
        self.assertEqual(await self.read_results(pair(decorated), decorated), ["paid", ""])

    async def test_an_outcome_shows_only_the_message_of_a_command(self):
        def wire(wanted: str, call_id: Annotated[str, InjectedToolCallId]):
            message = ToolMessage("paid", artifact="secret", tool_call_id=call_id)
            return Command(update={"messages": [message], "balance": "secret"})

        self.assertEqual(await self.read_results(self.make(wire, later=True)), ["paid"] * 2)

    def test_an_injected_token_is_no_part_of_the_call(self):
        def refund(amount: int, token: Annotated[str, InjectedToolArg]):
            return self.pay(amount, token)

        for token in "ab":
            self.tool_call(self.make(refund), {"amount": 5, "token": token})
        self.assertEqual(self.runs, [(5, "a")])

    def test_ignore_finds_a_released_call_that_had_an_injected_argument(self):
        def refund(user: Annotated[str, InjectedToolArg]):
            return self.pay(user)

        self.tool_call(self.host.make(released.govern(session=self.session, **PATIENT)(refund)), {"user": "ana"})
        self.tool_call(self.make(refund, ignore=[]), {"user": "ana"})
        self.assertEqual(self.runs, [("ana",)])

    def test_the_thread_is_the_session_and_a_program_gets_an_error_for_a_denial(self):
        def refund(is_forced: bool):
            return self.pay()

        made, config = self.make(refund, session=None), {"configurable": {"thread_id": self.session}}
        self.assertEqual([made.invoke({"is_forced": False}, config) for _ in range(2)], ["paid"] * 2)
        self.assertRaisesRegex(CallError, "it is forbidden", made.invoke, {"is_forced": True}, config)
        self.assertRaisesRegex(CallError, "has no session", made.invoke, {"is_forced": False})
        self.assertEqual(len(self.runs), 1)

    def test_the_handler_of_the_tool_gets_its_error(self):
        def refund():
            self.pay()
            raise ToolException("password hunter2 refused")

        made = self.make(refund)
        made.handle_tool_error = "Sorry."
        first, second = (self.tool_call(made, {}).content for _ in range(2))
        self.assertEqual((first, "Outcome unknown" in second, "hunter2" in second), ("Sorry.", True, False))
        self.assertEqual(len(self.runs), 1)

    def test_the_decorator_records_a_returned_error(self):
        def refund():
            return self.pay() and ToolMessage("card declined", status="error", tool_call_id="a")

        first, second = (self.tool_call(self.host.make(self.govern(refund)), {}).content for _ in range(2))
        self.assertEqual((first, "Outcome unknown" in second, len(self.runs)), ("card declined", True, 1))

    def test_an_async_look_up_settles_nothing_for_a_call_without_await(self):
        async def look_up(*_):
            return None

        def refund():
            raise ValueError("socket hang up")

        self.assertRaises(ValueError, self.tool_call, self.make(refund, look_up=look_up), {})

    def test_content_and_artifact_stay_apart(self):
        @tool(response_format="content_and_artifact")
        def refund(is_forced: bool):
            """Refunds an order."""
            return self.pay(), {"receipt": 1}

        told = [self.tool_call(self.govern(refund), {"is_forced": each}) for each in (False, False, True)]
        self.assertEqual([each.artifact for each in told], [{"receipt": 1}, {"receipt": 1}, None])
        self.assertEqual([each.status for each in told], ["success", "success", "error"])

    async def test_a_subclass_and_a_tool_with_one_text_are_governed(self):
        pay = self.pay

        class Refund(BaseTool):
            name: str = "refund"
            description: str = "A tool."

            def _run(self, order: str, run_manager=None):
                return pay(order)

        tools = self.govern([Refund(), SimpleTool("mail", lambda text: pay(text), "A tool.")])
        for made, name in zip(tools, ("order", "__arg1"), strict=False):
            for value in "aab":
                await self.host.call(made, {name: value})
        self.assertEqual(self.runs, [("a",), ("b",)] * 2)

    @needs(langgraph.prebuilt, "ToolRuntime")
    async def test_a_later_call_can_run_a_graph_with_the_context(self):
        def node(_, runtime):
            self.pay(runtime.context)

        def wire(wanted: str):
            StateGraph(MessagesState).add_node(node).add_edge("__start__", "node").compile().invoke({"messages": []})

        made = self.make(wire, later=True)
        self.tool_call(made, {"wanted": "{}"})
        await self.next_pass(made, runtime=lambda _: "ana")
        self.assertEqual(self.runs, [("ana",)])

    def test_later_refuses_an_injected_argument_at_the_first_call(self):
        def refund(token: Annotated[str, InjectedToolArg]):
            return self.pay()

        self.assertRaisesRegex(CallError, "token is injected", self.make(refund, later=True).invoke, {"token": "a"})

    def test_an_unsupported_version_is_refused(self):
        with mock.patch.object(BaseTool, "_to_args_and_kwargs", property()):
            self.assertRaisesRegex(TypeError, "langchain-core .* not supported", self.make, new_id)


class InOpenAi(EachHost, Case):
    host = OpenAi

    @needs(agents, "tool_output_guardrail")
    async def test_an_outcome_shows_no_result_of_a_tool_with_output_guardrails(self):
        @agents.tool_output_guardrail
        def hide(_):
            return agents.ToolGuardrailFunctionOutput.reject_content("Hidden.")

        def wire(wanted: str):
            return "card 4111"

        guarded = agents.function_tool(tool_output_guardrails=[hide])
        self.assertEqual(await self.read_results(self.govern(guarded(wire), later=True)), ["", ""])
        decorated = self.govern(wire, later=True, session=new_id())
        made = guarded(decorated)
        self.assertEqual(await self.read_results(made, decorated), ["", ""])

    @needs(agents, "tool_input_guardrail")
    async def test_an_edit_must_pass_the_input_guardrails(self):
        @agents.tool_input_guardrail
        def limit(data):
            if json.loads(data.context.tool_arguments)["amount"] > 500:
                return agents.ToolGuardrailFunctionOutput.reject_content(f"Too much for {data.agent.name}.")
            return agents.ToolGuardrailFunctionOutput.allow(data.agent.name)

        @agents.function_tool(tool_input_guardrails=[limit])
        def wire(amount: int, wanted: str):
            return self.pay(amount)

        await self.edit_twice(self.govern(wire))

    async def test_an_error_ends_the_run_if_the_application_wants_that(self):
        def refund():
            raise KeyError("no card")

        with self.assertRaisesRegex(agents.UserError, "refund"):
            await self.host.call(self.govern(agents.function_tool(refund, failure_error_function=None)), {})

    @needs(agents.FunctionTool, "output_json_schema")
    async def test_a_tool_with_an_output_schema_has_repeats_and_denials(self):
        class Receipt(BaseModel):
            number: int

        @agents.function_tool(output_type=Receipt)
        def refund(is_forced: bool) -> Receipt:
            return self.pay() and Receipt(number=1)

        told = [await self.host.call(self.govern(refund), {"is_forced": each}) for each in (False, False, True)]
        self.assertEqual((told[:2], len(self.runs)), (['{"number":1}'] * 2, 1))
        self.assertIn("it is forbidden", told[2])

    @needs(agents, "ToolOutputText")
    async def test_an_outcome_shows_no_image(self):
        def wire(wanted: str):
            return [agents.ToolOutputText(text="paid"), agents.ToolOutputImage(image_url="data:image/png;base64,AAAA")]

        self.assertEqual(await self.read_results(self.make(wire, later=True)), ["paid"] * 2)

    @needs(agents.tool, "_FailureHandlingFunctionToolInvoker")
    async def test_a_tool_whose_handler_the_application_has_wrapped_is_governed(self):
        made = self.host.make(new_id, "erase")
        handler = made.on_invoke_tool
        made.on_invoke_tool = functools.wraps(handler)(lambda ctx, text: handler(ctx, text))
        self.assertIn("it is forbidden", await self.host.call(self.govern(made), {}))

    async def test_a_handmade_tool_is_governed(self):
        async def invoke(_, text):
            return self.pay(text)

        made = self.govern(agents.FunctionTool("refund", "A tool.", {}, invoke))
        for is_forced in (False, False, True):
            await self.host.call(made, {"is_forced": is_forced})
        self.assertEqual(self.runs, [('{"is_forced": false}',)])

    @needs(agents.FunctionTool, "needs_approval")
    async def test_with_pause_only_the_application_pauses_an_allowed_call(self):
        async def is_large(_, arguments, __):
            return arguments["amount"] == 50

        def refund(amount: int, currency: str = "EUR"):
            return self.pay(amount)

        await self.host.call(self.make(refund, pause=True), {"amount": 5})
        made = self.govern(agents.function_tool(refund, needs_approval=is_large), pause=True)
        ctx = agents.RunContextWrapper(None)
        asks = [await made.needs_approval(ctx, {"amount": each, "currency": "EUR"}, new_id()) for each in (6, 50, "50")]
        self.assertEqual((self.runs, asks), ([(5,)], [False, True, True]))

    @needs(agents, "ToolOutputText")
    async def test_the_decorator_leaves_out_the_context_and_keeps_a_structured_output(self):
        @agents.function_tool
        @govern(session=lambda ctx: ctx.context, **PATIENT)
        def refund(ctx: agents.RunContextWrapper):
            return agents.ToolOutputText(text=self.pay())

        first, second = [await self.host.call(refund, {}, self.session) for _ in range(2)]
        self.assertEqual((second[1:], len(self.runs)), (first, 1))
        self.assertIn("Already ran", second[0]["text"])

    @needs(agents.FunctionTool, "needs_approval")
    async def test_a_pause_inside_an_agent_that_is_a_tool_asks_under_the_tools_name(self):
        def tidy():
            return self.pay()

        outer = agents.tool_context.ToolContext(None, tool_name="sub", tool_call_id="a", tool_arguments="{}")
        self.assertTrue(await self.make(tidy, "hold", pause=True).needs_approval(outer, {}, "b"))

    def test_a_missing_session_and_an_unsupported_version_are_refused(self):
        self.assertRaisesRegex(TypeError, "needs the session option", self.make, new_id, session=None)
        unknown = agents.FunctionTool("refund", "A tool.", {}, lambda *_: asyncio.sleep(0))
        with mock.patch.object(agents, "function_tool", return_value=unknown):
            self.assertRaisesRegex(TypeError, "not supported.*Upgrade mandate-tools", self.govern, unknown)

    if not hasattr(agents.FunctionTool, "needs_approval"):

        def test_pause_is_refused_in_a_version_without_approvals(self):
            self.assertRaisesRegex(TypeError, "pause needs openai-agents", self.make, new_id, pause=True)


class InPydanticAi(EachHost, Case):
    host = Pydantic

    def make_limited(self, is_async=False):
        def limit(_ctx, amount, wanted):
            if amount > 500:
                raise pydantic_ai.ModelRetry("Too much.")

        async def limit_async(ctx, amount, wanted):
            limit(ctx, amount, wanted)

        def wire(amount: int, wanted: str):
            return self.pay(amount)

        return pydantic_ai.Tool(wire, args_validator=limit_async if is_async else limit)

    @needs(pydantic_ai.Tool, "args_validator")
    async def test_an_edit_must_pass_the_args_validator(self):
        await self.edit_twice(self.govern(self.make_limited()))

    @needs(pydantic_ai.Tool, "args_validator")
    async def test_an_edit_must_pass_an_async_args_validator_in_a_toolset(self):
        await self.edit_twice(self.govern(FunctionToolset([self.make_limited(is_async=True)])))

    @needs(pydantic_ai.Tool, "args_validator")
    async def test_an_edit_of_a_later_call_must_pass_the_args_validator(self):
        made = self.govern(self.make_limited(), later=True)
        await self.host.call(made, {"amount": 450, "wanted": '{"amount": 4000}'})
        [outcome] = (await self.next_pass(made)).delivered
        self.assertEqual((outcome.status, self.runs), ("failed", []))

    async def test_a_function_in_a_list_becomes_a_tool(self):
        def refund(ctx: pydantic_ai.RunContext):
            return self.pay(ctx.deps)

        [made] = self.govern([refund], session=lambda ctx: ctx.deps)
        await self.host.call(made, {}, self.session)
        self.assertEqual(self.runs, [(self.session,)])
        self.assertRaisesRegex(TypeError, "two frameworks", self.govern, [new_id])

    async def test_rules_see_the_name_that_a_toolset_gives(self):
        def tidy():
            return self.pay()

        renamed = FunctionToolset(self.govern([self.host.make(tidy)])).renamed({"erase": "tidy"})
        self.assertIn("it is forbidden", await self.host.call(renamed, {}))

    async def test_later_needs_the_toolset_that_gives_a_tool_its_name(self):
        def send(wanted: str):
            return self.pay()

        inner = FunctionToolset([self.make(send, later=True)]).renamed({"wire": "send"})
        with contextlib.redirect_stderr(io.StringIO()) as printed:
            await self.host.call(inner, {"wanted": "{}"})
        self.assertIn("Govern the outermost toolset", printed.getvalue())

        outer = self.govern(FunctionToolset([send]).renamed({"wire": "send"}), later=True)
        await self.host.call(outer, {"wanted": "{}"})
        await self.next_pass([self.govern(FunctionToolset([])), outer])
        self.assertEqual(len(self.runs), 1)

    async def test_an_alias_of_a_parameter_can_be_edited(self):
        def wire(to_account: Annotated[str, Field(alias="toAccount")], wanted: str):
            return self.pay(to_account)

        await self.host.call(self.make(wire, session="edits"), {"toAccount": "A", "wanted": '{"toAccount": "B"}'})
        self.assertEqual(self.runs, [("B",)])

    async def test_an_outcome_of_a_toolset_shows_no_metadata(self):
        def wire(wanted: str):
            return ToolReturn({"paid": 1}, content="Thanks.", metadata={"secret": 1})

        toolset = self.govern(FunctionToolset([wire]), later=True)
        self.assertEqual(await self.read_results(toolset), ['{"paid":1}\nThanks.'] * 2)

    async def test_a_repeat_keeps_an_image(self):
        def draw():
            return pydantic_ai.ImageUrl("https://example.org/a.png")

        _, second = [await self.host.call(self.make(draw), {}) for _ in range(2)]
        self.assertEqual((second[1].url, second[1].media_type), ("https://example.org/a.png", "image/png"))

    async def test_a_tool_can_ask_for_the_approval_of_the_application(self):
        def refund(ctx: pydantic_ai.RunContext):
            if not ctx.tool_call_approved:
                raise pydantic_ai.ApprovalRequired
            return self.pay()

        await self.pause_and_resume(self.make(refund), {})

    async def test_a_paused_call_runs_after_its_approval(self):
        def wire(wanted: str):
            return self.pay()

        await self.pause_and_resume(self.make(wire, pause=True), {"wanted": "{}"})

    async def pause_and_resume(self, made, arguments):
        def reply(messages, _):
            return ModelResponse([ToolCallPart(made.name, arguments, "a") if len(messages) == 1 else TextPart("Done.")])

        agent = pydantic_ai.Agent(
            FunctionModel(reply), tools=[made], output_type=[str, pydantic_ai.DeferredToolRequests]
        )
        result = await agent.run("Go.")
        self.assertEqual(self.runs, [])
        approvals = pydantic_ai.DeferredToolResults(approvals={"a": True})
        while result.output != "Done.":
            await asyncio.sleep(0.05)
            result = await agent.run(message_history=result.all_messages(), deferred_tool_results=approvals)
        self.assertEqual(len(self.runs), 1)


class InClaude(Case):
    def make(self, result, **options):
        @claude_agent_sdk.tool("refund", "A tool.", {"is_forced": bool})
        async def refund(_):
            return self.pay() and result

        return self.govern(refund, **options).handler

    async def test_a_repeat_and_a_denial_have_the_shape_of_a_result(self):
        part = {"type": "text", "text": "paid"}
        first, second, denial = [
            await self.make({"content": [part]})({"is_forced": each}) for each in (False, False, True)
        ]
        self.assertEqual((first, second["content"][1:], len(self.runs)), ({"content": [part]}, [part], 1))
        self.assertEqual((denial["is_error"], "it is forbidden" in denial["content"][0]["text"]), (True, True))

    async def test_a_repeatable_call_runs_again_without_approval(self):
        for _ in range(2):
            await self.make({"content": []}, repeatable=True, wait_seconds=0)({})
        self.assertEqual(len(self.runs), 2)

    async def test_a_returned_error_is_an_error(self):
        error = {"content": [{"type": "text", "text": "card declined"}], "is_error": True}
        first, second = [await self.make(error)({}) for _ in range(2)]
        self.assertEqual((first, len(self.runs)), (error, 1))
        self.assertIn("Outcome unknown", second["content"][0]["text"])

    async def test_an_edit_must_meet_the_schema(self):
        schema = {"type": "object", "properties": {"amount": {"type": "integer", "maximum": 500}}}

        @claude_agent_sdk.tool("wire", "A tool.", schema)
        async def wire(arguments):
            return {"content": [{"type": "text", "text": self.pay(arguments["amount"])}]}

        for amount in (4000, 400):
            await self.govern(wire).handler({"amount": 450, "wanted": json.dumps({"amount": amount})})
        self.assertEqual(self.runs, [(400,)])

    async def call(self, made, arguments):
        return await made.handler(arguments)

    async def test_an_outcome_shows_only_the_text_parts(self):
        @claude_agent_sdk.tool("wire", "A tool.", {"wanted": str})
        async def wire(_):
            image = {"type": "image", "data": "AAAA", "mimeType": "image/png"}
            return {"content": [{"type": "text", "text": "paid"}, image], "_meta": {"secret": 1}}

        self.assertEqual(await self.read_results(self.govern(wire, later=True)), ["paid"] * 2)

    async def test_a_returned_temporary_error_delays_a_later_call(self):
        @claude_agent_sdk.tool("refund", "A tool.", {})
        async def refund(_):
            return {"content": [{"type": "text", "text": self.pay()}], "is_error": len(self.runs) == 1}

        made = self.govern(refund, later=True, nothing_happened=lambda _: "temporary")
        self.assertRegex((await made.handler({}))["content"][0]["text"], "^Delayed")
        self.assertEqual([each.status for each in (await self.next_pass(made)).delivered], ["done"])

    def test_a_pause_is_refused(self):
        self.assertRaisesRegex(TypeError, "cannot pause", self.make, {}, pause=True)

    async def test_a_later_call_is_checked_against_the_schema_and_runs(self):
        async def handler(arguments):
            return {"content": [{"type": "text", "text": self.pay(arguments["amount"])}]}

        def build(kind):
            return self.govern(claude_agent_sdk.tool("wire", "A tool.", {"amount": kind})(handler), later=True)

        await build(int).handler({"amount": 5, "wanted": "{}"})
        self.assertIn("no longer fit", await self.next_error(build(str)))
        await self.next_pass(build(int))
        self.assertEqual(self.runs, [(5,)])


class PlainFunctions(Case):
    def call_later(self, function, *args, **options):
        governed = self.govern(function, later=True, name="wire", raises=True, **options)
        with self.assertRaises(CallError) as raised:
            governed(*args)
        self.assertEqual(raised.exception.status, "waiting")
        return governed

    async def call(self, made, arguments):
        return await asyncio.to_thread(made, **arguments)

    async def test_an_outcome_has_a_short_result_without_binary_data(self):
        result = {"scan": "data:image/png;base64,AAAA", "text": "x" * 5_000}
        first, second = await self.read_results(self.govern(lambda wanted: result, name="wire", later=True))
        self.assertEqual((first, len(first), "AAAA" in first), (second, 2_000, False))

    async def test_an_outcome_has_no_result_without_its_tool(self):
        wire = self.govern(lambda wanted: {"paid": 1}, name="wire", later=True)
        self.assertEqual(await self.read_results(wire, []), ['{"paid": 1}', ""])

    def test_a_blocking_pass_gives_a_method_its_types_in_the_callers_thread(self):
        pay = self.pay

        class Bank:
            @govern(session=self.session, later=True, store=False, **PATIENT)
            def wire(self, lines: list[Line], speed: Speed | None, account: Account, *ids: uuid.UUID, wanted):
                return pay(self, lines, speed, account, ids, threading.current_thread())

        bank, account, order = Bank(), Account(holderName="A"), uuid.uuid4()
        lines = [Line(decimal.Decimal("1.5"), [datetime.date(2020, 1, 2)])]
        bank.wire(lines, Speed.FAST, account, order, wanted="{}")
        outcomes = []
        while not run_approved({"wire": bank.wire}, outcomes.append, **PATIENT).delivered:
            time.sleep(0.05)
        self.assertEqual(self.runs, [(bank, lines, Speed.FAST, account, (order,), threading.current_thread())])
        self.assertEqual([each.result for each in outcomes], ["paid"])

    async def test_a_function_runs_the_later_call_of_an_own_adapter(self):
        call, options = ModelCall("wire", {"wanted": "{}"}), {"session": self.session, "later": True, **PATIENT}
        self.assertFalse(must_wait(call, **options))
        self.assertRaisesRegex(CallError, "Pending review", run_call, call, self.pay, **options)
        await self.next_pass(self.govern(lambda **arguments: self.pay(arguments), name="wire"))
        self.assertEqual(self.runs, [({"wanted": "{}"},)])

    def test_a_value_that_could_not_get_its_type_back_is_refused_at_once(self):
        wire = self.govern(lambda day: self.pay(), name="wire", later=True, raises=True)
        self.assertRaisesRegex(CallError, "day would not get its types back", wire, datetime.date(2020, 1, 2))

    async def test_a_call_stays_due_until_its_tool_runs_and_its_outcome_is_taken(self):
        def wire(wanted):
            return self.pay()

        def refuse(_):
            raise OSError("the database is away")

        governed = self.call_later(wire, "{}")
        self.assertIn("not governed", await self.next_error(wire))
        self.assertIn("only watched", await self.next_error(self.govern(wire, watch=True)))
        self.assertIn("no tool wire. It has: send", await self.next_error(self.govern(wire, name="send")))
        self.assertIn("requires iban", await self.next_error(self.govern(lambda wanted, iban: 1, name="wire")))
        self.assertIn("several tools", await self.next_error([governed, self.govern(lambda wanted: 1, name="wire")]))
        with self.assertRaises(CallError):
            await run_approved_async(governed, id, agent_key="mdk_wrong")
        stop = threading.Event()
        stop.set()
        await run_approved_async(governed, id, signal=stop)
        self.assertEqual(self.runs, [])

        self.assertIn("database is away", await self.next_error(lambda _: governed, on_outcome=refuse))
        hanging = {"on_outcome": lambda _: asyncio.Event().wait(), "lease_seconds": 1}
        self.assertIn("on_outcome has not ended", await self.next_error([], **hanging))
        [outcome] = (await self.next_pass([])).delivered
        self.assertEqual((outcome.result, len(self.runs)), ("paid", 1))

    async def test_one_call_blocks_no_other_and_each_end_is_delivered(self):
        def wire(amount, wanted):
            raise OSError("socket hang up")

        self.call_later(wire, 1, "{}", session="lost")
        self.call_later(wire, 2, "null")
        tools = {self.session: self.call_later(wire, 3, "{}")}
        outcomes = []
        with contextlib.redirect_stderr(io.StringIO()):
            while len(outcomes) < 2:
                await self.next_pass(tools.__getitem__, outcomes.append)
        self.assertEqual({each.input["amount"]: each.status for each in outcomes}, {2: "rejected", 3: "unknown"})
        found = self.govern(lambda amount, wanted: asyncio.sleep(0, "paid"), name="wire", session="lost")
        self.assertEqual([each.result for each in (await self.next_pass(found)).delivered], ["paid"])

    def test_a_repeat_has_the_declared_type_if_a_server_of_mcp_may_check_it(self):
        def refund() -> Account:
            return self.pay() and Account(holderName="A")

        def count() -> dict[str, int]:
            return {"paid": 1}

        def tell() -> str:
            return "paid"

        self.assertIn("mcp.server", sys.modules)
        for function in (refund, count):
            self.assertEqual(self.govern(function)(), self.govern(function)())
        self.assertIn("Already ran", [self.govern(tell)() for _ in range(2)][1])


unittest.main()
