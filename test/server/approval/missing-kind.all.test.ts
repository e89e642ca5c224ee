import { afterEach, expect, it } from 'vitest';
import { z } from 'zod';
import { defineKind } from '../../../src/kinds/define-kind.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { replaceConfiguredKindNames } from '../../../src/config/kind-names.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { PageWorld } from '../../support/page-world.ts';

const UNDO = { possible: 'no', how: 'The customer gets it at once.' } as const;
const invoice = defineKind({
  target: z.object({ customer: z.string() }),
  payload: z.object({ amount: z.string() }),
  undo: `${UNDO.possible}: ${UNDO.how}`,
  summarize: ({ customer }, { amount }) => `Send an invoice of ${amount} to ${customer}`,
  execute: () => Promise.resolve({ happened: {} }),
});

afterEach(() => replaceConfiguredKinds([]));

describeOnEachDatabase('a page without the module of a configured kind', (fresh) => {
  it('shows the summary and the undo text of the worker, and asks twice', async () => {
    const world = new PageWorld(await openFresh(fresh));
    await world.people('ana');
    // The worker has the module.
    replaceConfiguredKinds([{ name: 'invoice', undo: UNDO, definition: invoice }]);
    const id = await world.propose({
      action: { kind: 'invoice', target: { customer: 'Zoe' }, payload: { amount: '12 EUR' } },
      title: 'Nothing important',
    });
    replaceConfiguredKinds([]);
    replaceConfiguredKindNames({ kinds: [{ name: 'invoice' }] });

    const ana = await world.signIn('ana');
    const [inbox, request] = await Promise.all(
      ['/inbox', `/requests/${id}`].map(async (path) => (await world.get(path, ana)).text()),
    );

    expect(inbox).toContain('Send an invoice of 12 EUR to Zoe</span></a>');
    expect(inbox).toContain('Cannot be undone');
    expect(request).toContain('Send an invoice of 12 EUR to Zoe</span></h1>');
    expect(request).toContain(UNDO.how);
    expect(request).toMatch(/formaction="[^"]*\/confirm"/);
  });
});
