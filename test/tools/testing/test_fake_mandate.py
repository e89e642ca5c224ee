"""What only a fake has. The table of situations has its answers. pytest runs this file with the package's wheel."""

import asyncio
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from mandate_tools import (
    CallError,
    NothingHappened,
    flush_reports,
    govern,
    list_waiting,
    run_approved,
    run_approved_async,
    withdraw,
)
from mandate_tools.testing import FakeMandate


def refund(order, amount):
    return f"paid {amount}"


def a_refund(**options):
    return govern(refund, session="chat", raises=True, **options)


def status_of(call, *arguments):
    with pytest.raises(CallError) as raised:
        call(*arguments)
    return raised.value.status


def test_asks_about_a_repeat_once_its_result_is_over_a_day_old(mandate, monkeypatch):
    mandate.allow("refund")
    governed = a_refund(remarks=True, wait_seconds=0)
    governed(7, 90)
    tomorrow = time.time() + 86_401
    monkeypatch.setattr(time, "time", lambda: tomorrow)

    assert status_of(governed, 7, 90) == "waiting"


def test_lists_each_call_and_lets_the_latest_choice_count(mandate):
    mandate.deny(because="closed")
    mandate.judge(lambda call: "allow" if call.input["amount"] <= call.context.get("limit", 0) else None)
    governed = a_refund(context={"limit": 50})

    assert governed(7, 9) == governed(7, 9.0) == "paid 9"
    assert status_of(governed, 7, 90) == "denied"
    a_refund(watch=True)(7, 90)
    flush_reports()

    assert [(call.status, call.result, call.error, call.would) for call in mandate.calls] == [
        ("done", "paid 9", None, None),
        ("denied", None, "closed", None),
        ("watched", None, None, "deny"),
    ]


def test_passes_requested_changes_to_the_application(mandate):
    later = a_refund(later=True)
    assert status_of(later, 7, 90) == "waiting"
    mandate.reject(reason="Request changes: Pay 9")

    outcomes = []
    run_approved(tools=[later], on_outcome=outcomes.append)
    with pytest.raises(CallError) as raised:
        later(7, 90)

    assert [each.requested_changes for each in (*outcomes, raised.value)] == ["Pay 9", "Pay 9"]


def test_decides_a_blocking_call_in_on_request(mandate):
    mandate.on_request(lambda call: mandate.approve(call, edits={"amount": 9}))

    assert status_of(a_refund(wait_seconds=0), 7, 90) == "waiting"
    assert a_refund()(8, 90) == "paid 9"


def test_decides_a_coroutine_that_waits(mandate):
    mandate.timeout_seconds = 60

    async def pay(order):
        return "paid"

    async def main():
        paying = asyncio.ensure_future(govern(pay, session="chat")(7))
        mandate.reject(await mandate.wait_for_request_async("pay"), reason="too late")
        return await paying

    assert "too late" in asyncio.run(main())


def test_lets_run_approved_execute_a_call_or_tell_that_its_approval_has_expired(mandate):
    governed = a_refund(later=True)
    mandate.on_request(mandate.approve)
    assert status_of(governed, 7, 90) == status_of(governed, 8, 90) == "waiting"
    mandate.expire(mandate.calls[1])
    told = []

    run_approved(governed, told.append)

    assert [outcome.status for outcome in told] == ["done", "expired"]


def test_skips_the_delay_of_a_retry_and_records_each_attempt(mandate):
    def pay(order):
        if len(mandate.calls) < 4:
            raise NothingHappened("bank down", temporary=True)
        return "paid"

    governed = govern(pay, session="chat", raises=True, later=True)
    assert status_of(governed, 7) == "waiting"
    mandate.approve()
    with pytest.raises(AssertionError, match="no call is awaiting a retry"):
        mandate.skip_delay()
    told = []

    for _ in range(3):
        run_approved(governed, told.append)
        assert mandate.calls[-1].retry_at is not None
        mandate.skip_delay()
    run_approved(governed, told.append)

    assert [outcome.status for outcome in told] == ["done"]
    assert [(call.status, call.attempt, call.retry_at) for call in mandate.calls] == [
        ("failed", 1, None),
        ("failed", 2, None),
        ("failed", 3, None),
        ("done", 4, None),
    ]


def test_answers_list_waiting_and_withdraw(mandate):
    governed = a_refund(later=True)
    assert status_of(governed, 7, 90) == "waiting"

    assert [call.status for call in list_waiting(session="chat")] == ["pending"]
    withdraw(session="chat")

    assert [outcome.is_withdrawn for outcome in run_approved(governed, lambda outcome: None).delivered] == [True]
    assert [call.status for call in mandate.calls] == ["withdrawn"]


def test_passes_the_key_of_run_approved_on_to_the_tool(mandate, monkeypatch):
    assert status_of(a_refund(later=True), 7, 90) == "waiting"
    mandate.approve(mandate.calls[-1])
    monkeypatch.delenv("MANDATE_AGENT_KEY")

    result = run_approved(a_refund(), lambda outcome: None, agent_key=mandate.agent_key)
    assert [outcome.status for outcome in result.delivered] == ["done"]


def test_lets_no_hanging_tool_hold_up_the_pass(mandate):
    async def pay(order: int):
        if order == 1:
            await asyncio.Event().wait()
        return "paid"

    async def play():
        tool = govern(pay, session="chat", later=True, timeout_seconds=1)
        for order in (1, 2):
            await tool(order)
            mandate.approve(mandate.calls[-1])
        return await run_approved_async(tool, lambda outcome: None, lease_seconds=1)

    assert [outcome.status for outcome in asyncio.run(play()).delivered] == ["unknown", "done"]


def test_refuses_a_path_that_names_no_fact(mandate):
    with pytest.raises(TypeError, match="show is"):
        mandate.ask(show=["order.total"])


def test_ends_a_call_that_the_test_does_not_decide():
    fake = FakeMandate(timeout_seconds=0.1)

    assert status_of(a_refund(), 7, 90) == "invalid"
    with pytest.raises(AssertionError, match="No call of cancel"):
        fake.wait_for_request("cancel")
    with pytest.raises(AssertionError, match="The test has not decided about refund"):
        fake.stop()


def test_runs_nothing_after_a_wrong_verdict():
    with pytest.raises(TypeError, match="is 'approve'"), FakeMandate() as fake:
        fake.judge(lambda call: "approve")
        assert status_of(a_refund(), 7, 90) == "invalid"


def test_fails_after_an_error_in_on_request():
    with pytest.raises(pytest.fail.Exception, match="oops"), FakeMandate() as fake:
        fake.on_request(lambda call: pytest.fail("oops"))
        assert status_of(a_refund(wait_seconds=0), 7, 90) == "waiting"


def test_refuses_decisions_that_no_person_could_make(mandate):
    governed = a_refund(wait_seconds=0, key=lambda arguments: arguments["order"])
    mandate.judge(lambda call: "deny" if call.input["amount"] > 100 else "ask")
    assert status_of(governed, 7, 90) == status_of(governed, 8, 90) == "waiting"
    first = mandate.calls[0]

    with pytest.raises(AssertionError, match="2 calls are waiting"):
        mandate.reject()
    with pytest.raises(AssertionError, match="order is the key"):
        mandate.approve(first, edits={"order": 9})
    with pytest.raises(AssertionError, match="Pass all of order"):
        mandate.approve(first, edits={"order.id": 9})
    with pytest.raises(AssertionError, match="denies the edited arguments"):
        mandate.approve(first, edits={"amount": 900})
    with pytest.raises(AssertionError, match="is not unknown"):
        mandate.settle(first, "happened")


def test_ends_waiting_calls_and_restores_the_variables(monkeypatch):
    monkeypatch.setenv("MANDATE_AGENT_KEY", "own")
    monkeypatch.delenv("MANDATE_URL", raising=False)
    with ThreadPoolExecutor() as pool, FakeMandate(timeout_seconds=60) as fake:
        waiting = pool.submit(status_of, a_refund(), 7, 90)
        fake.wait_for_request()

    assert waiting.result() == "stopped"
    assert (os.environ["MANDATE_AGENT_KEY"], os.environ.get("MANDATE_URL")) == ("own", None)


def test_imports_no_pytest():
    program = "import sys, mandate_tools.testing; assert 'pytest' not in sys.modules"
    subprocess.run([sys.executable, "-c", program], check=True)
