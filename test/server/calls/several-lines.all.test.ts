import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createServerToolEntrance } from '../../../src/integrations/calls/entrances/mcp.ts';
import { ToolCall, type CallAnswer } from '../../../src/contract/call/call.ts';
import { createAllowForSessionEdit } from '../../../src/policy/approval/agent-call-request.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { CallWorld } from '../../support/call-world.ts';
import { PageWorld } from '../../support/page-world.ts';
import { until } from '../../support/until.ts';

const RULES = `version: 2
ask:
  - { tool: refund, approvers: [lea] }
  - { tool: refund, when: input.amount > 5000, approvers: [fay, fin], quorum: 2 }
  - { tool: bank/pay, when: input.amount > 0, approvers: [lea] }
  - { tool: bank/pay, when: input.to == "abroad", approvers: [fay] }
allow:
  - { tool: note, irreversible: false, budget: { max: 2, per: 24h } }
approvers: [lea]
`;

let world: CallWorld;
let page: PageWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
  page = new PageWorld(world.mandate.store);
  await page.people('lea', 'fay', 'fin');
});
afterAll(() => world.stop());

async function approve(id: string, by: string, edits = {}): Promise<void> {
  expect(await world.client.decide(id, { by, verdict: 'approve', ...edits })).toMatchObject({ outcome: 'accepted' });
}

it('needs the approvers of each line, names who is missing, and records the lines', async () => {
  const call = { session: randomUUID(), tool: 'refund', input: { amount: 9_000 } };
  const { id = '' } = await world.call(call);
  const lea = await page.signIn('lea');
  const listMissing = async (): Promise<string[]> => {
    const html = await (await page.get(`/requests/${id}`, lea)).text();
    const items = html.split('<li').filter((item) => item.includes('Missing:'));
    return items.map((item) => (item.split('</li>')[0] ?? '').replace(/.*>/s, '').trim());
  };

  await approve(id, 'fay');
  expect(await listMissing()).toEqual(['fin', 'lea']);
  await approve(id, 'fin');
  expect(await listMissing()).toEqual(['lea']);
  expect(await world.call(call)).toMatchObject({ status: 'waiting', id });
  await approve(id, 'lea');
  await until('the claim', async () => (await world.call(call)).status === 'run');

  const entries = await world.mandate.store.ledger.listEntries({ run: `session/support/${call.session}` });
  expect(entries.filter(({ type }) => type.startsWith('call.'))).toMatchObject([
    { type: 'call.asked', body: { line: 4, lines: [3, 4] } },
    { type: 'call.approved', body: { line: 4, lines: [3, 4] } },
  ]);
});

it("does not let an approval for the session get around another line's approvers", async () => {
  const [session, { folder }] = [randomUUID(), world.mandate];
  const pay = (amount: number, to: string): Promise<CallAnswer> => {
    const input = { amount, to };
    const rules = { folder, loadRules: async () => loadRulesText('mandate.rules.yaml', RULES) };
    const entrance = createServerToolEntrance(rules, { server: 'bank', name: 'pay', isReading: false, folder }, input);
    const given = ToolCall.parse({ session, tool: 'bank/pay', input, attempt: randomUUID() });
    return world.calls.govern('support', given, {}, entrance);
  };
  const { id = '' } = await pay(1, 'home');
  const granted = await world.client.request(id);
  await approve(id, 'lea', { edits: createAllowForSessionEdit(granted) });

  expect(await pay(2, 'home')).toMatchObject({ status: 'run' });
  const abroad = await pay(3, 'abroad');
  expect(abroad.status).toBe('waiting');
  // The same line is cited, so only the further approvers set the calls apart.
  expect((await world.client.request(abroad.id ?? '')).context['rule']).toBe(granted.context['rule']);
});

it('keeps the cost of a reversible call that fails', async () => {
  const note = { session: randomUUID(), tool: 'note', input: {} };
  for (let times = 0; times < 2; times += 1) {
    const attempt = randomUUID();
    const { status, id = '' } = await world.call({ ...note, attempt });
    expect(status).toBe('run');
    await world.report(id, { attempt, outcome: 'failed', error: 'timeout' });
  }

  expect(await world.call(note)).toMatchObject({ status: 'waiting' });
});
