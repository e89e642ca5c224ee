"""Started by govern.all.test.ts, with a Mandate that allows `ping`, the reversible `note` and the `cancel` of a
pending order, and asks about a `refund` above 100.
"""

import asyncio
import collections
import contextlib
import dataclasses
import datetime
import decimal
import http.server
import io
import json
import os
import pickle
import socket
import ssl
import threading
import time
import unittest
import urllib.error
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING
from unittest import mock

from mandate_tools import (
    CallError,
    ModelCall,
    NothingHappened,
    flush_reports,
    get_action_id,
    govern,
    list_waiting,
    list_waiting_async,
    must_wait,
    must_wait_async,
    run_approved,
    run_call,
    run_call_async,
    withdraw,
    withdraw_async,
)

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from sqlite3 import Connection


def describe_unchecked(arguments: Mapping[str, object]) -> Mapping[str, int]:
    return {"count": len(arguments)}


def governed(**options):
    return govern(**{"session": uuid.uuid4(), "name": "ping", "raises": True, "retry_seconds": 200, **options})


class Proxy(http.server.BaseHTTPRequestHandler):
    """Passes everything on to Mandate."""

    def do_POST(self):
        data = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.bodies.append(json.loads(data))
        request = urllib.request.Request(os.environ["MANDATE_URL"] + self.path, data, dict(self.headers))
        request.remove_header("Host")
        with urllib.request.urlopen(request) as response:
            answer = json.load(response)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_):
        pass


class LosingProxy(Proxy):
    """Passes everything on to Mandate, and loses its answers to the reports of outcomes."""

    def send_response(self, code, message=None):
        super().send_response(503 if self.path.endswith("/outcome") else code, message)


class UnavailableServer(Proxy):
    def do_POST(self):
        self.send_error(503)


class Case(unittest.TestCase):
    def setUp(self):
        self.runs = []

    def tool(self, value=None):
        self.runs.append(value)
        return {"runs": len(self.runs)}

    def hang_up(self):
        self.runs.append(get_action_id())
        raise ConnectionError("socket hang up")

    def turn_away(self):
        self.runs.append(get_action_id())
        raise ConnectionError("the bank is closed")

    def error_of(self, call, *args):
        with self.assertRaises(CallError) as raised:
            call(*args)
        return raised.exception

    def start_proxy(self, handler=Proxy):
        """Returns the options with which a call reaches it."""
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self.bodies = server.bodies = []
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return {"url": f"http://127.0.0.1:{server.server_port}", "retry_seconds": 200}


class Govern(Case):
    def test_duplicate_calls_are_executed_once_however_they_pass_their_arguments(self):
        ping = governed()(self.tool)
        self.assertEqual([ping(), ping(None), ping(value=None)], [{"runs": 1}] * 3)

    def test_a_model_reads_notes_and_refusals(self):
        ping = governed(raises=False)(self.tool)
        ping()
        self.assertIn("Already ran", ping()["note"])
        self.assertIn("Denied by rule", governed(name="refund", raises=False)(lambda amount: 1)(9000))

    def test_a_duplicate_keeps_the_members_of_its_result(self):
        result = {"status": "paid", "note": "own"}
        ping = governed(raises=False)(lambda: result)
        ping()
        self.assertEqual(ping(), {"note": mock.ANY, "status": "paid", "result": result})
        self.assertIn("Already ran", ping()["note"])

    def test_the_note_on_a_duplicate_defers_to_the_earlier_result(self):
        ping = governed(raises=False)(lambda: {"status": "queued"})
        ping()
        self.assertIn("Tell the user what that result says.", ping()["note"])

    def test_a_session_function_that_needs_a_missing_context_is_a_setup_error(self):
        for session in [lambda ctx: ctx.state["chat_id"], lambda ctx: ctx["chat_id"]]:
            error = self.error_of(governed(session=session)(self.tool))
            self.assertEqual((error.status, self.runs), ("invalid", []))
            self.assertIn("tool_context: ToolContext", error.message)
        self.assertRaises(AttributeError, governed(session=lambda _: self.missing)(self.tool))
        self.assertEqual(governed(session=lambda ctx: ctx.id if ctx else uuid.uuid4())(self.tool)(), {"runs": 1})

    def test_a_repeatable_call_without_an_id_needs_approval_to_run_again(self):
        ping = governed(repeatable=True, wait_seconds=0)(self.tool)
        ping()
        self.assertEqual((self.error_of(ping).status, len(self.runs)), ("waiting", 1))

    def test_a_key_refuses_other_arguments(self):
        order = uuid.uuid4()
        ping = governed(key=lambda _: order)(self.tool)
        ping(1)
        self.assertEqual(self.error_of(ping, 2).status, "conflict")

    def test_another_session_only_learns_that_a_key_is_done(self):
        order = uuid.uuid4()
        governed(key=lambda _: order)(self.tool)(1)
        other = governed(key=lambda _: order, session="other")(self.tool)
        self.assertEqual((self.error_of(other, 1).status, len(self.runs)), ("done", 1))

    def test_a_missing_key_executes_nothing_and_false_means_no_key(self):
        async def later(_):
            return "A-1"

        for key in [lambda arguments: arguments.get("order"), lambda _: "", lambda _: object(), later]:
            self.assertIn("the key of ping is", self.error_of(governed(key=key)(self.tool)).message)
        self.assertEqual([governed(key=lambda _: False)(self.tool)() for _ in range(2)], [{"runs": 1}, {"runs": 2}])

    def test_the_tool_gets_the_judged_values_with_their_types(self):
        Order = dataclasses.make_dataclass("Order", ["lines"], frozen=True)
        Pair = collections.namedtuple("Pair", ["left", "right"])

        def build():
            return [Order([10]), Pair([1], datetime.date(2020, 1, 2)), collections.OrderedDict(a=[1])]

        def spoil(arguments):
            for value in (given, arguments["value"]):
                for each in (value[0].lines, value[1].left, value[2]["a"], value):
                    each.append(9000)

        given = build()
        governed(context=spoil)(self.tool)(given)
        self.assertEqual(repr(self.runs), repr([build()]))

    def test_a_change_of_what_cannot_be_copied_executes_nothing(self):
        shared = [10]
        view = type("View", (), {"model_dump": lambda _: shared})()
        error = self.error_of(governed(context=lambda _: shared.append(9000))(self.tool), view)
        self.assertEqual((error.status, "changed the arguments" in error.message, self.runs), ("failed", True, []))

    def test_half_an_emoji_is_replaced(self):
        ping = governed(context={"half": "\ud83d"})(lambda text: self.tool(text) and "\ud83d")
        self.assertEqual([ping("😀\ud83d"), ping("😀\ud83d"), self.runs], ["\ud83d", "\ufffd", ["😀\ufffd"]])

    def test_the_model_reads_why_a_look_up_refuses(self):
        def context(_):
            raise NothingHappened("no such order")

        self.assertIn("Not done: no such order.", governed(context=context, raises=False)(self.tool)())

    def test_large_ids_stay_apart(self):
        ping = governed()(self.tool)
        self.assertEqual([ping(2**60), ping(2**60 + 1)], [{"runs": 1}, {"runs": 2}])

    def test_common_types_are_arguments_and_a_context_is_ignored(self):
        Order = dataclasses.make_dataclass("Order", ["day", "total"])
        order = Order(datetime.date(2020, 1, 2), decimal.Decimal("1.10"))
        ping = governed(ignore=["context"])(lambda order, context, **more: self.tool((order, more)))
        self.assertEqual([ping(order, object(), a=1), ping(order, object(), a=1)], [{"runs": 1}] * 2)
        self.assertEqual(self.runs, [(order, {"a": 1})])

    def test_sets_and_durations_are_arguments(self):
        ping = governed()(self.tool)
        values = [{"a", "b"}, {"b", "a"}, datetime.timedelta(minutes=5), datetime.timedelta(seconds=300.5)]
        self.assertEqual([ping(each)["runs"] for each in values], [1, 1, 2, 3])

    def test_an_own_adapter_asks_and_runs(self):
        options = {"session": lambda run: run["chat"], "retry_seconds": 200}
        run = {"chat": uuid.uuid4()}
        small, large = (ModelCall("refund", {"amount": each}, runtime=run) for each in (5, 250))

        async def execute(arguments):
            return self.tool(arguments)

        self.assertEqual([must_wait(small, **options), asyncio.run(must_wait_async(large, **options))], [False, True])
        first, second = run_call(small, self.tool, **options), asyncio.run(run_call_async(small, execute, **options))
        self.assertEqual((first.note, second.result, self.runs), (None, {"runs": 1}, [{"amount": 5}]))
        self.assertIn("Already ran", second.note)

    def test_an_unknown_option_and_an_unknown_tool_are_refused(self):
        self.assertRaisesRegex(TypeError, "the option keys is unknown", governed, keys=str)
        self.assertRaisesRegex(TypeError, "neither a function nor a tool", governed(), object())
        self.assertRaisesRegex(TypeError, "needs the session option", govern(), self.tool)

    def test_an_edit_gets_the_type_of_its_argument(self):
        refund = governed(name="refund", session="python-edits")(lambda amount, wanted: self.tool(amount))
        refund(decimal.Decimal("250"), 199.9)
        self.assertEqual(self.runs, [decimal.Decimal("199.9")])

    def test_an_edit_that_changes_the_key_executes_nothing(self):
        options = {"name": "refund", "session": "python-edits", "key": lambda arguments: f"of-{arguments['amount']}"}
        error = self.error_of(governed(**options)(lambda amount, wanted: self.tool()), 260, 160)
        self.assertEqual((error.status, "the key depends" in error.message, self.runs), ("failed", True, []))

    def test_an_error_is_unknown_until_a_look_up_finds_the_effect(self):
        found = [None, False, [], "found"]
        ping = governed(look_up=lambda _, action_id: found.pop(0))(self.hang_up)
        error = self.error_of(ping)
        self.assertEqual((error.status, [error.action_id]), ("unknown", self.runs))
        self.assertEqual([self.error_of(ping).status, self.error_of(ping).status], ["unknown", "unknown"])
        self.assertEqual([ping(), ping(), len(self.runs)], ["found", "found", 1])

    def test_nothing_happened_permits_another_call(self):
        def ping():
            if self.tool() == {"runs": 1}:
                raise NothingHappened("There is no such order.")

        ping = governed()(ping)
        self.assertEqual(self.error_of(ping).status, "failed")
        ping()
        self.assertEqual(len(self.runs), 2)

    def test_results_that_are_not_stored_are_returned_once(self):
        for options, result in [({"store": False}, "secret"), ({}, object()), ({}, "x" * 17_000_000)]:
            ping = governed(ignore="result", **options)(lambda result=result: result)
            self.assertIs(ping(), result)
            self.assertEqual(self.error_of(ping).status, "done")

    def test_bad_input_executes_nothing(self):
        cases = [({"agent_key": "mdk_wrong"}, 1), ({"url": "localhost"}, 1), ({"session": None}, 1)]
        for options, value in [*cases, ({}, object()), ({}, float("nan")), ({}, "x" * 3_000_000)]:
            self.assertEqual(self.error_of(governed(**options)(self.tool), value).status, "invalid")
        self.assertEqual(self.runs, [])

    def test_a_server_that_never_answers_executes_nothing(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            ping = governed(url=f"http://127.0.0.1:{silent.getsockname()[1]}", retry_seconds=0)(self.tool)
            self.assertEqual((self.error_of(ping).status, self.runs), ("unreachable", []))

    def test_equal_coroutines_are_executed_once(self):
        @governed()
        async def ping():
            return self.tool(get_action_id())

        async def call_ten():
            return await asyncio.gather(*(ping() for _ in range(10)))

        self.assertEqual(asyncio.run(call_ten()), [{"runs": 1}] * 10)

    def test_a_cancelled_coroutine_gives_its_claim_back(self):
        @governed()
        async def ping():
            return self.tool()

        async def cancel():
            task = asyncio.ensure_future(ping())
            await asyncio.sleep(0)
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)

        before = set(threading.enumerate())
        asyncio.run(cancel())
        for thread in set(threading.enumerate()) - before:
            thread.join()
        self.assertEqual((self.runs[:], asyncio.run(ping())), ([], {"runs": 1}))

    def test_facts_deny_and_are_no_part_of_the_identity(self):
        order = {"status": "shipped"}
        cancel = governed(name="cancel", context=lambda arguments, tool: {**order, "of": [arguments, tool]})(self.tool)
        self.assertEqual(self.error_of(cancel).status, "denied")
        order["status"] = "pending"
        cancel()
        order["status"] = "cancelled"
        self.assertEqual(cancel(), {"runs": 1})

    def test_facts_are_looked_up_again_for_an_edit_and_the_wait_is_printed(self):
        seen = []

        async def context(arguments):
            seen.append(arguments["amount"])
            return {"amount": arguments["amount"]}

        @governed(name="refund", session="python-edits", context=context)
        async def refund(amount, wanted, limited=True):
            return amount

        with contextlib.redirect_stderr(io.StringIO()) as printed:
            self.assertEqual(asyncio.run(refund(decimal.Decimal(300), 150.5)), decimal.Decimal("150.5"))
        self.assertEqual((seen[0], seen[-1]), (300, decimal.Decimal("150.5")))
        self.assertEqual(printed.getvalue().count("refund needs approval"), 1)

    def test_a_failed_look_up_claims_nothing_and_keeps_a_stored_result(self):
        never = threading.Event()
        self.addCleanup(never.set)
        for seconds, bad in [(10, lambda _: 1 / 0), (0.1, lambda _: never.wait()), (10, {"a": "x" * 10**7}), (10, [1])]:
            session = uuid.uuid4()
            ping = governed(session=session, context=bad)(self.tool)
            with mock.patch("mandate_tools._context._CONTEXT_SECONDS", seconds):
                error = self.error_of(ping)
                self.assertEqual((error.status, error.__cause__ is None), ("failed", False))
                self.assertEqual(governed(session=session)(self.tool)(), ping())
        self.assertEqual(len(self.runs), 4)

    def test_an_accepted_error_or_that_of_a_reversible_tool_permits_another_call(self):
        tests = [ConnectionError, (KeyError, OSError), lambda error: "closed" in str(error)]
        for options in [{"name": "note"}, *({"nothing_happened": each} for each in tests)]:
            ping = governed(**options)(self.turn_away)
            self.assertEqual([self.error_of(ping).status for _ in range(2)], ["failed"] * 2)
        self.assertEqual(len(self.runs), 8)

    def test_an_exception_reaches_the_log_and_not_the_model(self):
        for options, start in [({}, "Outcome unknown"), ({"nothing_happened": ConnectionError}, "Not done")]:
            ping = governed(raises=False, **options)(self.turn_away)
            with contextlib.redirect_stderr(io.StringIO()) as printed:
                messages = [ping(), ping()]
            for message in messages:
                self.assertRegex(message, f"^{start}")
                self.assertNotIn("closed", message)
            self.assertRegex(printed.getvalue(), "turn_away raised ConnectionError: the bank is closed.*raises=True")

    def test_a_model_reads_why_nothing_happened(self):
        def ping():
            raise NothingHappened("There is no order A-1.")

        self.assertIn("There is no order A-1.", governed(raises=False)(ping)())

    def test_other_errors_stay_unknown_and_are_quoted(self):
        for test in [KeyError, lambda error: "yes", lambda error: 1 / 0]:
            ping = governed(nothing_happened=test)(self.turn_away)
            for error in [self.error_of(ping), self.error_of(ping)]:
                self.assertEqual((error.status, "the bank is closed" in error.message), ("unknown", True))
        self.assertEqual(len(self.runs), 3)

    def test_a_repeatable_call_has_the_id_of_the_frameworks_context(self):
        Context = dataclasses.make_dataclass("Context", ["tool_call_id"])
        ping = governed(repeatable=True, ignore="context")(lambda context: self.tool())
        self.assertEqual([ping(Context(each))["runs"] for each in "aab"], [1, 1, 2])

    def test_a_repetition_can_ask(self):
        ping = governed(repeatable="ask", wait_seconds=0)(self.tool)
        ping()
        self.assertEqual(self.error_of(ping).status, "waiting")

    def test_a_reworded_call_needs_approval_unless_remarks_are_off(self):
        def count_runs(**options):
            self.runs.clear()
            ping = governed(raises=False, wait_seconds=0, **options)(lambda reason, why: self.tool())
            ping("wet", "a"), ping("damaged", "a"), ping("wet", "b")
            return len(self.runs)

        self.assertEqual([count_runs(), count_runs(remarks=["why"]), count_runs(remarks=False)], [2, 2, 3])

    def test_options_that_cannot_work_are_refused(self):
        self.assertRaisesRegex(TypeError, "later and pause", governed, later=True, pause=True)
        self.assertRaisesRegex(TypeError, "list of names", governed, remarks=[1])
        self.assertRaisesRegex(TypeError, "lease_seconds", run_approved, [], id, lease_seconds=0)
        self.assertRaisesRegex(TypeError, "option lease is unknown", run_approved, [], id, lease=5)

    def test_a_returned_error_counts_only_if_nothing_suggests_an_effect(self):
        for result in [{"error": "busy"}, {"ok": False, "error": "busy"}, {"success": False, "error": {"code": 1}}]:
            ping = governed()(lambda: result)  # noqa: B023
            self.assertEqual((ping(), self.error_of(ping).status), (result, "unknown"))
        for result in [{"error": ""}, {"id": 7, "error": "no mail was sent"}]:
            ping = governed()(lambda: result)  # noqa: B023
            self.assertEqual([ping(), ping()], [result] * 2)

    def test_success_is_recorded_only_after_the_work_has_ended(self):
        async def coroutine():
            self.hang_up()

        def generator():
            yield 1
            raise ConnectionError

        async def stream():
            yield 1
            raise ConnectionError

        async def drain(items):
            return [each async for each in items]

        def in_pool():
            return pool.submit(lambda: next(each for each in generator() if each > 1))

        pool = ThreadPoolExecutor(1)
        self.addCleanup(pool.shutdown)
        cases = [(coroutine, asyncio.run), (generator, list), (stream, lambda items: asyncio.run(drain(items)))]
        for start, finish in [*cases, (in_pool, lambda future: future.result())]:
            ping = governed()(lambda: start())  # noqa: B023
            self.assertRaises(ConnectionError, finish, ping())
            self.assertEqual(self.error_of(ping).status, "unknown")
        ping = governed()(lambda: asyncio.sleep(0, "paid"))
        self.assertEqual([asyncio.run(ping()), ping()], ["paid"] * 2)

    def test_no_argument_escapes_the_rules(self):
        book = governed()(lambda flight, cls: self.tool(cls))
        book("LH1", "economy"), book("LH1", "business")
        self.assertEqual(self.runs, ["economy", "business"])
        self.assertIn("two arguments", self.error_of(lambda: governed()(lambda a, /, **more: 1)(9000, a=1)).message)

    def test_a_tool_object_that_looks_like_a_function_is_refused(self):
        strands = type("DecoratedFunctionTool", (), {"__get__": id, "__call__": lambda _: 1, "__name__": "ping"})()
        self.assertRaisesRegex(TypeError, "Decorate its function", govern, [strands], session="chat")

    def test_the_contexts_of_adk_and_strands_are_no_arguments(self):
        adk = type("ReadonlyContext", (), {"__module__": "google.adk.agents", "function_call_id": "a"})
        strands = type("ToolContext", (), {"__module__": "strands.types", "tool_use": {"toolUseId": "b"}})
        ping = governed(repeatable=True)(lambda tool_context: self.tool())
        self.assertEqual([ping(each())["runs"] for each in (adk, adk, strands, strands)], [1, 1, 2, 2])

    def test_the_developer_reads_the_cause_of_an_outage_and_the_model_does_not(self):
        untrusted = urllib.error.URLError(ssl.SSLCertVerificationError("certificate verify failed"))
        ping = governed(raises=False, retry_seconds=0)(self.tool)
        with mock.patch("urllib.request.OpenerDirector.open", side_effect=untrusted), mock.patch("threading.Timer"):  # noqa: SIM117
            with contextlib.redirect_stderr(io.StringIO()) as printed:
                told = ping()
        self.assertRegex(printed.getvalue(), "certificate verify failed.*SSL_CERT_FILE")
        self.assertNotRegex(told, "(?i)mandate|certificate")

    def test_only_a_local_outage_suggests_mandate_dev(self):
        refused = urllib.error.URLError(ConnectionRefusedError())
        for url, is_local in [("http://localhost:1", True), ("https://mandate.invalid", False)]:
            ping = governed(url=url, raises=False, retry_seconds=0)(self.tool)
            with mock.patch("urllib.request.OpenerDirector.open", side_effect=refused):  # noqa: SIM117
                with contextlib.redirect_stderr(io.StringIO()) as printed:
                    ping()
            self.assertIn("MANDATE_URL", printed.getvalue())
            self.assertEqual("mandate dev" in printed.getvalue(), is_local)

    def test_the_model_reads_that_a_later_call_may_have_replaced_a_result(self):
        seat = governed(raises=False)(lambda seat: seat)
        told = [seat(each) for each in ("12A", "12A", "14C", "12A")]
        self.assertEqual(["replaced" in each for each in told], [False, False, False, True])

    def test_watching_changes_nothing(self):
        self.addCleanup(flush_reports)
        bad = [{"context": lambda _: 1 / 0}, {"url": "localhost"}, {"agent_key": "mdk_wrong"}, {"session": None}]
        for options in [{"name": "cancel"}, *bad]:
            self.runs.clear()
            ping = governed(watch=True, **options)(self.tool)
            self.assertEqual([ping(), ping(), ping(object())], [{"runs": 1}, {"runs": 2}, {"runs": 3}])
            self.assertRaises(ConnectionError, governed(watch=True, **options)(self.hang_up))

    def test_a_watched_coroutine_does_not_wait_for_its_look_up(self):
        async def context(_):
            await asyncio.Event().wait()

        @governed(watch=True, context=context)
        async def ping():
            return self.tool()

        self.assertEqual(asyncio.run(ping()), {"runs": 1})
        flush_reports()


class TemporaryFailures(Case):
    def setUp(self):
        super().setUp()
        self.session = str(uuid.uuid4())
        self.addCleanup(self.deliver_withdrawn)

    def deliver_withdrawn(self):
        withdraw(session=self.session)
        run_approved([], id)

    def fail_once(self, error=None, result="paid"):
        def ping(**_):
            if self.tool() == {"runs": 1}:
                raise error or NothingHappened("The bank is down", temporary=True)
            return result

        return ping

    def next_outcome(self, tools, **options):
        outcomes = []
        while not outcomes:
            self.assertEqual(run_approved(tools, outcomes.append, **options).errors, [])
            time.sleep(0.05)
        return outcomes[0]

    def test_a_duplicate_call_inherits_the_approval(self):
        refund = self.fail_once()
        options = {"name": "refund", "session": "python-edits"}
        error = self.error_of(lambda: governed(**options)(refund)(amount=271, wanted=171))
        self.assertEqual((error.status, error.is_tool_error), ("failed", True))
        self.assertIn("Not done: The bank is down. The failure is temporary", error.message)
        self.assertEqual(governed(**options, wait_seconds=0)(refund)(amount=271, wanted=171), "paid")

    def test_an_unmarked_failure_uses_up_the_approval(self):
        refund = self.fail_once(NothingHappened("There is no such order."))
        options = {"name": "refund", "session": "python-edits"}
        self.error_of(lambda: governed(**options)(refund)(amount=272, wanted=172))
        error = self.error_of(lambda: governed(**options, wait_seconds=0)(refund)(amount=272, wanted=172))
        self.assertEqual((error.status, len(self.runs)), ("waiting", 1))

    def test_later_retries_the_call_and_delivers_one_outcome(self):
        def ping():
            if self.tool()["runs"] <= 2:
                raise ConnectionRefusedError
            return {"status": "paid"}

        ping = governed(session=self.session, later=True, nothing_happened=lambda _: "temporary")(ping)
        error = self.error_of(ping)
        self.assertEqual((error.status, error.is_tool_error), ("waiting", False))
        self.assertRegex(error.message, rf"^Delayed\..*\(action {error.action_id}\)$")
        outcome = self.next_outcome(ping)
        self.assertEqual((outcome.status, len(self.runs)), ("done", 3))
        self.assertTrue(outcome.message.endswith(' Result: {"status": "paid"}'), outcome.message)

    def test_later_runs_a_tool_whose_annotations_only_exist_for_type_checkers(self):
        @dataclasses.dataclass
        class Order:
            day: datetime.date
            lines: Sequence[str]

        @governed(session=self.session, later=True, ignore="db", context=describe_unchecked)
        def ping(order: Order, tags: Sequence[str], db: Connection | None = None) -> Mapping[str, int]:
            self.runs.append((order, tags))
            if len(self.runs) == 1:
                raise NothingHappened("The bank is down.", temporary=True)
            return {"runs": len(self.runs)}

        order = Order(datetime.date(2020, 1, 2), ["mug"])
        self.assertEqual(self.error_of(ping, order, ["gift"]).status, "waiting")
        self.assertEqual(self.next_outcome(ping).status, "done")
        self.assertEqual(self.runs, [(order, ["gift"])] * 2)
        self.assertEqual(ping(order, ["gift"]), {"runs": 2})

    def test_later_passes_on_plain_json_that_does_not_fit_its_annotation(self):
        def ping(items: list[dict], value: float, count: int, day: datetime.date):
            if self.tool((items, value, count, day))["runs"] == 1:
                raise NothingHappened("busy", temporary=True)

        ping = governed(session=self.session, later=True)(ping)
        given = (["soil-123"], "8", "2", datetime.date(2026, 1, 2))
        self.assertEqual(self.error_of(ping, *given).status, "waiting")
        self.assertEqual((self.next_outcome(ping).status, self.runs), ("done", [given] * 2))

    def test_a_missing_tool_is_reported_in_a_field(self):
        ping = governed(session=self.session, later=True)(self.fail_once())
        action_id = self.error_of(ping).action_id
        proxy, other = self.start_proxy(), governed(name="note")(self.tool)
        errors = []
        while not errors:
            time.sleep(0.1)
            errors = [each for each in run_approved(other, id, **proxy).errors if each.action_id == action_id]
        reported = [each.get("isToolMissing") for each in self.bodies if "has no tool ping" in each.get("error", "")]
        self.assertEqual((reported[-1], len(errors)), (True, 1))
        self.assertEqual(self.next_outcome(ping).status, "done")

    def test_an_own_adapter_learns_of_the_delay_after_a_returned_error(self):
        options = {"session": self.session, "later": True, "nothing_happened": lambda _: "temporary"}
        error = self.error_of(lambda: run_call(ModelCall("ping", {}), lambda _: {"error": "busy"}, **options))
        [call] = list_waiting(session=self.session)
        self.assertEqual((error.status, call.action_id), ("waiting", error.action_id))

    def test_work_whose_error_reaches_the_caller_is_not_retried_automatically(self):
        async def work():
            self.fail_once()()

        ping = governed(session=self.session, later=True)(lambda: work())
        self.assertRaises(NothingHappened, asyncio.run, ping())
        time.sleep(1.2)
        self.assertEqual((run_approved(ping, id).delivered, len(self.runs)), ([], 1))

    def test_a_call_may_be_retried_if_every_answer_to_its_report_is_lost(self):
        url = self.start_proxy(LosingProxy)["url"]
        options, ping = {"session": self.session, "later": True}, self.fail_once()
        error = self.error_of(governed(**options, url=url, retry_seconds=1)(ping))
        self.assertEqual((error.status, error.is_tool_error), ("unreachable", False))
        self.assertIn("may still be tried again", error.message)
        self.assertEqual(self.next_outcome(governed(**options)(ping)).status, "done")

    def test_the_error_keeps_its_mark_when_it_is_pickled(self):
        errors = [NothingHappened("down", temporary=True), NothingHappened("no")]
        copies = [pickle.loads(pickle.dumps(each)) for each in errors]
        self.assertEqual([(str(each), each.temporary) for each in copies], [("down", True), ("no", False)])


class WaitingCalls(Case):
    def setUp(self):
        super().setUp()
        self.session = uuid.uuid4()
        self.refund = governed(name="refund", session=self.session, later=True)(lambda amount: self.tool())

    def test_a_withdrawn_call_leaves_the_list_and_has_a_failed_outcome(self):
        first, second = (self.error_of(self.refund, each).action_id for each in (900, 190))
        listed = [(each.action_id, each.tool, each.input, each.status) for each in list_waiting(session=self.session)]
        self.assertEqual(
            listed, [(first, "refund", {"amount": 900}, "pending"), (second, "refund", {"amount": 190}, "pending")]
        )

        result = withdraw(session=self.session, action_id=first, reason="The customer meant 190.")
        self.assertEqual([each.action_id for each in result.withdrawn], [first])
        self.assertEqual((result.too_late, result.continuing), ([], []))
        self.assertEqual([each.action_id for each in asyncio.run(list_waiting_async(session=self.session))], [second])
        self.assertIn(second, [each.action_id for each in asyncio.run(withdraw_async(session=self.session)).withdrawn])

        outcomes = []
        while len(outcomes) < 2:
            run_approved(self.refund, outcomes.append)
        self.assertEqual(
            ([(each.status, each.is_withdrawn) for each in outcomes], self.runs), ([("failed", True)] * 2, [])
        )

    def test_bad_arguments_withdraw_nothing(self):
        refund = governed(name="refund", session=self.session, wait_seconds=0)(lambda amount: self.tool())
        action_id = self.error_of(refund, 900).action_id
        for session in [None, "", " ", True, lambda: self.session]:
            self.assertRaisesRegex(TypeError, "session is", withdraw, session=session)
            self.assertRaisesRegex(TypeError, "session is", list_waiting, session=session)
        for bad in [*({"action_id": each} for each in (None, "", 0, [])), {"id": action_id}, {"reason": 1}]:
            self.assertRaises(TypeError, withdraw, session=self.session, **bad)
            self.assertRaises(TypeError, asyncio.run, withdraw_async(session=self.session, **bad))
        self.assertEqual(self.error_of(lambda: withdraw(session="other", action_id=action_id)).status, "invalid")
        self.assertEqual([each.action_id for each in list_waiting(session=self.session)], [action_id])

    def test_an_empty_id_does_not_suggest_withdrawing_everything(self):
        with self.assertRaisesRegex(TypeError, r"Pass the id of a waiting call\.$"):
            withdraw(session=self.session, action_id="")

    def test_the_call_may_still_run_if_mandate_is_unreachable(self):
        url = self.start_proxy(UnavailableServer)["url"]
        with contextlib.redirect_stderr(io.StringIO()):
            error = self.error_of(lambda: withdraw(session=self.session, url=url, retry_seconds=0))
        self.assertEqual((type(error), error.status), (CallError, "unreachable"))
        self.assertRegex(error.message, "^Not cancelled: .* may still run")


unittest.main()
