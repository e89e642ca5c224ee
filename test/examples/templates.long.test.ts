import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aMandate, grantIn } from '../support/mandates.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { startTemplate, TEMPLATES } from '../support/templates.ts';
import { selectRepetitions } from '../support/repetitions.ts';

let receiver: Receiver;
let mandate: Mandate;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

describe.each(selectRepetitions(TEMPLATES))('the template %s', (name) => {
  it('works as described after people approved', async () => {
    const run = await startTemplate(name, { mandate, receiver });

    expect(await run.finish()).toMatchObject({ status: 'completed' });
  });
});

it('maintenance with a standing approval does not ask again', async () => {
  const scope = {
    kinds: ['deploy_publish_prevalidated_artifact' as const],
    targets: [{ registry: 'directory:backups' }],
    agents: ['keeper'],
  };
  const { id } = await grantIn(mandate.store, aMandate({ maxUses: 2 }, scope));

  const run = await startTemplate('maintenance', { mandate, receiver });
  const { approvals, effects } = await run.finish();

  expect(approvals).toEqual([]);
  expect(effects.map((effect) => effect.mandate)).toEqual([id, id]);
});
