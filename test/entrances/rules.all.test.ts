import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { govern } from '../../packages/tools/index.ts';
import { replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { issueAgentKey } from '../support/agent-key.ts';
import { CallWorld } from '../support/call-world.ts';
import { createPayablesBank, PAYABLES_RULES } from '../support/payables.ts';
import { anAgentStage, aRunRequest } from '../support/pipelines.ts';
import { Puppet } from '../support/puppet.ts';
import { until } from '../support/until.ts';

type Payment = { vendor: string; invoice: string; amount: number };
type Pay = (payment: Payment) => Promise<unknown>;

const folder = mkdtempSync(join(tmpdir(), 'mandate-same-rules-'));
const bank = createPayablesBank();
let world: CallWorld;

beforeAll(async () => {
  Object.assign(globalThis, { payInvoice: bank.kind });
  writeFileSync(join(folder, 'kind.mjs'), 'export const kind = globalThis.payInvoice;');
  writeFileSync(join(folder, 'mandate.rules.yaml'), PAYABLES_RULES);
  const config = { kinds: [{ name: 'pay_invoice', module: './kind.mjs' }], rules: { kinds: ['pay_invoice'] } };
  writeFileSync(join(folder, 'mandate.json'), JSON.stringify(config));
  world = await CallWorld.start({ env: { MANDATE_CONFIG: join(folder, 'mandate.json') }, roles: ['worker', 'agents'] });
  // With an executor of its own, the worker has to ask for the facts through Temporal.
  await world.mandate.work(['executor']);
  world.writeRules(PAYABLES_RULES);
});
afterAll(async () => {
  await world.stop();
  replaceConfiguredKinds([]);
  rmSync(folder, { recursive: true });
});

async function openGovern(): Promise<Pay> {
  const tool = { inputSchema: {}, execute: async ({ amount }: Payment, _options: object) => bank.paid.push(amount) };
  const { pay_invoice } = govern(
    { pay_invoice: tool },
    {
      url: world.url,
      agentKey: await issueAgentKey(world.mandate.store, 'chat'),
      session: 'may',
      waitSeconds: 0,
      context: () => ({ vendor: bank.vendor }),
    },
  );
  return (payment) => pay_invoice.execute(payment, { toolCallId: randomUUID(), messages: [] }).catch(String);
}

async function openRun(): Promise<Pay> {
  const puppet = new Puppet();
  onTestFinished(() => puppet.close());
  const agent = { id: 'clerk', objective: 'Pay the invoices.', command: await puppet.listen() };
  await world.client.start(
    aRunRequest([anAgentStage([], { agent, actions: [{ kind: 'pay_invoice', approval: 'rules' }] })]),
  );
  await puppet.started();
  expect(await until('the packet', () => puppet.packets[0])).toMatchObject({ actions: [{ needsApproval: true }] });
  return ({ vendor, ...payload }) => {
    puppet.propose(payload.invoice, { kind: 'pay_invoice', target: { vendor }, payload });
    return until('an answer', async () => puppet.decisions.get(payload.invoice) ?? findRequest(payload.invoice));
  };
}

async function findRequest(invoice: string) {
  const open = await world.mandate.store.requests.listStates({ openStatus: 'pending', limit: 100 });
  return open.find(({ draft }) => draft?.request.action.payload['invoice'] === invoice);
}

async function observe(pay: Pay, vendor: string, amount: number) {
  const [invoice, before] = [randomUUID().replaceAll(/[\d-]/g, 'x'), bank.paid.length];
  const answer = JSON.stringify(await pay({ vendor, invoice, amount }));
  if (bank.paid.length > before) return { verdict: 'allow' };
  const [denial] = /^.*?(Denied by rule .*?blocked\.)/.exec(answer)?.slice(1) ?? [];
  if (denial !== undefined) return { verdict: 'deny', denial };

  const { requestId } = await until('the request', () => findRequest(invoice));
  const { title, approvers, needs, editable, onTimeout, deadline, createdAt, context } =
    await world.client.request(requestId);
  const { rule, line, because, rulesVersion } = context;
  const hours = Math.round((Date.parse(deadline) - Date.parse(createdAt)) / 3_600_000);
  const facts = await world.mandate.store.callLog.getFacts(requestId);
  // An edit that needs Fay, or isn't permitted at all.
  const edit = await world.client.decide(requestId, { by: 'lea', verdict: 'approve', edits: { amount: 50_000 } });
  return {
    verdict: 'ask',
    // Without a rule's title, a kind describes itself.
    title: context['isTitled'] && title,
    terms: { approvers, needs, editable, onTimeout, hours },
    cited: { rule, line, because, rulesVersion },
    facts: [facts?.context, facts?.read],
    edit,
  };
}

it('gives a tool and a run the same verdicts and requests for the same rules', async () => {
  const [viaGovern, viaRun] = [await openGovern(), await openRun()];
  const payments = [
    ['acme', 500, 'allow'],
    ['shady', 5, 'deny'],
    ['acme', 1_200, 'ask'],
    ['acme', 20_000, 'ask'],
    ['acme', 400, 'allow'],
    // The budget is 1,000.
    ['acme', 200, 'ask'],
  ] as const;

  for (const [vendor, amount, verdict] of payments) {
    const ofTool = await observe(viaGovern, vendor, amount);
    expect(ofTool.verdict).toBe(verdict);
    expect(await observe(viaRun, vendor, amount)).toEqual(ofTool);
  }
  expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
});

it("doesn't judge a plain approval, which executes nothing", async () => {
  const action = { kind: 'pay_invoice', target: { vendor: 'shady' }, payload: { invoice: 'R-1', amount: 5 } };
  const { requestId } = await world.client.ask({ title: 'Pay', action, requester: 'gus', approvers: [{ id: 'ana' }] });

  expect(await world.client.decide(requestId, { by: 'ana', verdict: 'approve' })).toMatchObject({ status: 'approved' });
});
