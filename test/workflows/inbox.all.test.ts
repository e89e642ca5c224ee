import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as MandateClient } from '../../src/client.ts';
import { aRequest, eventsOf } from '../support/ask.ts';
import { castVote } from '../support/cast-vote.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { until } from '../support/until.ts';

// The tests of the store cover the content and the order of inboxes.

let mandate: Mandate;
let client: MandateClient;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'] });
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

it('a program with nothing but a Temporal client reads the inbox, and all of it however many pages that are', async () => {
  // Long enough that a page contains only some of them.
  const approvers = Array.from({ length: 190 }, (_, index) => ({ id: `${'somebody-'.repeat(20)}${index}` }));
  const titles = Array.from({ length: 10 }, (_, n) => `No. ${n}`);
  const asked = await Promise.all(titles.map((title) => client.ask(aRequest({ approvers, run: 'run-7', title }))));
  const rows = await until('all of them', async () => {
    const found = await client.inbox({ run: 'run-7' });
    return found.length === titles.length && found;
  });
  const shown = await client.request(asked[0]?.requestId ?? '');
  const { action: _a, context: _c, digests: _d, level: _l, ...row } = shown;

  expect(new Set(rows.map(({ title }) => title)).size).toBe(10);
  expect(rows).toContainEqual(row);
  expect(row.workflowId).toBe(`approval/${row.requestId}`);
  expect(await client.inbox({ run: 'run-7', limit: 3 })).toEqual(rows.slice(0, 3));
  expect(await client.inbox({ who: approvers[189]?.id ?? '', limit: 1 })).toHaveLength(1);
});

it('shows decisions at once, with one event for each change', async () => {
  const { requestId, workflowId } = await client.ask(aRequest({ run: 'run-8', rule: { quorum: 2 } }));
  await until('the request', async () => (await client.inbox({ run: 'run-8' })).length === 1);

  await castVote(client, requestId, { by: 'ana', verdict: 'approve', reason: 'read it' });

  expect(await client.inbox({ run: 'run-8', who: 'ana' })).toEqual([]);
  expect(await client.inbox({ run: 'run-8', who: 'ben' })).toMatchObject([
    { needs: { approvals: 1 }, votes: [{ by: 'ana', verdict: 'approve', reason: 'read it' }] },
  ]);
  const events = await eventsOf(mandate.client.workflow.getHandle(workflowId));
  // The only one is Temporal's own, for the version of the workflow's code.
  expect(events.filter((event) => event === 'upsertWorkflowSearchAttributesEventAttributes')).toHaveLength(1);
  // Its memo shows two missing approvals first, then one.
  expect(events.filter((event) => event === 'workflowPropertiesModifiedEventAttributes')).toHaveLength(2);
});

it.each([
  [{ priority: 'P9' as 'P0' }, /priority: must be one of P0, P1, P2, P3, given "P9"/],
  [{ limit: 0 }, /limit: must be a whole number of at least 1, given 0/],
  [{ limit: Number.NaN }, /limit/],
])('refuses the filter %j', async (filters, message) => {
  await expect(client.inbox(filters)).rejects.toMatchObject({
    type: 'InvalidInput',
    message: expect.stringMatching(message),
  });
});
