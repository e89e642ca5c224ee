import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { getRequestOutcome } from '../../../src/server/record/outcome.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { holdOpenWork } from '../../../src/store/operations/hold-open-work.ts';
import { openCli, type Cli } from '../../cli/support/mandate-cli.ts';
import { createChatApi } from '../../server/calls/chat-api.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { openGap } from '../../support/gap.ts';

let world: CallWorld;
let cli: Cli;
let session = randomUUID();
const { send, deliver } = createChatApi(() => ({ world, session }));

/** Leaves the database as a restore does, and starts everything again. */
async function restore(): Promise<void> {
  const { store, folder, config } = world.mandate;
  const url = config.databaseUrl;
  const database = await openDatabase(url === undefined ? { file: join(folder, 'mandate.db') } : { url });
  await holdOpenWork(database, new Date().toISOString(), 'olga');
  await database.close();
  for (const orderId of ['1', '2', '3'])
    await store.globalStops.resumeNextStep({ orderId, by: 'ana', reason: 'restored', time: new Date().toISOString() });
}

describeOnSharedDatabases('what Mandate says about a call', (useDatabase) => {
  beforeAll(async () => {
    world = await CallWorld.start({ rules: 'allow: [{ tool: seat }]', env: await useDatabase() });
    cli = await openCli({ TEMPORAL_ADDRESS: world.mandate.address, TEMPORAL_NAMESPACE: world.mandate.namespace });
  });
  beforeEach(() => {
    session = randomUUID();
  });
  afterAll(async () => {
    await world.stop();
    await cli.remove();
  });

  it('does not call a replaced request a failure', async () => {
    await send('cancel_flight', {}, { later: true, context: { flight: 'A' } });
    await send('cancel_flight', {}, { later: true, context: { flight: 'B' } });

    const { message } = await deliver();
    expect(message).toMatch(/^Replaced: /);
    expect(message).not.toContain('could not be done');
  });

  it('does not call a running call terminated', async () => {
    const { id, report } = await send('seat', {});
    const answer = await world.client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' });
    await report('happened');

    const message = expect.not.stringContaining('terminated');
    expect(answer).toEqual({ outcome: 'NotUnknown', status: 'executing', message });
  });

  describe.each([
    ['a restore', restore],
    ['a gap', () => openGap(world.mandate.store)],
  ])('that is approved after %s', (_, setBack) => {
    let id: string;
    let printed: string;
    beforeAll(async () => {
      ({ id } = await send('refund', {}));
      await setBack();
      printed = (await cli.run(['approve', id, '--as', 'ana', '--unseen'])).stdout;
    });

    it('tells its approver of the hold', () => {
      expect(printed).toContain(`mandate reconcile ${id} did-not-happen`);
    });

    it('gives the hold as the reason in the web UI', async () => {
      const { state } = (await world.mandate.store.requests.get(id))!;

      expect(getRequestOutcome(state).reason).toContain('on hold');
    });

    it('lists it in the inbox until an operator reconciles it', async () => {
      expect((await cli.run(['inbox'])).stdout).toMatch(/on hold.*\n.*refund/i);
      await world.client.reconcile(id, { by: 'ana', outcome: 'did_not_happen' });

      expect((await cli.run(['inbox'])).stdout).not.toContain('on hold');
    });
  });
});
