import { expect, inject, it } from 'vitest';
import { canonicalize, digestOf } from '../../../src/contract/canonical.ts';
import { aDispatch, outcomeOf, startDispatch, type DispatchHandle } from '../../support/dispatches.ts';
import { startImpatientServer } from '../../support/impatient-server.ts';
import { openMandate } from '../../support/open-mandate.ts';
import { startReceiver } from '../../support/receiver.ts';
import { until } from '../../support/until.ts';

// In production 4,096 events; there the same takes days.
const SUGGESTED_AT = 25;

const BODY = 'Ship it on Tuesday.';

it('an action that waits for long continues as new in its approved form', async () => {
  const server = await startImpatientServer(inject('temporalBinary'), SUGGESTED_AT);
  const receiver = await startReceiver();
  const where = { address: server.address, namespace: 'default', bundle: inject('workflowBundle') };
  const mandate = await openMandate(where, { env: receiver.env });
  try {
    const { pauses } = mandate.store;
    const now = (): { by: string; time: string } => ({ by: 'olga', time: new Date().toISOString() });
    await pauses.pause({ scope: 'executors' }, { ...now(), reason: 'looking' });
    const request = aDispatch(`${receiver.url}/ok`, { approval: { approvers: [{ id: 'ana' }], editable: ['body'] } });
    const first = await startDispatch(mandate.client, request);
    await first.signal('approve', { by: 'ana', edits: { body: BODY } });
    const { runId } = await first.describe();

    const current = mandate.client.workflow.getHandle(first.workflowId) as DispatchHandle;
    await until('a new history', async () => (await current.describe()).runId !== runId);
    const waiting = await until('the pause', async () => {
      const outcome = await outcomeOf(current);
      return outcome.deferred !== undefined && outcome;
    });
    await pauses.resume({ scope: 'executors' }, now());

    const digest = digestOf({ ...request.action, payload: { body: BODY } });
    expect(waiting).toMatchObject({ status: 'approved', digest, deferred: { result: 'frozen' } });
    expect(await current.result()).toMatchObject({ status: 'completed', digest, requestId: request.draftId });
    expect(receiver.bodies(request.draftId)).toEqual([canonicalize(BODY)]);
  } finally {
    await mandate.stop();
    await receiver.close();
    await server.stop();
  }
});
