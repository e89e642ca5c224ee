import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { toPauseTarget } from '../../../../src/policy/pause.ts';
import { listShownRules } from '../../../../src/server/rules/rule-sets.ts';
import { tryRules } from '../../../../src/server/rules/try-rules.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { ERASURE } from '../../../support/named-pipelines.ts';
import { PageWorld } from '../../../support/page-world.ts';
import { until } from '../../../support/until.ts';
import { tool } from '../../../workflows/workflow-agent/model.ts';
import { ANA, World } from '../../../workflows/workflow-agent/world.ts';
import { BANK_COMMAND, listBankCalls, pinBank } from './bank.ts';
import { withVersion } from '../../../support/with-version.ts';

const RULES = `version: 2
extends: built-in
allow: [{ tool: bank/note }]
ask: [{ tool: bank/hold, when: "has(input.to)" }]
`;
const withFact = (fetched: string) => `${RULES}facts: { account: { fetch: ${fetched}, with: { to: input.to } } }
deny: [{ tool: bank/note, when: context.account.isFrozen }]
`;
const DROP = { sql: 'DROP TABLE invoices' };
// The verdicts of a run. `hold` is a read.
const CALLS = [
  ['bank/note', { to: 'ana' }, 'allow'],
  ['bank/note', DROP, 'deny'],
  ['bank/note', { path: '../mandate.mcp.json' }, 'deny'],
  ['bank/note', { path: '../erasure.yaml' }, 'deny'],
  ['bank/pay', { to: 'ana' }, 'ask'],
  ['bank/hold', {}, 'allow'],
  ['bank/hold', { to: 'ana' }, 'deny'],
  ['bank/hold', { path: 'mandate.rules.yaml' }, 'deny'],
] as const;

class Bank extends World {
  protected override readonly kinds = { names: [], module: new URL(import.meta.url) };
}

const world = new Bank();
const write = (name: string, text: string) => writeFileSync(path.join(world.folder, name), text);

beforeAll(async () => {
  const bank = { command: [...BANK_COMMAND, 'books'], read: ['hold', 'get_account'], actions: ['pay', 'note'] };
  const pipelines = [{ name: 'erasure', file: 'erasure.yaml' }];
  await world.open({ config: { mcp: { bank }, pipelines }, roles: [] });
  write('erasure.yaml', JSON.stringify(ERASURE));
  write('mandate.rules.yaml', RULES);
  mkdirSync(path.join(world.folder, 'books'));
  pinBank(world.folder, {}, ['get_account']);
  await world.mandate.work(['worker', 'executor']);
  await world.startWorker();
});
afterAll(() => world.close());

async function run(...args: string[]) {
  const { folder, configFile, mandate } = world;
  const env = { PATH: process.env['PATH'], HOME: folder, MANDATE_DATA: mandate.folder, MANDATE_CONFIG: configFile };
  const ended = await runHosted(args, { ...env, NO_COLOR: '1' }, folder);
  return { ...ended, all: `${ended.stdout} ${ended.stderr}`.replaceAll(/\s+/g, ' ') };
}

async function start(name: string, payload: object) {
  const actions = [{ kind: name, approval: 'rules' as const }];
  const started = await world.start({ stage: { actions, plan: { agent: true, exact: true, approval: ANA } } });
  const planned = await (await started.next()).step(tool('propose', { action: { kind: name, target: {}, payload } }));
  planned.finish();
  return started;
}

describe.each(CALLS)('%s with %j', (name, input, verdict) => {
  it(`gets ${verdict} from judge`, async () => {
    const { stdout } = await run('judge', '--tool', name, JSON.stringify(input), '--json');

    expect(JSON.parse(stdout).verdict.replace('unmatched', 'ask')).toBe(verdict);
  });

  it(`gets ${verdict} in the web UI, which only has what the worker announced`, async () => {
    const shown = (await listShownRules(world.mandate)).find(({ sort }) => sort === 'actions')!;
    const trial = { tool: name, input: JSON.stringify(input), facts: '' };

    expect(tryRules(shown, trial, { mayReadFiles: false })).toMatchObject({ verdict });
  });
});

describe('a rules file', () => {
  const check = (text: string) => {
    write('next.yaml', text);
    return run('apply', 'next.yaml', '--dry-run');
  };

  it("passes tests that expect a run's verdicts, without a warning about its rules", async () => {
    const tests = CALLS.map(([name, input, verdict]) => ({ tool: name, input, expect: verdict }));
    const { exitCode, stderr } = await check(`${RULES}tests: ${JSON.stringify(tests)}`);

    expect(stderr.trim()).toMatch(/^Warning: .* has no rule for bank\/pay$/);
    expect(exitCode).toBe(0);
  });

  it('passes tests with the facts that a run fetches, and fails one with others', async () => {
    const tests = [
      { tool: 'bank/note', input: { to: 'ana' }, context: { account: { isFrozen: true } }, expect: 'deny' },
      { tool: 'bank/note', input: { to: 'ana' }, context: { account: { isFrozen: false } }, expect: 'allow' },
      { tool: 'bank/note', context: { a: 1 }, expect: 'allow' },
    ];
    const { all } = await check(`${withFact('get_account')}tests: ${JSON.stringify(tests)}`);

    expect(all).toContain('"facts" does not fetch context.a for bank/note');
    expect(all).toContain('2 of 3 tests passed');
  });

  it.each([
    ['get_account', true, 'deny'],
    ['get_account', false, 'allow'],
    ['balance', false, 'deny'],
  ])('with a fact from %s and isFrozen %s, gets %s from judge', async (fetched, isFrozen, verdict) => {
    write('next.yaml', withFact(fetched));
    const context = JSON.stringify({ account: { isFrozen } });
    const options = ['--context', context, '--rules', 'next.yaml', '--json'];
    const { stdout } = await run('judge', '--tool', 'bank/note', '{"to": "ana"}', ...options);

    expect(JSON.parse(stdout).verdict).toBe(verdict);
  });

  it.each([
    ['get_account', /^(?!.*mandate\.rules\.yaml:)/],
    ['balance', /add balance to that list/],
    ['shop/get_account', /context.account.isFrozen is always missing for bank\/note/],
  ])('with a fact from %s, gets the report %s from check', async (fetched, warning) => {
    write('pipeline.yaml', '{ name: pay, workflow: oncall, objective: Pay., actions: [bank/note], approvers: [ana] }');
    write('mandate.rules.yaml', withVersion(withFact(fetched).replace('tool: bank/note, when', 'tool: note, when')));
    const { all } = await run('check', 'pipeline.yaml').finally(() => write('mandate.rules.yaml', RULES));

    expect(all).toMatch(warning);
  });

  it.each([
    ['get_account', false],
    ['balance', true],
  ])('with a fact from %s, is told by rules to list that tool under read: %s', async (fetched, isWarned) => {
    write('mandate.rules.yaml', withVersion(withFact(fetched)));
    const { all } = await run('rules').finally(() => write('mandate.rules.yaml', RULES));

    expect(all.includes(`add ${fetched} to that list`)).toBe(isWarned);
  });

  it('gets an error from check about a misspelled tool', async () => {
    write('pipeline.yaml', '{ name: pay, workflow: oncall, objective: Pay., actions: [bank/pay], approvers: [ana] }');
    write('mandate.rules.yaml', `${RULES}deny: [{ tool: bank/pai }, { tool: send_email }]`);
    const { all } = await run('check', 'pipeline.yaml').finally(() => write('mandate.rules.yaml', RULES));

    expect(all.match(/runs have no [^?]*/g)).toEqual(['runs have no action "bank/pai"; did you mean bank/pay']);
  });

  it('gets one warning about a fact, and no advice to wrap the server', async () => {
    const facts =
      'facts: { account: { fetch: bank/balance, with: { id: input.to } } }\ndeny: [{ tool: "bank/*", when: context.account.isFrozen }]';
    write('mandate.rules.yaml', RULES + facts);
    const { all } = await run('rules').finally(() => write('mandate.rules.yaml', RULES));

    expect(all.match(/Warning: \S+ .{21}/g)).toEqual([expect.stringContaining('the fact "account" ne')]);
  });

  it('is listed with its reads and the built-in rules', async () => {
    const page = new PageWorld(world.mandate.store);
    await page.people('olga');
    const html = await (await page.get('/rules/actions', await page.signIn('olga'))).text();
    const { all } = await run('rules');

    expect(all).toContain(
      'Action kinds with these rules: bank/pay, bank/note. Reads with these rules: bank/hold, bank/get_account.',
    );
    expect(all).not.toContain('Warning');
    expect(html).toMatch(/\d+ built-in rules/);
  });

  it('is replayed with the built-in rules', async () => {
    write('mandate.rules.yaml', RULES.replace('extends: built-in', 'extends: none'));
    const started = await start('bank/note', DROP);
    await started.decide('approve');
    await started.action('completed');
    write('mandate.rules.yaml', RULES);

    expect((await check(RULES)).all).toContain('allow → deny: now rule drop-data');
    expect((await run('judge', '--past', '1d')).all).toContain('allow → deny: now rule drop-data');
  });
});

it('a pause of an MCP kind holds its step until it is lifted', async () => {
  const { folder, mandate } = world;
  const [target, order] = [
    toPauseTarget({ tool: 'bank/pay' }),
    { by: 'ana', reason: 'Audit', time: '2020-01-01T00:00:00.000Z' },
  ];
  await mandate.store.pauses.pause(target, order);
  const started = await start('bank/pay', { to: 'paused' });
  await started.decide('approve');
  await until('the hold', async () => (await mandate.recorded(started.id)).includes('draft.deferred'));
  expect(listBankCalls(folder, 'paused')).toEqual([]);
  await mandate.store.pauses.resume(target, order);

  await started.action('completed');
  expect(listBankCalls(folder, 'paused')).toHaveLength(1);
});
