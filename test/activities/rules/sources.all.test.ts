import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { applyRules } from '../../../src/activities/order/apply-rules.ts';
import { ACTIONS_OWNER } from '../../../src/contract/rules.ts';
import { createActionRules, followActionRules, isJudged } from '../../../src/rules/action-rules.ts';
import { recordRules } from '../../../src/worker/record-rules.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { openPayables, PAYABLES_RULES } from '../../support/payables.ts';
import { withVersion } from '../../support/with-version.ts';

const KINDS = ['pay_invoice'];
const denyBecause = (reason: string): string => withVersion(`deny: [{ tool: pay_invoice, because: ${reason} }]`);

async function openSources() {
  const payables = await openPayables();
  const { desk, pay } = payables;
  return {
    ...payables,
    readRefusal: async () => (await pay({ amount: 9 })).error,
    /** Writes rules that deny with the file's name as their reason. */
    write: (name: string): string => {
      writeFileSync(join(desk.folder, name), denyBecause(name));
      return join(desk.folder, name);
    },
    startWorker: async (file: string, setting?: string, kinds = KINDS) => {
      const actionRules = createActionRules(desk.store, { kinds, file }, setting);
      await actionRules.announce();
      desk.configure({ actionRules });
      return actionRules;
    },
    apply: (fields: { text?: string; agent?: string; order?: 'undo' }) =>
      applyRules({ order: 'apply', by: 'olga', ...fields } as Parameters<typeof applyRules>[0], desk.store),
  };
}

describe('without rules.kinds, a kind that the rules have named', () => {
  const CONFIGURED = { ruled: [], unlisted: KINDS, implied: KINDS };
  const FOR_TOOLS = withVersion('ask: [{ tool: refund }]');

  async function openDefault() {
    const sources = await openSources();
    const { store } = sources.desk;
    async function start(file: string, setting?: string) {
      const worker = createActionRules(store, { kinds: [], file }, setting, CONFIGURED);
      await worker.announce();
      sources.desk.configure({ actionRules: worker });
    }
    const readError = async () => (await sources.pay({ amount: 9 }, { approval: 'none' })).error;
    return { ...sources, start, readError, executor: followActionRules(store, [], CONFIGURED) };
  }

  it('stays judged for an action that relies on the rules, after its last rule is deleted', async () => {
    const { write, start, executor } = await openDefault();
    const file = write('first');
    await start(file);
    writeFileSync(file, FOR_TOOLS);
    await start(file);

    expect(await isJudged(executor, 'pay_invoice', true)).toBe(true);
    expect(await isJudged(executor, 'pay_invoice', false)).toBe(false);
  });

  it('stays refused by a worker that starts in a folder without the file', async () => {
    const { desk, write, start, readError, executor } = await openDefault();
    const file = write('first');
    await start(file);
    rmSync(file);
    await start(join(desk.folder, 'elsewhere.yaml'));

    expect(await readError()).toContain('missing');
    expect(await isJudged(executor, 'pay_invoice', false)).toBe(true);
  });

  it.each(['applied', 'setting'])('stays under the rules if %s rules for tools replace the file', async (how) => {
    const { desk, write, start, apply, readError } = await openDefault();
    const setting = join(desk.folder, 'tools.yaml');
    writeFileSync(setting, FOR_TOOLS);
    await start(write('project'), how === 'setting' ? setting : undefined);
    if (how === 'applied') await apply({ text: FOR_TOOLS });

    expect(await readError()).toContain('the rules name no approvers');
  });
});

describe('which rules govern actions', () => {
  it('prefers applied rules to MANDATE_RULES, and that to rules.file', async () => {
    const { write, startWorker, apply, readRefusal } = await openSources();
    await startWorker(write('configured'), write('setting'));
    await apply({ text: denyBecause('applied') });
    expect(await readRefusal()).toContain('applied');

    await apply({ order: 'undo' });
    expect(await readRefusal()).toContain('setting');

    await startWorker(write('configured'));
    expect(await readRefusal()).toContain('configured');
  });

  it('follows rules.file to another path', async () => {
    const { write, startWorker, readRefusal } = await openSources();
    await readRefusal();
    await startWorker(write('moved'));

    expect(await readRefusal()).toContain('moved');
  });

  it.each(['mandate.rules.yaml', 'misspelt.yaml'])('keeps no earlier rules while %s is missing', async (name) => {
    const { desk, startWorker, readRefusal } = await openSources();
    expect(await readRefusal()).toBeUndefined();
    rmSync(join(desk.folder, name), { force: true });
    await startWorker(join(desk.folder, name));

    expect(await readRefusal()).toContain('missing');
    expect((await followActionRules(desk.store, KINDS).load()).faults).toContain(name);
  });

  it("gives an executor without the file the workers' latest version", async () => {
    const { desk, write, startWorker } = await openSources();
    const file = write('first');
    const worker = await startWorker(file);
    writeFileSync(file, denyBecause('edited'));
    await worker.announce();
    rmSync(file);

    expect(await followActionRules(desk.store, KINDS).load()).toMatchObject({ text: denyBecause('edited') });
  });

  it('records when a file starts and stops to apply, without naming an agent', async () => {
    const { desk, write, startWorker } = await openSources();
    await startWorker(write('first'));
    await startWorker(write('first'), undefined, []);

    expect(await desk.store.ledger.listEntries({ run: 'rules' })).toMatchObject([
      { type: 'rules.stored', agent: null, body: { source: 'actions' } },
      { type: 'rules.removed', agent: null },
    ]);
  });

  it('records each change of rules.kinds', async () => {
    const { ledger } = (await openSources()).desk.store;
    for (const kinds of [[], KINDS, KINDS, []]) await recordRules(ledger, { ruled: { kinds, file: '' } });

    const entries = await ledger.listEntries({ type: 'rules.changed' });
    expect(entries.map(({ body }) => body['ruledKinds'])).toEqual([KINDS, undefined]);
  });

  it("applies a kind's schemas to the tests of a file that an operator applies", async () => {
    const { desk, apply } = await openSources();
    const configuredKinds = { ruled: KINDS, unlisted: [] };
    await desk.store.accessSettings.save({ trustNamespace: true, operators: undefined, configuredKinds });
    const call = 'input: { vendor: SHADY, invoice: A, amount: 9 }, context: { vendor: { isBlocked: false } }';

    const answer = await apply({ text: `${PAYABLES_RULES}tests: [{ tool: pay_invoice, ${call}, expect: allow }]` });

    expect(answer).toMatchObject({ outcome: 'Invalid', message: expect.stringContaining('but got deny') });
  });
});

describe("an agent's ID", () => {
  it('selects no rules', async () => {
    const { desk, apply, pay } = await openSources();
    await issueAgentKey(desk.store, 'clerk');
    await apply({ agent: 'clerk', text: withVersion('allow: [{ tool: pay_invoice }]') });

    expect(await pay({ amount: 900 }, { agent: 'clerk' })).toMatchObject({ status: 'pending' });
  });

  it('selects no budget, and is not blamed in its alert', async () => {
    const { desk, pay, bank } = await openSources();
    for (const agent of ['one', 'two', 'three']) await pay({ amount: 450 }, { agent });

    expect(bank.paid).toEqual([450, 450]);
    expect(await desk.store.ledger.listEntries({ type: 'limit.near' })).toMatchObject([
      { body: { message: expect.stringMatching(/^A rule for actions in runs has used/) } },
    ]);
  });

  it("can't stand for all actions", async () => {
    const { desk, apply } = await openSources();
    await issueAgentKey(desk.store, ACTIONS_OWNER);

    expect(await apply({ agent: ACTIONS_OWNER, text: PAYABLES_RULES })).toMatchObject({ outcome: 'Invalid' });
  });
});
