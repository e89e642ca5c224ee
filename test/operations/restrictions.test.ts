import { randomUUID } from 'node:crypto';
import { expect, it } from 'vitest';
import { findUnknownSince } from '../../src/policy/restriction.ts';
import { useRestores } from '../support/restores.ts';

const world = useRestores();
const order = () => ({ orderId: randomUUID(), by: 'olga', reason: 'fraud', time: new Date().toISOString() });

it('brings a pause back before anything runs, records it, and ignores a forged copy', async () => {
  const { store, backUp, restore, startCopy, listCopies } = await world.start();
  const backup = await backUp();
  await store.pauses.pause({ scope: 'tool', tool: 'pay' }, order());
  const [genuine] = await listCopies(1);
  const change = (genuine?.input.change ?? '').replace('"isLifted":false', '"isLifted":true');
  const forgedAt = '2999-01-01T00:00:00.000Z';
  await startCopy(genuine?.id.replace(/\d{4}-[^/]+/, forgedAt) ?? '', {
    ...genuine?.input,
    change: change.replace(/"changedAt":"[^"]+"/, `"changedAt":"${forgedAt}"`),
  });
  await listCopies(2);
  const restored = await restore(backup);

  expect(await restored.pauses.list()).toMatchObject([
    { scope: 'tool', tool: 'pay', by: 'olga', reason: 'fraud' },
    { scope: 'everything', by: 'mandate' },
  ]);
  expect(await restored.ledger.listEntries({ type: 'restriction.restored' })).toMatchObject([
    { body: { restriction: 'pause of pay', by: 'olga', reason: 'fraud' } },
  ]);
});

const LOST = { from: '2020-03-02', until: '2020-03-09' };
const CURRENT = { markedAt: '2020-03-08', copiedSince: '2020-03-01', unverifiedAt: undefined };

it.each([
  ['the last mark of the lost database', undefined, {}, '2020-03-08'],
  ['the start of a gap', { ...LOST, from: '2020-03-04' }, {}, '2020-03-04'],
  ['the first copy that cannot be verified', undefined, { unverifiedAt: '2020-03-05' }, '2020-03-05'],
  ['the backup, if the last mark is older', undefined, { markedAt: '2020-03-01' }, LOST.from],
  ['the backup, without a mark', undefined, { markedAt: undefined }, LOST.from],
  ['the backup, if the restored database has made the mark', undefined, { markedAt: '2020-03-10' }, LOST.from],
  ['the backup, if an earlier release made no copies', undefined, { copiedSince: undefined }, LOST.from],
  ['the backup, if copies began after it', undefined, { copiedSince: '2020-03-03' }, LOST.from],
])('cannot know the restrictions after %s', (_, gap, evidence, since) => {
  expect(findUnknownSince(LOST, gap, { ...CURRENT, ...evidence })).toBe(since);
});
