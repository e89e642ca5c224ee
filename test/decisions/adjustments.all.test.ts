import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { createMandate } from '../../src/client.ts';
import { batchDecisionKey, toBatchAction } from '../../src/server/approval/similar-requests.ts';
import { aScaling, deployScaleKind } from '../support/scale-kind.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { startOffice, type Office } from './office.ts';
import { WAYS } from './ways.ts';

let office: Office;
beforeAll(async () => {
  office = await startOffice();
  await office.addPerson('ben');
  await office.world.mandate.work(['executor']);
});
afterAll(() => office.stop());

function deploy(size: string, disk: string) {
  const disks = z.array(z.object({ diskType: z.string().default(disk) }));
  return deployScaleKind(z.object({ count: z.number(), size: z.string().default(size), disks }));
}

async function propose(more = {}) {
  const library = createMandate(office.world.mandate.client, { token: await tokenFor(office.store, 'tom') });
  const dispatched = await library.dispatch(aScaling({ count: 2, disks: [{}], ...more }));
  await until('the request', () => office.store.requests.get(dispatched.draftId));
  return { item: await library.request(dispatched.draftId), result: () => dispatched.result() };
}

it.each(['web', 'terminal', 'email', 'slack', 'phone'] as const)(
  "shows what a kind's schema adds and drops, and executes that: %s",
  async (way) => {
    deploy('small', 'spinning');
    const { item, result } = await propose({ note: 'soon' });
    const received = deploy('gpu-xlarge', 'nvme');

    const view = await WAYS[way](office, 'ben', item);

    expect(view.text).toMatch(/[Ff]illed in.*Disks, entry 1, Disk type.*spinning.*[Ll]eft out.*Note/s);
    expect(view.text).not.toContain('gpu-xlarge');
    expect(await view.decide()).toBe('accepted');
    expect(await result()).toMatchObject({ status: 'completed' });
    expect(received).toEqual([{ count: 2, size: 'small', disks: [{ diskType: 'spinning' }] }]);
  },
);

it('shows added values in a batch, and keeps a request that drops a field out of it', async () => {
  deploy('small', 'spinning');
  const [adding, dropping] = [await propose(), await propose({ note: 'soon' })];

  expect(toBatchAction(adding.item).payload).toEqual({ count: 2, size: 'small', disks: [{ diskType: 'spinning' }] });
  expect(batchDecisionKey(adding.item)).toBeDefined();
  expect(batchDecisionKey(dropping.item)).toBeUndefined();
});

it('verifies the added values of an edited action against the ledger', async () => {
  deploy('small', 'spinning');
  const { item, result } = await propose();
  await (await WAYS.web(office, 'ben', item)).decide({ edits: { count: 3 } });
  expect(await result()).toMatchObject({ status: 'completed', edited: { payload: { count: 3 } } });
  expect(await office.world.mandate.verifyLedger()).toMatchObject({ ok: true });

  const { state } = (await office.store.requests.get(item.requestId))!;
  await office.store.requests.updateRequest({ id: item.requestId, call: 'tampering', nowMs: Date.now() }, () => ({
    state: { ...state, draft: { ...state.draft!, adjustments: { added: {}, dropped: [] } } },
    createCallerAnswer: () => null,
  }));

  expect(await office.world.mandate.verifyLedger()).toMatchObject({ ok: false });
});
