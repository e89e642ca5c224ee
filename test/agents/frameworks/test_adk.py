"""Started by python-hosts.long.test.ts. Its Mandate denies `erase`, and leaves `hold` undecided."""

import asyncio
import functools
import http.server
import json
import threading
import unittest
import uuid

from google import genai
from google.adk.agents import Agent, RunConfig
from google.adk.agents.run_config import ToolThreadPoolConfig
from google.adk.models import Gemini
from google.adk.runners import InMemoryRunner
from google.adk.tools import AgentTool, FunctionTool, ToolContext
from google.genai import types

from mandate_tools import NothingHappened, govern, run_approved_async


class ScriptedModel(http.server.BaseHTTPRequestHandler):
    """Makes the call that the user's message spells out, and then replies with the response that it has read."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        [last] = request["contents"][-1]["parts"]
        if "text" in last:
            part = {"functionCall": json.loads(last["text"])}
        else:
            part = {"text": json.dumps(last["functionResponse"]["response"])}
        reply = {"candidates": [{"content": {"role": "model", "parts": [part]}, "finishReason": "STOP"}]}
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(reply).encode())

    def log_message(self, *_):
        pass


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), ScriptedModel)
threading.Thread(target=server.serve_forever, daemon=True).start()


class LocalGemini(Gemini):
    @functools.cached_property
    def api_client(self):
        address = {"base_url": f"http://127.0.0.1:{server.server_port}"}
        return genai.Client(vertexai=False, api_key="made-up", http_options=address)


class InAdk(unittest.IsolatedAsyncioTestCase):
    def setUp(self):
        self.statuses, self.session = [], uuid.uuid4().hex

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.model = LocalGemini(model="gemini-scripted")

    def govern(self, function, **options):
        return govern(function, **{"session": self.session, "retry_seconds": 200, **options})

    async def call(self, function, arguments=None, config=None):
        """Returns what the model reads. The callback fails unless it gets a dictionary with a status."""

        def after_tool(tool, args, tool_context, tool_response):
            self.statuses.append(tool_response["status"])

        agent = Agent(name="support", model=self.model, tools=[function], after_tool_callback=after_tool)
        runner = InMemoryRunner(agent)
        chat = await runner.session_service.create_session(app_name=runner.app_name, user_id="ada")
        call = {"name": function.__name__, "args": arguments or {}}
        message = types.UserContent(json.dumps(call))
        run = runner.run_async(user_id="ada", session_id=chat.id, new_message=message, run_config=config)
        events = [each async for each in run]
        return json.loads(events[-1].content.parts[0].text)

    async def test_a_refusal_has_a_status_and_a_message(self):
        def plain():
            return {"status": "erased"}

        async def coroutine():
            return {"status": "erased"}

        def with_context(tool_context: ToolContext):
            return {"status": "erased"}

        in_thread = RunConfig(tool_thread_pool_config=ToolThreadPoolConfig())
        for function in (plain, coroutine, with_context):
            for config in (None, in_thread):
                told = await self.call(self.govern(function, name="erase"), config=config)
                self.assertEqual((set(told), told["status"]), ({"status", "message"}, "denied"))
                self.assertIn("it is forbidden", told["message"])

    async def test_a_waiting_call_below_another_decorator_has_a_status(self):
        def hold():
            return {"status": "held"}

        governed = self.govern(hold, later=True)
        await self.call(functools.wraps(governed)(lambda: governed()))
        self.assertEqual(self.statuses, ["waiting"])

    async def test_a_function_that_the_tool_calls_itself_returns_a_string(self):
        erase = self.govern(lambda: "erased", name="erase")

        def tidy():
            return {"status": type(erase()).__name__}

        self.assertEqual(await self.call(tidy), {"status": "str"})

    async def test_a_duplicate_keeps_every_member_of_its_result(self):
        @self.govern
        def refund(members: list[str]):
            return {"status": "paid", **dict.fromkeys(members, "own")}

        first, second = [await self.call(refund, {"members": []}) for _ in range(2)]
        self.assertIn("Already ran", second.pop("note"))
        self.assertEqual(second, {**first, "result": first})

        first, second = [await self.call(refund, {"members": ["note", "result"]}) for _ in range(2)]
        self.assertIn("Already ran", second.pop("call_note"))
        self.assertEqual(second, first)

    async def test_a_job_that_is_delegated_twice_is_paid_once_in_the_session_of_the_chat(self):
        paid = []

        @govern(session=lambda ctx: f"{ctx.user_id}:{ctx.session.id}", retry_seconds=200)
        async def refund(tool_context: ToolContext):
            paid.append(tool_context.session.id)
            return {"status": "paid"}

        clerk = Agent(name="clerk", model=self.model, tools=[refund])
        team = Agent(name="team", model=self.model, tools=[AgentTool(clerk)])
        runner = InMemoryRunner(Agent(name="support", model=self.model, tools=[AgentTool(team), refund]))
        direct = {"name": "refund", "args": {}}
        job = {"name": "clerk", "args": {"request": json.dumps(direct)}}
        delegated = {"name": "team", "args": {"request": json.dumps(job)}}

        async def count_payments(calls):
            chat = await runner.session_service.create_session(app_name=runner.app_name, user_id="ada")
            for call in calls:
                message = types.UserContent(json.dumps(call))
                async for _ in runner.run_async(user_id="ada", session_id=chat.id, new_message=message):
                    pass
            return len(paid)

        self.assertEqual(await count_payments([delegated, delegated, direct]), 1)
        self.assertEqual(await count_payments([delegated]), 2)

    async def test_a_delayed_call_ends_with_its_result(self):
        def refund():
            if not self.statuses:
                raise NothingHappened("The bank is down.", temporary=True)
            return {"status": "reduced", "message": "discount too large"}

        governed = self.govern(refund, later=True)
        told = await self.call(governed)
        self.assertEqual((told["status"], told["message"][:8]), ("waiting", "Delayed."))
        while not (delivered := (await run_approved_async(FunctionTool(governed), id)).delivered):  # noqa: ASYNC110
            await asyncio.sleep(0.05)
        self.assertIn('Result: {"status": "reduced", "message": "discount too large"}', delivered[0].message)


unittest.main()
