"""Started by python-hosts.long.test.ts. Its Mandate approves each `wire` with the edits in the argument `wanted`."""

import asyncio
import contextlib
import datetime
import io
import json
import socket
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Annotated
from unittest import mock

import agents
import claude_agent_sdk
import pydantic_ai
import released
from agents.items import ModelResponse as OpenAiResponse
from langchain_core.messages import AIMessage, ToolMessage
from langchain_core.tools import BaseTool, InjectedToolArg, ToolException, tool
from langchain_core.tools import Tool as SimpleTool
from langgraph.graph import MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from openai.types.responses import ResponseFunctionToolCall
from pydantic import AfterValidator, BaseModel, Field, HttpUrl, SecretStr
from pydantic_ai.messages import ModelResponse, TextPart, ToolCallPart
from pydantic_ai.models.function import FunctionModel

from mandate_tools import CallError, NothingHappened, flush_reports, govern

PATIENT = {"retry_seconds": 200}


def new_id():
    return uuid.uuid4().hex


class LangChain:
    """Each host makes a tool of a function, and returns what the model reads after one call of it."""

    @staticmethod
    def make(function, name=None):
        return tool(name or function.__name__, description="A tool.")(function)

    @staticmethod
    async def call(made, arguments, user=None):
        graph = StateGraph(MessagesState).add_node("tools", ToolNode([made])).add_edge("__start__", "tools").compile()
        asking = AIMessage("", tool_calls=[{"name": made.name, "args": arguments, "id": new_id()}])
        return (await graph.ainvoke({"messages": [asking]}, context=user))["messages"][-1].content

    @staticmethod
    def get_user(run):
        return run.context


class OpenAi:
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
    @staticmethod
    def make(function, name=None):
        return pydantic_ai.Tool(function, name=name)

    @staticmethod
    async def call(made, arguments, user=None):
        told = []

        async def reply(messages, info):
            if len(messages) == 1:
                return ModelResponse([ToolCallPart(info.function_tools[0].name, arguments)])
            told.append(messages[-1].parts[0].content)
            return ModelResponse([TextPart("Done.")])

        place = "toolsets" if isinstance(made, pydantic_ai.AbstractToolset) else "tools"
        await pydantic_ai.Agent(FunctionModel(reply), **{place: [made]}).run("Go.", deps=user)
        return told[0]

    @staticmethod
    def get_user(run):
        return run.deps


class Account(BaseModel):
    holder_name: str = Field(alias="holderName")
    reference: str = Field(default_factory=new_id)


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


class EachHost:
    """What holds in each framework."""

    def make(self, function, name=None, **options):
        return self.govern(self.host.make(function, name), **options)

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
        def wire(amount: Annotated[int, Field(le=100), AfterValidator(lambda euros: euros * 2)], wanted: str):
            return self.pay(amount)

        for amount in (101, 20):
            given = self.unique({"amount": 25, "wanted": json.dumps({"amount": amount})})
            self.assertIn("are invalid", await self.host.call(self.make(wire, session="edits"), given))
        self.assertEqual(self.runs, [])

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
            self.assertIn("already executed", await self.host.call(self.make(remit, "send_money", **options), given))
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
        self.assertEqual((told, len(self.runs)), (["Not executed: no such order"] * 2, 2))

    async def test_a_wrong_key_and_an_absent_mandate_execute_nothing(self):
        def refund():
            return self.pay()

        self.assertIn("Not executed", await self.host.call(self.make(refund, agent_key="mdk_wrong"), {}))
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            absent = self.make(refund, url=f"http://127.0.0.1:{closed.getsockname()[1]}", retry_seconds=0)
            self.assertIn("does not answer", await self.host.call(absent, {}))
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

    def tool_call(self, made, arguments):
        return made.invoke({"type": "tool_call", "name": made.name, "args": arguments, "id": new_id()})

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

        for made in (self.make(refund), self.host.make(self.govern(refund, session=new_id()))):
            made.handle_tool_error = "Sorry."
            first, second = (self.tool_call(made, {}).content for _ in range(2))
            self.assertEqual((first, "not known whether" in second, "hunter2" in second), ("Sorry.", True, False))
        self.assertEqual(len(self.runs), 2)

    def test_the_decorator_records_a_returned_error(self):
        def refund():
            return self.pay() and ToolMessage("card declined", status="error", tool_call_id="a")

        first, second = (self.tool_call(self.host.make(self.govern(refund)), {}).content for _ in range(2))
        self.assertEqual((first, "not known whether" in second, len(self.runs)), ("card declined", True, 1))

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
        for made, name in zip(tools, ("order", "__arg1")):
            for value in "aab":
                await self.host.call(made, {name: value})
        self.assertEqual(self.runs, [("a",), ("b",)] * 2)

    def test_an_unsupported_version_is_refused(self):
        with mock.patch.object(BaseTool, "_to_args_and_kwargs", property()):
            self.assertRaisesRegex(TypeError, "not supported.*langchain-core", self.make, new_id)


class InOpenAi(EachHost, Case):
    host = OpenAi

    async def test_an_error_ends_the_run_if_the_application_wants_that(self):
        def refund():
            raise KeyError("no card")

        with self.assertRaisesRegex(agents.UserError, "refund"):
            await self.host.call(self.govern(agents.function_tool(refund, failure_error_function=None)), {})

    async def test_a_tool_with_an_output_schema_has_repeats_and_denials(self):
        class Receipt(BaseModel):
            number: int

        @agents.function_tool(output_type=Receipt)
        def refund(is_forced: bool) -> Receipt:
            return self.pay() and Receipt(number=1)

        told = [await self.host.call(self.govern(refund), {"is_forced": each}) for each in (False, False, True)]
        self.assertEqual((told[:2], len(self.runs)), (['{"number":1}'] * 2, 1))
        self.assertIn("it is forbidden", told[2])

    async def test_a_handmade_tool_is_governed(self):
        async def invoke(_, text):
            return self.pay(text)

        made = self.govern(agents.FunctionTool("refund", "A tool.", {}, invoke))
        for is_forced in (False, False, True):
            await self.host.call(made, {"is_forced": is_forced})
        self.assertEqual(self.runs, [('{"is_forced": false}',)])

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

    async def test_the_decorator_leaves_out_the_context_and_keeps_a_structured_output(self):
        @agents.function_tool
        @govern(session=lambda ctx: ctx.context, **PATIENT)
        def refund(ctx: agents.RunContextWrapper):
            return agents.ToolOutputText(text=self.pay())

        first, second = [await self.host.call(refund, {}, self.session) for _ in range(2)]
        self.assertEqual((second[1:], len(self.runs)), (first, 1))
        self.assertIn("already executed", second[0]["text"])

    async def test_the_decorator_quotes_an_error_unless_the_application_handles_it(self):
        def call(**handling):
            @agents.function_tool(**handling)
            @govern(session=self.session + str(list(handling)), **PATIENT)
            def refund():
                raise ValueError("password hunter2 refused")

            return self.host.call(refund, {})

        self.assertIn("hunter2", await call())
        first, second = [await call(failure_error_function=lambda *_: "Sorry.") for _ in range(2)]
        self.assertEqual((first, "not known whether" in second, "hunter2" in second), ("Sorry.", True, False))

    def test_a_missing_session_and_an_unsupported_version_are_refused(self):
        self.assertRaisesRegex(TypeError, "needs the option session", self.make, new_id, session=None)
        made = self.host.make(new_id)
        with mock.patch.dict(vars(agents.tool)):
            del agents.tool._FailureHandlingFunctionToolInvoker
            self.assertRaisesRegex(TypeError, "not supported.*openai-agents", self.govern, made)


class InPydanticAi(EachHost, Case):
    host = Pydantic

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

        renamed = pydantic_ai.FunctionToolset(self.govern([self.host.make(tidy)])).renamed({"erase": "tidy"})
        self.assertIn("it is forbidden", await self.host.call(renamed, {}))

    async def test_an_alias_of_a_parameter_can_be_edited(self):
        def wire(to_account: Annotated[str, Field(alias="toAccount")], wanted: str):
            return self.pay(to_account)

        await self.host.call(self.make(wire, session="edits"), {"toAccount": "A", "wanted": '{"toAccount": "B"}'})
        self.assertEqual(self.runs, [("B",)])

    async def test_a_repeat_keeps_an_image(self):
        def draw():
            return pydantic_ai.ImageUrl("https://example.org/a.png")

        first, second = [await self.host.call(self.make(draw), {}) for _ in range(2)]
        self.assertEqual((second[1].url, second[1].media_type), (first.url, "image/png"))

    async def test_a_tool_can_ask_for_the_approval_of_the_application(self):
        def refund(ctx: pydantic_ai.RunContext):
            if not ctx.tool_call_approved:
                raise pydantic_ai.ApprovalRequired
            return self.pay()

        agent = pydantic_ai.Agent(
            "test", tools=[self.make(refund)], output_type=[str, pydantic_ai.DeferredToolRequests]
        )
        paused = await agent.run("Go.")
        approvals = paused.output.build_results(approve_all=True)
        await agent.run(message_history=paused.all_messages(), deferred_tool_results=approvals)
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

    async def test_a_returned_error_is_an_error(self):
        error = {"content": [{"type": "text", "text": "card declined"}], "is_error": True}
        first, second = [await self.make(error)({}) for _ in range(2)]
        self.assertEqual((first, len(self.runs)), (error, 1))
        self.assertIn("not known whether", second["content"][0]["text"])

    def test_a_pause_is_refused(self):
        self.assertRaisesRegex(TypeError, "cannot pause", self.make, {}, pause=True)


unittest.main()
