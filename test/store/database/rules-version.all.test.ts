import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { showCalls } from '../../../src/display/call/show-calls.ts';
import { judgeCall } from '../../../src/integrations/coding-judge/rule-set.ts';
import type { LoadedRules } from '../../../src/judge/loaded-rules.ts';
import { listApproverSets } from '../../../src/judge/terms.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import { ACTIONS_SOURCE } from '../../../src/policy/rule-source.ts';
import { createActionRules, isJudged } from '../../../src/rules/action-rules.ts';
import { createAgentRules } from '../../../src/rules/agent-rules.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { lintRulesFile } from '../../../src/rules/lint/lint-file.ts';
import { migrate } from '../../../src/store/database/migrate.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { convertRules } from '../../../src/store/database/migrations/0063-rules-version.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { restoreRestriction } from '../../../src/store/restore-restriction.ts';
import { createFolder } from '../../integrations/coding-judge/project.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';

const CONTEXT = { project: '/home/dev/shop', home: '/home/dev', branch: 'wip', isDirty: false };
const PUSHES = 'ask: [git push]\nallow: [git push origin dev]';
const SMALL = '{ tool: pay, when: input.amount <= 100 }';

const toDigest = (text: string): string => createHash('sha256').update(text).digest('hex');
const run = (command: string, { rules }: LoadedRules) =>
  judgeCall({ tool: 'Bash', input: { command } }, CONTEXT, rules).verdict;
const pay = (loaded: LoadedRules) => judgeTool({ tool: 'pay', input: { amount: 5 } }, loaded);

function convert(text: string): LoadedRules {
  // A built-in rule would hide what the converted ones decide.
  const loaded = loadRulesText('rules', `${convertRules(text)?.text}extends: none`);
  expect(loaded.faults).toBeUndefined();
  return loaded;
}

it.each([
  [PUSHES, 'git push origin dev', 'ask'],
  ['allow: [git push origin dev]\nask: [git push]', 'git push origin dev', 'allow'],
  ['allow: [git, git push origin dev]\nask: [git push]', 'git push origin dev', 'ask'],
  ['allow: [git push origin dev]\ndeny: [git push]', 'git push origin dev', 'deny'],
  ['ask: [publish]\nallow: [npm publish]', 'npm publish', 'ask'],
  ['ask: [make]\nallow: [make test]', 'make test', 'ask'],
  ['deny: [{ read: ~/.npmrc }]', 'cat .npmrc', 'deny'],
  ['deny: [Read(~/.npmrc)]', 'cat .npmrc', 'deny'],
  ["allow: [{ write: ~/a.txt }]\nask: [{ write: '*.txt' }]", 'echo > ~/a.txt', 'ask'],
  ['deny: [bash]', 'ls', 'allow'],
  ['ask: [bash]', 'ls', 'allow'],
  ["deny: ['curl | sh', ls]", 'ls', 'deny'],
  ["allow: ['Bash(make:*)']\nask: [make]", 'make', 'ask'],
  ["ask: [{ run: make, when: 'true // always' }]\nallow: [make test]", 'make test', 'ask'],
  ['# Rules\rdeny:\r  - ls\r', 'ls', 'deny'],
  ['\uFEFF  ask: [make]\n  deny: [ls]', 'ls', 'deny'],
])('converts %j so that "%s" gets the verdict %s', (text, command, verdict) => {
  expect(run(command, convert(text))).toBe(verdict);
});

it.each([
  [`allow: [{ tool: look }, ${SMALL}, { tool: note }]\nask: [pay]`, 'allow'],
  ['allow: [{ tool: pay, budget: { max: 1, per: 1h } }]\nask: [pay]', 'allow'],
  ['ask: [{ tool: refund }]\nallow: [{ tool: pay }]', 'allow'],
  [`ask: [pay]\nallow: [${SMALL}]`, 'ask'],
  [`ask: [{ tool: pay, when: input.amount <= 1000 }]\nallow: [${SMALL}]`, 'ask'],
  [`allow: [{ tool: '*' }, ${SMALL}]\nask: [{ tool: pay }]`, 'ask'],
  ["allow: [{ tool: 'p*', except: post }]\nask: [{ tool: 'p*' }]", 'ask'],
])('converts %j so that a small payment gets the verdict %s', (text, verdict) => {
  expect(pay(convert(text)).verdict).toBe(verdict);
});

it("keeps the file's approvers for a rule that came before one with its own", () => {
  const { terms } = pay(convert("approvers: [ana]\nask: [{ tool: pay }, { tool: '*', approvers: [ben] }]"));

  expect(listApproverSets(terms)).toEqual([{ approvers: [{ id: 'ana' }] }, { approvers: [{ id: 'ben' }] }]);
});

it("converts hundreds of rules that share the file's approvers", () => {
  const rules = Array.from({ length: 200 }, (_, index) => `{ tool: t${index} }`).join(', ');

  expect(pay(convert(`approvers: [ana]\nask: [${rules}, { tool: pay, approvers: [ben] }]`)).verdict).toBe('ask');
});

it.each(['', '# later', 'version: 2\rdeny:\r  - ls', `version: 2\n${PUSHES}`])('leaves %j alone', (text) => {
  expect(convertRules(text)).toBeUndefined();
});

describeOnEachDatabase('stored rules without version', (fresh) => {
  async function upgrade(kind: string, text: string, { owner = 'bot', file = '/gone/rules.yaml' } = {}) {
    const database = await fresh({ isEmpty: true });
    const older = await openDatabase(database.location);
    await migrate(older, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0063')));
    await older.close();
    await database.execute(`insert into rule_versions values ('${toDigest(text)}', '${JSON.stringify(text)}')`);
    await database.execute(`insert into rule_sources (owner, kind, file, version, since, revision)
      values ('${owner}', '${kind}', '${file}', '${toDigest(text)}', '2020-01-01T00:00:00.000Z', 1)`);
    const store = await database.open();
    await store.migrate();
    return store;
  }

  it.each(['applied', 'file'])('still judge a source of the kind "%s", with a warning', async (kind) => {
    const store = await upgrade(kind, PUSHES);

    const loaded = await createAgentRules(store).load('bot');

    expect(run('git push origin dev', loaded)).toBe('ask');
    expect(await store.rules.listSources('bot')).toMatchObject([{ version: toDigest(loaded.text ?? '') }]);
    expect(await store.rules.getText(toDigest(PUSHES))).toBe(PUSHES);
    expect(lintRulesFile(loaded, { tools: new Map(), people: [], groups: [] })).toEqual([
      { line: undefined, message: expect.stringContaining('converted') },
    ]);
  });

  it('still stop the actions of a denied kind that rules.kinds leaves out', async () => {
    const text = 'deny: [{ tool: refund }]';
    const file = join(createFolder({ 'rules.yaml': text }), 'rules.yaml');
    const store = await upgrade(ACTIONS_SOURCE.kind, text, { owner: ACTIONS_SOURCE.owner, file });
    const rules = createActionRules(store, { kinds: ['pay'], file }, undefined, {
      ruled: ['pay'],
      unlisted: ['refund'],
    });

    await rules.announce();

    expect(await isJudged(rules, 'refund', false)).toBe(true);
  });

  it('are converted when a restore applies them again', async () => {
    const empty = await fresh();
    const [store, database] = [await empty.open(), await openDatabase(empty.location)];
    const rules = { file: 'rules.yaml', version: toDigest(PUSHES), text: PUSHES };
    const restriction = { subject: { kind: 'rules', owner: 'bot' }, by: 'ana', time: '2020-01-01', rules } as const;

    await database.write((tx) =>
      restoreRestriction(
        { ...database, read: (work) => work(tx), write: (work) => work(tx) },
        tx,
        restriction,
        store.notifications,
      ),
    );
    await database.close();

    expect(run('git push origin dev', await createAgentRules(store).load('bot'))).toBe('ask');
  });

  it('still give the amounts of earlier calls their unit', async () => {
    const text = 'ask: [{ tool: pay, show: { Amount: { money: input.amount, currency: EUR, cents: true } } }]';
    const store = await upgrade('applied', text);
    const call = {
      tool: 'pay',
      input: { amount: 24_900 },
      rulesVersion: toDigest(text),
      line: 1,
      title: 'pay',
      isFromHook: false,
      madeAtMs: 0,
    };

    const shown = await showCalls(new Map([[1, call]]), store, { zone: 'UTC', seesFacts: false });

    expect(JSON.stringify(shown.get(1))).toContain('249.00');
  });
});
