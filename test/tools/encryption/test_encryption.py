"""Runs the vectors that the TypeScript codec passes too."""

import asyncio
import base64
import json
import os
import subprocess
import sys
import tempfile
import unittest
from datetime import timedelta
from pathlib import Path
from typing import Any
from unittest import mock

from temporalio import workflow
from temporalio.api.common.v1 import Payload
from temporalio.client import WorkflowHistory
from temporalio.converter import ActivitySerializationContext, DataConverter
from temporalio.worker import Replayer

from mandate_tools.encryption import create_data_converter

VECTORS = json.loads(Path(__file__).with_name("vectors.json").read_text(encoding="utf-8"))
PAYLOADS = {
    name: Payload(
        metadata={key: text.encode() for key, text in each["metadata"].items()}, data=base64.b64decode(each["data"])
    )
    for name, each in VECTORS["payloads"].items()
}
DIGITS = "ab" * 32


async def offer(worker: DataConverter, activity: dict[str, str], sent: list[Payload]) -> str:
    """Decodes an activity's input as the SDK does."""
    context = ActivitySerializationContext(
        namespace="default",
        activity_id=activity["activityId"],
        activity_type="pay",
        activity_task_queue="any",
        workflow_id=activity.get("workflowId", ""),
        workflow_type="",
        is_local=False,
    )
    try:
        await worker.with_context(context).decode(sent)
    except Exception as error:
        return str(error)
    return "It runs."


@workflow.defn(sandboxed=False)
class Pay:
    @workflow.run
    async def run(self) -> None:
        await workflow.execute_activity("pay", activity_id="chosen", start_to_close_timeout=timedelta(minutes=1))


def create_plain_history() -> WorkflowHistory:
    """Returns the history of `Pay` on a worker without the key."""
    result = {"payloads": [{"metadata": {"encoding": base64.b64encode(b"json/plain").decode()}, "data": "MQ=="}]}
    started = {"workflowType": {"name": "Pay"}, "originalExecutionRunId": "run", "taskQueue": {"name": "any"}}
    events: list[tuple[str, dict[str, Any]]] = [
        ("WorkflowExecutionStarted", started),
        ("WorkflowTaskScheduled", {}),
        ("WorkflowTaskStarted", {"scheduledEventId": 2}),
        ("WorkflowTaskCompleted", {"scheduledEventId": 2, "startedEventId": 3}),
        ("ActivityTaskScheduled", {"activityId": "chosen", "activityType": {"name": "pay"}}),
        ("ActivityTaskStarted", {"scheduledEventId": 5}),
        ("ActivityTaskCompleted", {"scheduledEventId": 5, "startedEventId": 6, "result": result}),
        ("WorkflowTaskScheduled", {}),
        ("WorkflowTaskStarted", {"scheduledEventId": 8}),
        ("WorkflowTaskCompleted", {"scheduledEventId": 8, "startedEventId": 9}),
        ("WorkflowExecutionCompleted", {"workflowTaskCompletedEventId": 10}),
    ]
    written = [
        {
            "eventId": number,
            "eventTime": "2026-01-01T00:00:00Z",
            "eventType": name,
            f"{name[0].lower()}{name[1:]}EventAttributes": attributes,
        }
        for number, (name, attributes) in enumerate(events, start=1)
    ]
    return WorkflowHistory.from_json("earlier", {"events": written})


class Codec(unittest.IsolatedAsyncioTestCase):
    async def find_encrypting_key(self, keys: str | None = None) -> str | None:
        codec = create_data_converter(keys).payload_codec
        assert codec is not None
        [encoded] = await codec.encode([PAYLOADS["plain"]])
        self.assertEqual(await codec.decode([encoded]), [PAYLOADS["plain"]])
        return encoded.metadata.get("encryption-key-id", b"").decode() or None

    async def try_case(self, keys: str, payload: str) -> dict[str, Any]:
        try:
            codec = create_data_converter(keys).payload_codec
            assert codec is not None
            [decoded] = await codec.decode([PAYLOADS[payload]])
        except Exception as error:
            return {"error": str(error)}
        [name] = [name for name, each in PAYLOADS.items() if each == decoded]
        return {"decoded": name, "encryptsWith": await self.find_encrypting_key(keys)}

    async def test_passes_the_vectors(self) -> None:
        for case in VECTORS["cases"]:
            with self.subTest(case["name"]):
                self.assertEqual(await self.try_case(case["keys"], case["payload"]), case["expected"])

    async def test_judges_the_inputs_of_activities(self) -> None:
        sender = create_data_converter(f"one:{DIGITS}").payload_codec
        assert sender is not None
        plain = PAYLOADS["plain"]
        for case in VECTORS["inputs"]:
            with self.subTest(case["name"]):
                sent: list[Payload] = []
                for each in case["payloads"]:
                    added = {name: text.encode() for name, text in (each or {}).items()}
                    marked = Payload(metadata={**plain.metadata, **added}, data=plain.data)
                    sent += [plain] if each is None else await sender.encode([marked])
                worker = create_data_converter(f"one:{DIGITS}")
                for refusal in case["refusals"]:
                    self.assertIn(refusal or "It runs.", await offer(worker, case["activity"], sent))
                decrypting = create_data_converter(f"none,one:{DIGITS}")
                self.assertEqual(await offer(decrypting, case["activity"], sent), "It runs.")

    async def test_lets_a_workflow_read_the_plain_result_of_an_activity_whose_id_it_chose(self) -> None:
        replayer = Replayer(workflows=[Pay], data_converter=create_data_converter(f"one:{DIGITS}"))
        replayed = await replayer.replay_workflow(create_plain_history(), raise_on_replay_failure=False)
        self.assertIsNone(replayed.replay_failure)

    async def test_reads_the_keys_from_the_variable_or_its_file(self) -> None:
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "keys")
        await asyncio.to_thread(file.write_text, f"file:{DIGITS}\n")
        self.enterContext(mock.patch.dict(os.environ, MANDATE_PAYLOAD_KEYS=f"variable:{DIGITS}"))

        self.assertEqual(await self.find_encrypting_key(), "variable")
        self.assertEqual(await self.find_encrypting_key(f"given:{DIGITS}"), "given")
        os.environ["MANDATE_PAYLOAD_KEYS_FILE"] = str(file)
        self.assertRaisesRegex(ValueError, "^Both ", create_data_converter)
        os.environ["MANDATE_PAYLOAD_KEYS"] = ""
        self.assertEqual(await self.find_encrypting_key(), "file")

    def test_quotes_no_key_that_is_in_the_variable_for_its_file(self) -> None:
        with mock.patch.dict(os.environ, MANDATE_PAYLOAD_KEYS_FILE=f"one:{DIGITS}"):
            self.assertRaisesRegex(ValueError, "^MANDATE_PAYLOAD_KEYS_FILE (?!.*abab)", create_data_converter)

    def test_needs_cryptography_only_with_keys(self) -> None:
        program = f"""
import sys
sys.modules["cryptography"] = None
from mandate_tools.encryption import create_data_converter
create_data_converter("")
print("created")
create_data_converter("one:{DIGITS}")
"""
        ended = subprocess.run([sys.executable, "-B", "-c", program], capture_output=True, text=True, check=False)

        self.assertEqual(ended.stdout, "created\n")
        self.assertRegex(ended.stderr, r"pip install cryptography\n$")


if __name__ == "__main__":
    unittest.main()
