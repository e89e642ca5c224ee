"""Started by returned-errors.all.test.ts, with a Mandate that allows `cancel_order` and the reversible `search`."""

import asyncio
import contextlib
import dataclasses
import enum
import io
import json
import pathlib
import unittest
import uuid

from mandate_tools import CallError, NothingHappened, govern, run_approved
from mandate_tools._results.guessed_error import list_failed_answers
from mandate_tools._results.lost_answer import refusal_reports_lost_answer
from mandate_tools.testing import FakeMandate

VECTORS = json.loads((pathlib.Path(__file__).parents[1] / "values/result-vectors.json").read_text("utf-8"))
NOT_FOUND = [
    "Order not found",
    {"status": "not_found"},
    {"success": False, "message": "It's gone"},
    {"error": "Order not found"},
]


class Status(enum.Enum):
    FAILED = "failed"


@dataclasses.dataclass(slots=True)
class Cancellation:
    status: Status


def governed(tool, **options):
    defaults = {"session": uuid.uuid4(), "name": "cancel_order", "raises": True, "retry_seconds": 200}
    return govern(lambda: tool(), **{**defaults, **options})


def repeat(tool, read=lambda result: result, **options):
    """Calls a tool twice, and returns what has become of the second call."""
    runs = []
    call = governed(lambda: runs.append(1) or tool(), **options)
    with contextlib.suppress(CallError):
        read(call())
    try:
        read(call())
    except CallError as error:
        if len(runs) == 1:
            return error.status
    return "ran again" if len(runs) == 2 else "done"


def read_warning(result, **options):
    with contextlib.redirect_stderr(io.StringIO()) as printed:
        governed(lambda: result, **options)()
    return printed.getvalue()


def raising(error, cause=None):
    def tool():
        raise error from cause

    return tool


class Vectors(unittest.TestCase):
    def test_results_mean_what_they_mean_in_typescript(self):
        for group in ("errors", "failures", "successes"):
            for each in VECTORS[group]:
                with self.subTest(each):
                    failed = list_failed_answers(each["result"], each.get("tool", "send"), each.get("input"))
                    self.assertEqual(failed == [], group == "successes")

    def test_errors_mean_what_they_mean_in_typescript(self):
        for group in ("lostAnswers", "refusals"):
            for each in VECTORS[group]:
                with self.subTest(each):
                    self.assertEqual(refusal_reports_lost_answer(each), group == "lostAnswers")


class Results(unittest.TestCase):
    def test_the_caller_gets_a_result_that_looks_like_an_error(self):
        result = {"status": "error"}
        self.assertIs(governed(lambda: result)(), result)

    def test_models_pairs_and_returned_exceptions_are_read_too(self):
        for result in [Cancellation(Status.FAILED), ("Error: busy", {"rows": []}), ValueError("busy")]:
            with self.subTest(result):
                self.assertEqual(repeat(lambda: result), "unknown")  # noqa: B023

    def test_the_line_in_the_warning_clears_the_result(self):
        for index, result in enumerate(NOT_FOUND):
            with self.subTest(result):
                warning = read_warning(result, name=f"cancel_order_{index}")
                line = warning.partition("nothing_happened=")[2].partition(". Match")[0]
                self.assertEqual(repeat(lambda: result, nothing_happened=eval(line)), "ran again")  # noqa: B023

    def test_the_warning_has_no_result_without_store(self):
        warning = read_warning("Card 4242 was declined", name="cancel_order_unstored", store=False)
        self.assertEqual(("nothing_happened" in warning, "4242" in warning), (True, False))

    def test_an_option_of_the_wrong_type_is_refused(self):
        wrong = [("nothing_happened", ["not found"]), ("nothing_happened", ("not found",)), ("later", "true")]
        for name, value in [*wrong, ("watch", "false"), ("key", "order"), ("wait_seconds", "5"), ("repeatable", 1)]:
            with self.subTest(name):
                self.assertRaisesRegex(TypeError, f"the option {name} is", governed, str, **{name: value})

    def test_nothing_happened_can_read_the_result(self):
        again = repeat(lambda: {"ok": False, "found": 0}, nothing_happened=lambda error: error.result["found"] == 0)
        self.assertEqual(again, "ran again")

    def test_a_reversible_tool_leaves_nothing_unknown(self):
        self.assertEqual(repeat(lambda: "Error: disk full", name="search"), "ran again")

    def test_the_last_item_of_a_generator_is_its_result(self):
        async def stream():
            yield "Cancelling"
            yield "Error: busy"

        async def drain(items):
            return [each async for each in items]

        self.assertEqual(repeat(lambda: (each for each in ["Cancelling", "Error: busy"]), list), "unknown")
        self.assertEqual(repeat(lambda: (each for each in ["Error: busy", "Cancelled"]), list), "done")
        self.assertEqual(repeat(stream, lambda items: asyncio.run(drain(items))), "unknown")

    def test_look_up_settles_a_result_that_looks_like_an_error(self):
        self.assertEqual(governed(lambda: "Error: busy", look_up=lambda *_: {"id": 7})(), {"id": 7})

    def test_an_error_from_look_up_is_no_finding(self):
        self.assertEqual(repeat(raising(OSError("busy")), look_up=lambda *_: {"error": "no payment"}), "unknown")

    def test_a_result_stays_in_the_process_without_store(self):
        call = governed(lambda: "Card 4242 was declined", store=False)
        call()
        with self.assertRaises(CallError) as raised:
            call()
        self.assertEqual((raised.exception.status, "4242" in raised.exception.message), ("unknown", False))

    def test_a_timeout_wins_over_nothing_happened(self):
        for tool in [raising(NothingHappened("Read timed out")), lambda: {"ok": False, "error": "up", "status": 504}]:
            self.assertEqual(repeat(tool, nothing_happened=Exception), "unknown")

    def test_a_connection_that_never_opened_is_no_lost_answer(self):
        self.assertEqual(repeat(raising(NothingHappened("Connection error"), ConnectionRefusedError())), "ran again")

    def test_the_message_of_a_later_call_quotes_only_a_returned_error(self):
        for tool, is_quoted in [(lambda: "Order not found", True), (raising(OSError("Order not found")), False)]:
            with self.subTest(is_quoted), FakeMandate() as fake:
                fake.ask()
                call = governed(tool, later=True, raises=False, nothing_happened=Exception)
                call()
                fake.approve()
                [outcome] = run_approved([call], id).delivered
                self.assertEqual((outcome.status, "Order not found" in outcome.message), ("failed", is_quoted))

    def test_the_fake_records_such_a_result_as_unknown(self):
        with FakeMandate() as fake:
            fake.allow()
            governed(lambda: "Error: the bank is unreachable")()
            self.assertEqual([call.status for call in fake.calls], ["unknown"])


if __name__ == "__main__":
    unittest.main()
