"""Asks Mandate about a call, and waits for its answer. These functions block."""

from __future__ import annotations

import dataclasses
import time

from ._activity import require_open_activity
from ._call import Attempt
from ._connection import RETRY_SECONDS, Connection, Fields, to_action_path
from ._context import LookUp
from ._errors import CallError, to_text
from ._options import Options
from ._warnings import warn

# Proxies close connections that stay silent for 30 seconds.
_POLL_SECONDS = 25
# A cancelled run waits this long for a server that does not answer.
_WITHDRAW_SECONDS = 5


class Wait:
    """Waits without an attempt's id, so that a caller that is cancelled or dies meanwhile has claimed nothing."""

    look_up: LookUp

    def __init__(self, attempt: Attempt) -> None:
        self.attempt, self.pause = attempt, attempt.options.pause
        self.until = time.time() + attempt.options.wait_seconds
        self.answer: Fields = {}
        self.sent_at, self.tries = 0.0, 0
        self.announced: str | None = None

    def for_claim(self) -> Fields:
        """Returns the first answer that is final, or that of the end of the wait."""
        attempt, is_first = self.attempt, True
        while not attempt.cancelled.is_set():
            self._keep(
                attempt.connection.post(
                    "", self._to_claim, 0 if is_first or self.pause else self.until, attempt.cancelled
                )
            )
            if self._must_claim_again():
                continue
            self._require_context()
            while self._can_wait():
                self._poll()
            if self.answer["status"] == "waiting" and callable(self.pause):
                # LangGraph's interrupt raises, except that it first returns the values of earlier resumes.
                self.pause({"mandate": self.answer["id"]})
            elif self.answer["status"] != "ready":
                return self.answer
            # An approved call that a limit holds back is ready at once, each time.
            if not is_first:
                time.sleep(RETRY_SECONDS)
            is_first = False
        raise CallError("failed", "Not executed: the call was cancelled.")

    def _keep(self, answer: Fields) -> None:
        self.answer = answer
        self.attempt.action_id = answer.get("id", self.attempt.action_id)

    def _to_claim(self) -> Fields:
        """Called for each try, because facts from before an outage are stale."""
        attempt = self.attempt
        if self.answer.get("status") != "run":
            self.look_up = LookUp(attempt, self.answer.get("edits"))
        claim = {**attempt.body, **self.look_up.wait(attempt.cancelled.is_set), "attempt": attempt.id}
        self.sent_at, self.tries = time.time(), self.tries + 1
        return claim

    def _must_claim_again(self) -> bool:
        answer = self.answer
        # The permission may have run out on its way. The same attempt can ask how much of it is left.
        if answer["status"] == "run":
            return 0 < answer["startWithinMs"] < (time.time() - self.sent_at) * 1000
        if answer["status"] != "unknown" or self.tries <= 1:
            return False
        # The unknown outcome may be that of an earlier try, whose answer was lost. If not, the report is refused.
        self.tries = 0
        unstarted = {"attempt": self.attempt.id, "outcome": "failed", "unstarted": True}
        return self.attempt.connection.post(to_action_path(answer["id"], "outcome"), unstarted)["status"] == "recorded"

    def _require_context(self) -> None:
        error = self.look_up.error
        if self.answer["status"] != "failed" or error is None or self.attempt.cancelled.is_set():
            return
        # Other errors may quote facts, which are not for the model.
        is_for_model = self.attempt.options.had_no_effect(error)
        if not is_for_model:
            warn(self.look_up.explain())
        message = f"Not executed: {to_text(error)}" if is_for_model else self.answer["message"]
        raise CallError("failed", message, self.answer.get("id")) from error

    def _can_wait(self) -> bool:
        # The end of an equal call that is running would not resume a paused run.
        is_patient = self.answer["status"] == "waiting" and (not self.pause or self.answer.get("isRunning", False))
        return is_patient and time.time() < self.until and not self.attempt.cancelled.is_set()

    def _poll(self) -> None:
        attempt, action_id = self.attempt, self.answer["id"]
        # A call can also wait for a limit, or for an equal call.
        if action_id != self.announced and f"request {action_id}" in self.answer["message"]:
            self.announced = action_id
            where = f"at {attempt.connection.url}/requests/{action_id} or with: mandate approve {action_id}"
            warn(f"{attempt.tool} waits for a person. Decide {where}")
        # JSON has no number for an endless wait.
        total = max(0, min(2**53, self.until - time.time()))
        waits = {"waitSeconds": min(_POLL_SECONDS, total), "totalWaitSeconds": total}
        body = {**attempt.body, **self.look_up.fields, **waits}
        self._keep(attempt.connection.post("", body, self.until, attempt.cancelled))
        require_open_activity(attempt.action_id)


def ask_once(attempt: Attempt) -> Fields:
    """Starts or finds the request of a call, and claims nothing. `cause` is the error of a failed look-up."""
    look_up = LookUp(attempt)
    body = {**attempt.body, **look_up.wait(attempt.cancelled.is_set)}
    answer = attempt.connection.post("", body, 0, attempt.cancelled)
    attempt.action_id = answer.get("id")
    return {**answer, "cause": look_up.error}


def withdraw(options: Options, action_id: str, session: str, reason: str) -> None:
    """Never raises, because the caller has left, and a request that stays open executes nothing."""
    impatient = dataclasses.replace(options, retry_seconds=min(options.retry_seconds, _WITHDRAW_SECONDS))
    try:
        Connection(impatient).post(to_action_path(action_id, "withdraw"), {"session": session, "reason": reason})
    except CallError as error:
        warn(f"request {action_id} is not withdrawn: {error.message.removeprefix('Not executed: ')}")
