"""Lets the table of situations play against the Python fake. Each line of the input is a command."""

import json
import sys
import traceback

from mandate_tools.testing import FakeMandate, Verdict


class Player:
    mandate = None

    def start(self):
        if self.mandate:
            self.mandate.stop()
        self.mandate = FakeMandate(timeout_seconds=60)
        return {"url": self.mandate.url, "agentKey": self.mandate.agent_key}

    def choose(self, choice):
        terms = {name: choice[name] for name in ("irreversible", "show") if name in choice}
        if "when" not in choice:
            getattr(self.mandate, choice["verdict"])("refund", **terms)
            return
        path, value = choice["when"]
        part, name = path.split(".")
        verdict = Verdict(choice["verdict"], **terms)
        self.mandate.judge(lambda call: verdict if getattr(call, part).get(name) == value else None)

    def decide(self, call_id, decision):
        if "approve" in decision:
            self.mandate.approve(call_id, edits=decision["approve"])
        elif "reject" in decision:
            self.mandate.reject(call_id, reason=decision["reject"])
        elif "settle" in decision:
            self.mandate.settle(call_id, decision["settle"])
        elif "skipDelay" in decision:
            self.mandate.skip_delay(call_id)
        else:
            self.mandate.expire(call_id)

    def read_status(self, call_id):
        return next((call.status for call in self.mandate.calls if call.id == call_id), None)


player = Player()
for line in sys.stdin:
    name, *arguments = json.loads(line)
    try:
        answer = {"value": getattr(player, name)(*arguments)}
    except Exception:
        answer = {"error": traceback.format_exc()}
    print(json.dumps(answer), flush=True)
