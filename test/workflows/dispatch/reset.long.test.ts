import { setTimeout as sleep } from 'node:timers/promises';
import { temporal } from '@temporalio/proto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ask } from '../../support/ask.ts';
import {
  aDispatch,
  approve,
  becomes,
  dispatchApproved,
  outcomeOf,
  reconcile,
  requestOf,
  startDispatch,
  type DispatchHandle,
} from '../../support/dispatches.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { reset, resetPoints } from '../../support/resets.ts';
import { until } from '../../support/until.ts';
import { selectRepetitions } from '../../support/repetitions.ts';

const { ResetReapplyExcludeType } = temporal.api.enums.v1;
const REAPPLY = {
  'with its messages applied again': [],
  'without its messages': [
    ResetReapplyExcludeType.RESET_REAPPLY_EXCLUDE_TYPE_SIGNAL,
    ResetReapplyExcludeType.RESET_REAPPLY_EXCLUDE_TYPE_UPDATE,
  ],
};

let mandate: Mandate;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

describe.each(selectRepetitions(Object.entries(REAPPLY)))('a workflow that is reset, %s,', (_how, exclude) => {
  it('never repeats an effect, at any event, even if its draft has expired', async () => {
    const request = aDispatch(`${receiver.url}/ok`, { ttlSeconds: 20 });
    const handle = await dispatchApproved(mandate.client, request);
    const first = await handle.result();
    const { runId, startTime } = await handle.describe();
    const points = await resetPoints(handle);

    for (const eventId of points) {
      if (eventId === points.at(-1)) await sleep(startTime.getTime() + 21_000 - Date.now());
      const again = await reset(mandate, handle, runId, eventId, exclude);

      expect(await again.result()).toEqual(first);
    }
    expect(receiver.count(request.draftId)).toBe(1);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('keeps an unknown outcome open, and how it was settled', async () => {
    const request = aDispatch(`${receiver.url}/cut`, { approval: 'none' });
    const handle = await startDispatch(mandate.client, request);
    await becomes(handle, 'needs_reconciliation');
    const { runId } = await handle.describe();

    let again: DispatchHandle = handle;
    for (const eventId of await resetPoints(handle)) again = await reset(mandate, handle, runId, eventId, exclude);
    expect(await reconcile(again, 'did_not_happen')).toMatchObject({ outcome: 'accepted' });
    const settled = await again.result();
    const last = await reset(mandate, handle, runId, (await resetPoints(handle))[0] ?? 0, exclude);

    expect(settled).toMatchObject({ status: 'completed_with_error' });
    expect(await last.result()).toEqual(settled);
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it('keeps asking people, and executes its draft once', async () => {
    const request = aDispatch(`${receiver.url}/ok`);
    const handle = await startDispatch(mandate.client, request);
    await requestOf(handle);
    const { runId } = await handle.describe();

    const again = await reset(mandate, handle, runId, (await resetPoints(handle))[0] ?? 0, exclude);
    await approve(mandate.client, again);

    expect(await again.result()).toMatchObject({ status: 'completed', requestId: request.draftId });
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it('leaves a running effect to its executor', async () => {
    const request = aDispatch(`${receiver.url}/slow/3000`, { approval: 'none' });
    const handle = await startDispatch(mandate.client, request);
    await until('the start of the effect', () => receiver.count(request.draftId) === 1);
    const { runId } = await handle.describe();

    await reset(mandate, handle, runId, (await resetPoints(handle))[0] ?? 0, exclude);

    expect(await becomes(handle, 'completed')).toMatchObject({ result: 'executed' });
    expect(receiver.count(request.draftId)).toBe(1);
    expect(await mandate.recorded(request.run)).toEqual(['draft.created', 'effect.claimed', 'effect.settled']);
  });
});

it('a request that is reset keeps its end, whatever people decide now', async () => {
  const handle = await ask(mandate.client, {});
  await handle.signal('approve', 'ana');
  const first = await handle.result();
  const { runId } = await handle.describe();
  const [begun = 0] = await resetPoints(handle);

  for (const exclude of Object.values(REAPPLY)) {
    const again = await reset(mandate, handle, runId, begun, exclude);
    await again.signal('reject', { by: 'ben', reason: 'not again' }).catch(() => undefined);

    expect(await again.result()).toEqual(first);
  }
});

describe('an effect whose activity an operator', () => {
  const activity = ({ workflowId }: DispatchHandle): object => ({
    namespace: mandate.namespace,
    execution: { workflowId },
    identity: 'an operator',
    type: 'carryOut',
  });

  it.each(['resets', 'pauses, and continues from the start'])(
    '%s while it is under way happens once, and ends in its true outcome',
    async (how) => {
      const { workflowService } = mandate.client;
      const request = aDispatch(`${receiver.url}/slow/4000`, { approval: 'none' });
      const handle = await startDispatch(mandate.client, request);
      await until('the start of the effect', () => receiver.count(request.draftId) === 1);

      if (how === 'resets') await workflowService.resetActivity(activity(handle));
      else {
        await workflowService.pauseActivity(activity(handle));
        await workflowService.unpauseActivity({ ...activity(handle), resetAttempts: true });
      }

      expect(await becomes(handle, 'completed')).toMatchObject({ result: 'executed' });
      expect(receiver.count(request.draftId)).toBe(1);
      expect((await outcomeOf(handle)).error).toBeUndefined();
    },
  );
});
