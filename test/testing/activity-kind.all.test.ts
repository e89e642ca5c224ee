import { NativeConnection, Worker } from '@temporalio/worker';
import { expect, it, onTestFinished } from 'vitest';
import { startTestMandate } from '../../src/testing.ts';
import { aDispatch, dispatchApproved } from '../support/dispatches.ts';

it("runs an activity kind on the test's own worker", async () => {
  const mandate = await startTestMandate({ config: { kinds: [{ name: 'pay', activity: 'Pay', taskQueue: 'bank' }] } });
  onTestFinished(() => mandate.close());
  const connection = await NativeConnection.connect({ address: mandate.address });
  onTestFinished(() => connection.close());
  const worker = await Worker.create({
    connection,
    taskQueue: 'bank',
    activities: { Pay: async (paid: object) => ({ paid }) },
  });

  const action = { kind: 'pay', target: {}, payload: { amount: 5 } };
  const outcome = await worker.runUntil(async () =>
    (await dispatchApproved(mandate.client, aDispatch('', { action }))).result(),
  );

  expect(outcome).toMatchObject({ status: 'completed', receipt: { paid: { amount: 5 } } });
});
