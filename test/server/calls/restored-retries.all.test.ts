import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { takeBack } from '../../../src/activities/order/take-back.ts';
import { guardAgainstLoss } from '../../../src/activities/recovery/compare.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { holdOpenWork } from '../../../src/store/operations/hold-open-work.ts';
import { backUp, type Backup } from '../../support/backup.ts';
import { CallWorld } from '../../support/call-world.ts';
import { closeGap, resumeEverything } from '../../support/gap.ts';
import { createChatApi } from './chat-api.ts';

const RULES = '{ version: 2, approvers: [ana], allow: [{ tool: seat }] }';
const INPUT = { amount: 900 };

let world: CallWorld;
let session: string;
const { send, decide, lease, moveRetry, withdraw } = createChatApi(() => ({ world, session }));
const getFile = (): string => join(world.mandate.folder, 'mandate.db');
const compare = () => guardAgainstLoss({ workflows: world.mandate.client.workflow, store: world.mandate.store });

beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
  await compare();
});
beforeEach(() => {
  session = randomUUID();
});
afterAll(() => world.stop());

/** Returns the ID of a call that has failed temporarily, and is due again. */
async function failOnce(tool: 'seat' | 'refund', later: boolean): Promise<string> {
  if (tool === 'refund') await decide((await send(tool, INPUT, { later })).id);
  const claim = await send(tool, INPUT, { later });
  expect(claim.status).toBe('run');
  await claim.failTemporarily();
  await moveRetry(claim.id, 0);
  if (tool === 'refund') await world.mandate.client.workflow.getHandle(`action/${claim.id}`).result();
  return claim.id;
}

describe.each(['a restore', 'a failover'])('after %s', (how) => {
  async function goBack(backup: Backup): Promise<void> {
    backup.restore();
    if (how === 'a restore') {
      const database = await openDatabase({ file: getFile() });
      await holdOpenWork(database, new Date().toISOString(), 'olga', true);
      await database.close();
    }
    await compare();
    await closeGap(world.mandate.store);
    await resumeEverything(world.mandate.store);
  }

  it.each(['seat', 'refund'] as const)('the retry of a withdrawn call waits for an operator: %s', async (tool) => {
    await failOnce(tool, true);
    const backup = backUp(getFile());
    expect((await withdraw()).withdrawn).toHaveLength(1);
    await goBack(backup);

    const due = await lease();
    const { id, status } = await due.run();

    expect(status).toBe('waiting');
    expect(await world.client.unknowns()).toContainEqual(
      expect.objectContaining({ draftId: id, error: expect.stringContaining('withdrawn') }),
    );
    await world.client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' });
    const retry = await due.run();
    expect(retry.status).toBe('run');
    await retry.report('happened');
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it("a duplicate call doesn't run with an approval that was taken back", async () => {
    const requestId = await failOnce('refund', false);
    const backup = backUp(getFile());
    const order = { requestId, by: 'ana', orderId: randomUUID() } as Parameters<typeof takeBack>[0];
    expect(await takeBack(order, world.mandate.store)).toMatchObject({ outcome: 'accepted' });
    await goBack(backup);

    const { id, status } = await send('refund', INPUT);

    expect(status).toBe('waiting');
    expect(await world.client.unknowns()).toContainEqual(expect.objectContaining({ draftId: id }));
  });

  it('an allowed call that the agent itself repeats needs no operator', async () => {
    await failOnce('seat', false);
    const backup = backUp(getFile());
    await withdraw();
    await goBack(backup);

    const repeat = await send('seat', INPUT);

    expect(repeat.status).toBe('run');
    await repeat.report('happened');
  });
});
