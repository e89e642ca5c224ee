import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { startMailWorld, type MailWorld } from '../support/mail-world.ts';
import { Offboarding, REPLAN } from '../workflows/plan/offboarding.ts';
import { tool } from '../workflows/workflow-agent/model.ts';
import { ANA } from '../workflows/workflow-agent/world.ts';

const ADDRESS = 'ana@example.org';
const WHICH = 'Which Jonas, Berg or Lind?';

describe.skipIf(inject('dovecotTrouble') !== '')('a question by mail', () => {
  const world = new Offboarding();
  let mail: MailWorld;
  beforeAll(async () => {
    mail = await startMailWorld();
    await world.open({ env: mail.env, roles: ['worker', 'executor', 'mail'] });
    await world.startWorker();
    const changer = { by: 'gus', time: new Date().toISOString() };
    await world.mandate.store.principals.add({ id: 'ana', kind: 'person', groups: [], email: ADDRESS }, changer);
  });
  afterAll(async () => {
    await world.close();
    await mail.close();
  });

  it('stays open after a reply without an answer, and gives the agent the answer of the next reply', async () => {
    const run = await world.start({
      stage: { plan: { ...REPLAN.stage.plan, approval: { ...ANA, channels: ['mail'] } } },
    });
    (await run.next()).reply({ unawaited: [tool('ask', WHICH)], end: 'return' });
    const letter = await mail.letterTo(ADDRESS, ({ parsed }) => parsed.text?.includes(WHICH) === true);

    await mail.answer(letter, { as: ADDRESS, text: 'APPROVE' });
    const refusal = await mail.letterTo(
      ADDRESS,
      ({ parsed }) => parsed.headers.get('auto-submitted') === 'auto-replied',
    );
    expect(refusal.parsed.text).toContain('this question needs an answer');
    expect(await world.client.inbox({ run: run.id })).toMatchObject([{ status: 'pending' }]);

    await mail.answer(letter, { as: ADDRESS, text: 'APPROVE: Jonas Berg' });
    const turn = await run.nextInTurn(2);
    turn.finish();

    expect(turn.turn.prompt).toContain(`"${WHICH}" ana answered: "Jonas Berg"`);
    expect((await run.result()).status).toBe('completed');
  });
});
