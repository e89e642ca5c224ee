"""Speaks Mandate's agent protocol: one JSON object to a line. What a program logs goes to standard error."""

import itertools
import json
import sys

sys.stdin.reconfigure(encoding="utf-8")

packet = json.loads(sys.stdin.readline())
_ids = itertools.count(1)


def say(event_type, **members):
    print(json.dumps({"type": event_type, **members}), flush=True)


def output(**result):
    """Leaves a file of the workspace (name, path) or JSON data (name, content)."""
    say("output", **result)


def propose(**proposal):
    """Proposes an action and returns its decision, which may take people days."""
    proposal_id = str(next(_ids))
    say("proposal", id=proposal_id, **proposal)
    for line in sys.stdin:
        answer = json.loads(line)
        if answer["type"] == "refused":
            raise RuntimeError(f"Mandate refused line {answer['line']}: {answer['reason']}")
        if answer["proposal"] == proposal_id:
            return answer
    raise EOFError("Mandate has ended before it answered.")


def error(error_type, message):
    """Reports a problem and goes on."""
    say("error", errorType=error_type, message=message)


def done(summary):
    """Ends the turn."""
    say("done", summary=summary)


def fail(error_type, message):
    """Ends the turn with an error, so that its stage fails."""
    error(error_type, message)
    sys.exit(message)
