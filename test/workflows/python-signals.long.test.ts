import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { startMandate } from '../support/mandate.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { PlainRun } from '../support/plain-run.ts';
import { installPythonPackages, PYTHON_FRAMEWORKS } from '../support/python.ts';

const PROGRAM = `
import asyncio, sys
from dataclasses import dataclass
from temporalio.client import Client

@dataclass
class Decision:
    by: str
    requestId: str | None = None
    reason: str | None = None
    edits: dict[str, object] | None = None
    proof: str | None = None

async def main(address: str, namespace: str, workflow_id: str) -> None:
    client = await Client.connect(address, namespace=namespace)
    await client.get_workflow_handle(workflow_id).signal("approve", Decision(by="ana"))

asyncio.run(main(*sys.argv[1:]))
`;

it('accepts a decision from a Python dataclass whose optional fields are None', async () => {
  const [python, mandate] = await Promise.all([installPythonPackages(PYTHON_FRAMEWORKS), startMandate()]);
  onTestFinished(() => mandate.stop());
  const run = await PlainRun.start(mandate.client, aRunRequest([aGate()]));
  await run.waitForRequest();

  await execa(python, ['-c', PROGRAM, mandate.address, mandate.namespace, run.id]);

  expect(await run.result()).toMatchObject({ status: 'completed', approvals: [{ decisions: [{ by: 'ana' }] }] });
});
