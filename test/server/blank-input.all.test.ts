import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../src/client.ts';
import { parseOrder } from '../../src/contract/run/order.ts';
import { aDispatch, becomes, startDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aMandate } from '../support/mandates.ts';
import { PageWorld } from '../support/page-world.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { startReceiver, type Receiver } from '../support/receiver.ts';

const BLANK = ' \u00A0 ';

let mandate: Mandate;
let client: Client;
let receiver: Receiver;
let submit: (path: string, fields: Record<string, string>) => Promise<Response>;
beforeAll(async () => {
  receiver = await startReceiver();
  mandate = await startMandate({ env: receiver.env });
  client = createMandate(mandate.client);
  const world = new PageWorld(mandate.store, { mandate: client });
  await world.people('olga');
  const cookie = await world.signIn('olga');
  const [, form = ''] = /name="form" value="([^"]*)"/.exec(await (await world.get('/me', cookie)).text()) ?? [];
  submit = (path, fields) => world.send(path, { form, ...fields }, cookie);
});
afterAll(async () => {
  await mandate.stop();
  await receiver.close();
});

describe('a blank text', () => {
  it("doesn't record an unknown outcome, in the web UI or from a program", async () => {
    const handle = await startDispatch(mandate.client, aDispatch(`${receiver.url}/cut`, { approval: 'none' }));
    await becomes(handle, 'needs_reconciliation');
    const id = handle.workflowId.slice('action/'.length);

    const page = await submit(`/unknown/${id}`, { outcome: 'happened', reason: BLANK });
    const answer = await client.reconcile(id, { by: 'olga', outcome: 'happened', reason: BLANK });

    expect(page.status).toBe(400);
    expect(await page.text()).toMatch(/<input name="reason"[^>]*aria-invalid.*?role="alert">Say how you know/s);
    expect(answer).toMatchObject({ outcome: 'Invalid', message: expect.stringMatching(/reason.*blank/) });
    expect((await client.draft(id)).status).toBe('needs_reconciliation');
  });

  it.each([
    ['/agents/support', { order: 'revoke' }],
    ['/sessions/claude/1234', { order: 'revoke client' }],
  ])("doesn't revoke an agent at %s", async (path, fields) => {
    await submit(path, { ...fields, reason: BLANK });

    // Only an order that changes something is redirected.
    expect((await submit(path, { ...fields, reason: 'It loops' })).status).toBe(303);
  });

  it("doesn't end a run, although a reason with a line break does", async () => {
    const { runId } = await client.start(aRunRequest([aGate()]));
    await client.show(runId);

    expect((await submit(`/runs/${runId}`, { order: 'cancel', reason: BLANK })).status).toBe(400);
    expect((await submit(`/runs/${runId}`, { order: 'cancel', reason: 'Wrong\r\nbranch' })).status).toBe(303);
    expect((await client.result(runId)).status).toBe('cancelled');
  });

  it.each(['objective', 'adjustments'])("doesn't redirect an agent as its %s", (name) => {
    expect(parseOrder({ order: 'redirect', by: 'olga', [name]: BLANK })).toMatchObject({ ok: false });
  });

  it("doesn't explain a promotion or a standing approval", async () => {
    const asked = { requester: 'gus', approval: { approvers: [{ id: 'olga' }] } };
    const expiresAt = new Date(Date.now() + 3_600_000).toISOString();
    const standing = aMandate({ id: randomUUID(), expiresAt, reason: BLANK });

    await expect(client.promote({ agent: 'support', tier: 'T3', reason: BLANK, ...asked })).rejects.toThrow('blank');
    const grant = await client.grant({ mandate: standing, ...asked });
    expect(await grant.result()).toMatchObject({ status: 'refused', error: expect.stringContaining('blank') });
  });
});
