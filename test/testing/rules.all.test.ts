import { randomUUID } from 'node:crypto';
import { appendFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from 'vitest';
import { readKinds } from '../../src/rules/view.ts';
import { openStore } from '../../src/store/open.ts';
import type { TestMandate, TestMandateOptions, TestRun } from '../../src/testing.ts';
import { startWithWorkflows } from '../../src/testing/start.ts';
import { createPayablesBank, PAYABLES_RULES } from '../support/payables.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';
import { until } from '../support/until.ts';

const { kind } = createPayablesBank();

function start(options: TestMandateOptions): Promise<TestMandate> {
  const common = { timeoutSeconds: 120, kinds: { pay_invoice: kind, refund: kind } };
  return startWithWorkflows({ ...common, ...options }, { codePath: inject('workflowBundle') });
}

function pay(mandate: TestMandate, amount: number, name = 'pay_invoice'): Promise<TestRun> {
  const action = { kind: name, target: { vendor: 'acme' }, payload: { invoice: randomUUID(), amount } };
  const stage = anAgentStage([aProposal({ action }), DONE], { actions: [{ kind: name, approval: 'rules' }] });
  return mandate.start({ pipeline: aRunRequest([stage]).pipeline });
}

describe('the rules of a test Mandate', () => {
  let folder: string;
  let byOption: TestMandate;
  let byConfig: TestMandate;

  beforeAll(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'mandate-own-tests-'));
    const config = path.join(folder, 'mandate.yaml');
    await writeFile(config, 'kinds: [{ name: pay_invoice, module: ./pay.js }]\nrules: { kinds: [pay_invoice] }');
    const rules = 'version: 2\nask: [{ tool: pay_invoice, approvers: [fay], deadline: 2h }]';
    await writeFile(path.join(folder, 'mandate.rules.yaml'), rules);
    byOption = await start({ rules: { kinds: ['pay_invoice'], text: PAYABLES_RULES } });
    byConfig = await start({ config, people: ['fay'], requireProofs: true });
  });

  afterAll(async () => {
    await Promise.all([byOption?.close(), byConfig?.close()]);
    await rm(folder, { recursive: true });
  });

  it('allows what its own rules allow, whatever those of another instance say', async () => {
    const run = await pay(byOption, 90);

    expect(await run.result()).toMatchObject({ status: 'completed', approvals: [] });
    expect(await run.effects()).toMatchObject([{ status: 'completed' }]);
  });

  it.each([
    ['plan', { plan: { agent: true as const } }, {}],
    ['scope', { scope: [{ vendor: 'globex' }] }, {}],
    ['tier', {}, { tier: 'T0' as const }],
  ])("doesn't allow what the %s excludes", async (id, limits, agent) => {
    const action = { kind: 'pay_invoice', target: { vendor: 'acme' }, payload: { invoice: id, amount: 1 } };
    const script = {
      PLAN: [{ type: 'plan', plan: { actions: [] } }, DONE],
      EXECUTE: [aProposal({ action }), 'answer', DONE],
    };
    const stage = anAgentStage(script, { actions: [{ kind: action.kind, approval: 'rules' }], ...limits });
    const { pipeline } = aRunRequest([{ ...stage, agent: { ...stage.agent, id, ...agent } }]);

    expect(await (await byOption.start({ pipeline })).result()).toMatchObject({ effects: [], violations: [{}] });
  });

  it.each([
    ['without proofs', () => byOption, 'lea'],
    ['with proofs', () => byConfig, 'fay'],
  ])("lets the rules' approvers decide %s", async (_how, getMandate, approver) => {
    const run = await pay(getMandate(), 900);
    const request = await run.waitForRequest();
    await request.approve(approver);
    await run.result();

    expect(request.approvers).toEqual([approver]);
    expect(await run.effects()).toMatchObject([{ status: 'completed' }]);
  });

  it("skips to a rule's deadline", async () => {
    const request = await (await pay(byConfig, 90)).waitForRequest();

    expect(await request.skipTime('1h')).toMatchObject({ status: 'pending' });
    expect(await request.skipTime('1h')).toMatchObject({ status: 'expired' });
  });

  it('refuses to start a run with "approval: rules" for an unlisted kind', async () => {
    await expect(pay(byOption, 90, 'refund')).rejects.toThrow('needs refund in rules.kinds');
  });

  it('stores its kinds, and a changed file without waiting for an action', async () => {
    const store = await openStore({ file: path.join(byConfig.dataFolder, 'mandate.db') });
    onTestFinished(() => store.close());
    await appendFile(path.join(folder, 'mandate.rules.yaml'), '\n# edited');

    await until('the second version', async () => (await store.rules.listSources())[0]?.revision === 2);
    expect(await readKinds(store)).toEqual({
      ruled: ['pay_invoice'],
      unlisted: ['refund'],
      fields: { pay_invoice: expect.anything() },
    });
  });

  it.each([
    [{ kinds: [], text: PAYABLES_RULES }, 'govern no kind'],
    [{ file: 'missing.yaml' }, 'missing.yaml'],
    [{ kinds: ['webhook'], text: PAYABLES_RULES }, 'webhook is not one of your own kinds'],
    [{ kinds: ['refund'], text: PAYABLES_RULES, file: 'rules.yaml' }, 'choose one of'],
    [{ kinds: ['refund'], text: 'alow: []' }, 'alow'],
    [{ kinds: ['refund'], file: 'missing.yaml' }, 'missing.yaml'],
  ])('refuses unusable rules (%#)', async (rules, cause) => {
    await expect(start({ rules })).rejects.toThrow(cause);
  });
});
