import { afterAll, beforeAll, expect, it } from 'vitest';
import { ENCRYPTED, KEY_ID } from '../../../packages/tools/shared/encrypted.ts';
import { signalRaw } from '../../support/ask.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { PlainRun } from '../../support/plain-run.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(() => mandate.stop());

it('a timeout does not approve while the run cannot read a signal', async () => {
  const run = await PlainRun.start(mandate.client, aRunRequest([aGate({ timeoutSeconds: 20, onTimeout: 'approve' })]));
  const { workflowId } = await run.waitForRequest();
  const metadata = { encoding: Buffer.from(ENCRYPTED), [KEY_ID]: Buffer.from('unknown') };

  await signalRaw(mandate.client, run.id, 'reject', [{ metadata, data: Buffer.from('?') }]);

  expect(await mandate.client.workflow.getHandle(workflowId).result()).toMatchObject({ default: 'reject' });
  await run.handle.terminate();
});

it("a run takes an approver's decision after 3,000 from strangers", async () => {
  const run = await PlainRun.start(mandate.client, aRunRequest([aGate()]));
  await run.waitForRequest();

  for (let round = 0; round < 30; round += 1)
    await Promise.all(Array.from({ length: 100 }, (_, index) => run.signal('approve', `stranger-${round}-${index}`)));
  await run.signal('approve', 'last');
  await run.waitForDetails('approve from last');
  await run.signal('approve', 'ana');

  expect(await run.result()).toMatchObject({ status: 'completed', approvals: [{ decisions: [{ by: 'ana' }] }] });
});
