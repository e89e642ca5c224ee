import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ACTIONS_OWNER } from '../../../src/contract/rules.ts';
import { issueAgentKey } from '../../support/agent-key.ts';
import { openPayables } from '../../support/payables.ts';
import { anAgentStage, aRunRequest, DONE } from '../../support/pipelines.ts';
import { runHosted } from '../support/hosts.ts';
import { withVersion } from '../../support/with-version.ts';

const KIND = `import { z } from ${JSON.stringify(createRequire(import.meta.url).resolve('zod'))};
export const kind = {
  target: z.object({ vendor: z.string().toLowerCase() }),
  payload: z.object({ amount: z.number().default(5) }),
  undo: 'yes',
  summarize: () => 'Pay',
  execute: async () => ({ happened: {} }),
};`;
const KINDS = 'kinds: [{ name: pay_invoice, module: ./pay.mjs }, { name: refund, module: ./pay.mjs }]';
const ALLOW = 'version: 2\nallow: [{ tool: pay_invoice }]\n';
const DENY_ACME = `${ALLOW}deny: [{ tool: pay_invoice, when: input.vendor == 'acme' }]\n`;
const LEA = { approvers: [{ id: 'lea' }] };

async function openProject(rules: string) {
  const payables = await openPayables({ rules });
  const { folder } = payables.desk;
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
  write('pay.mjs', KIND);
  write('mandate.yaml', `${KINDS}\nrules: { kinds: [pay_invoice] }`);
  const env = { PATH: process.env['PATH'], HOME: folder, MANDATE_DATA: folder, NO_COLOR: '1' };

  async function run(line: string, config = 'mandate.yaml') {
    const ended = await runHosted(line.split(' '), { ...env, MANDATE_CONFIG: config }, folder);
    return { ...ended, all: `${ended.stdout} ${ended.stderr}`.replaceAll(/\s+/g, ' ') };
  }
  function declare(kind: string, approval: 'rules' | 'none' | typeof LEA): void {
    const stage = anAgentStage([DONE], { actions: [{ kind, approval }] });
    write('pipeline.yaml', JSON.stringify(aRunRequest([stage]).pipeline));
  }
  const json = async (line: string) => JSON.parse((await run(`${line} --json`)).stdout);
  return { ...payables, folder, write, run, json, declare };
}

describe("a rule for a kind that the rules don't govern", () => {
  const COMMANDS = ['rules', 'apply mandate.rules.yaml --dry-run', 'judge --tool KIND', 'check pipeline.yaml'];

  it.each([
    ['refund', 'add refund to rules.kinds'],
    ['webhook', "built-in kinds can't be listed"],
  ])('gets a warning from each command: %s', async (kind, warning) => {
    const { run, declare } = await openProject(`deny: [{ tool: ${kind} }]`);
    declare(kind, LEA);

    for (const command of COMMANDS) expect((await run(command.replace('KIND', kind))).all).toContain(warning);
  });

  it.each(['refund', 'pay_invoce'])('is an error if it denies %s', async (tool) => {
    const { run, declare } = await openProject(`deny: [{ tool: ${tool} }]`);
    declare(tool === 'refund' ? tool : 'pay_invoice', LEA);

    for (const command of ['rules', 'apply mandate.rules.yaml --dry-run', 'check pipeline.yaml'])
      expect((await run(command)).exitCode).not.toBe(0);
  });

  it("gets one in a project whose configuration the shell doesn't name", async () => {
    const { run } = await openProject('deny: [{ tool: "ref*" }]');

    for (const command of ['rules', 'judge --past 1d']) expect((await run(command, '')).all).toContain('rules.kinds');
  });

  it('gets none if it is for all tools', async () => {
    const { run } = await openProject('deny: [{ tool: "*" }]');

    expect((await run('rules')).all).not.toContain('rules.kinds');
  });
});

describe('a project without a "rules" setting', () => {
  it('has its rules applied by each command, also those that name an activity', async () => {
    const test = '{ tool: refund, input: {}, expect: deny }';
    const { run, json, write, declare } = await openProject(`deny: [{ tool: sendMoney }]\ntests: [${test}]`);
    write('mandate.yaml', 'kinds: [{ name: refund, activity: sendMoney, taskQueue: bank, args: [amount] }]');
    declare('refund', LEA);

    expect(await json('judge --tool refund')).toMatchObject({ verdict: 'deny' });
    expect(await run('rules')).toMatchObject({ exitCode: 0, stderr: '' });
    expect(await run('check pipeline.yaml')).toMatchObject({
      exitCode: 0,
      all: expect.not.stringContaining('sendMoney'),
    });
  });

  it('gets no warning about rules that it never had', async () => {
    const { run, write, declare } = await openProject('');
    write('mandate.yaml', KINDS);
    declare('refund', LEA);

    expect(await run('check pipeline.yaml')).toMatchObject({ exitCode: 0, all: expect.not.stringContaining('rules') });
  });
});

describe('mandate rules in a project with runs', () => {
  const RULES = `extends: built-in\n${DENY_ACME}`;

  it('leaves out coding agents, unless you ask for them', async () => {
    const { run } = await openProject(RULES);

    const { all } = await run('rules');

    expect(all).toMatch(
      /^Rules for actions in runs: .* deny tool: pay_invoice .* If no rule matches ask actions in runs/,
    );
    expect(all).not.toMatch(/MCP|your own agent/);
    for (const option of ['--all', '--calls']) expect((await run(`rules ${option}`)).all).toContain('MCP');
  });

  it('lists the built-in rules', async () => {
    const { run } = await openProject(RULES);

    expect((await run('rules')).all).toContain('drop-data');
  });

  it('keeps a rule that only coding agents can match', async () => {
    const { run } = await openProject(`extends: built-in\n${ALLOW}deny: [{ run: make release }]`);

    expect((await run('rules')).all).toMatch(/make release.*MCP/);
  });

  it('keeps what applies to coding agents once a hook is installed', async () => {
    const { run, folder } = await openProject(RULES);
    mkdirSync(join(folder, '.claude'));
    await run('init --agent claude --yes --no-start');

    expect((await run('rules')).all).toContain('MCP');
  });

  it('keeps what applies to an agent with a key', async () => {
    const { desk, run } = await openProject(RULES);
    await issueAgentKey(desk.store, 'clerk');

    expect((await run('rules')).all).toContain("ask your own agent's tools");
  });
});

describe('mandate check', () => {
  it.each([
    ['pay_invoice', 'rules', 0, 'as the rules decide'],
    ['pay_invoice', 'none', 0, 'as the rules decide'],
    ['pay_invoice', LEA, 0, 'from lea, and the rules apply too'],
    ['refund', 'none', 0, 'without approval'],
    ['refund', 'rules', 2, 'needs refund in rules.kinds'],
    ['webhook', 'rules', 2, 'webhook is built in'],
  ] as const)('explains %s with the approval %j', async (kind, approval, exitCode, text) => {
    const { run, declare } = await openProject(ALLOW);
    declare(kind, approval);

    expect(await run('check pipeline.yaml')).toMatchObject({ exitCode, all: expect.stringContaining(text) });
  });

  it('says that an approval rule overrules an allow rule, as judge does without a server', async () => {
    const { run, declare, write } = await openProject(ALLOW);
    const approvals = 'approvals: { rules: { pay_invoice: { quorum: 1 } } }';
    write('mandate.yaml', `${KINDS}\nrules: { kinds: [pay_invoice] }\n${approvals}`);
    declare('pay_invoice', 'rules');

    expect((await run('check pipeline.yaml')).all).toContain(
      'pay_invoice, needs approval because of the approval rules',
    );
    expect(await run('judge --tool pay_invoice {"vendor":"acme"}')).toMatchObject({
      exitCode: 3,
      all: expect.stringMatching(/^Needs approval: an approval is required by .* Not checked: pauses, budgets/),
    });
  });

  it.each(['', 'alow: []'])('reports the unusable rules %j, but only for a listed kind', async (rules) => {
    const { run, declare } = await openProject(rules);
    declare('pay_invoice', 'rules');
    expect((await run('check pipeline.yaml')).stderr).toContain('pay_invoice will be refused');

    declare('refund', 'none');
    expect((await run('check pipeline.yaml')).stderr).toBe('');
  });
});

describe('trying the rules for a kind', () => {
  const TESTED = `${DENY_ACME}tests: [{ tool: pay_invoice, input: { vendor: ACME }, expect: deny }]`;
  const JUDGE = 'judge --tool pay_invoice {"vendor":"ACME"}';

  it('judges what will run, by rules.file and for any agent ID', async () => {
    const { run, write } = await openProject(ALLOW);
    write('runs.yaml', TESTED);
    write('mandate.yaml', `${KINDS}\nrules: { kinds: [pay_invoice], file: runs.yaml }`);

    expect((await run(`${JUDGE} --agent clerk`)).all).toMatch(/^Denied.*{"vendor":"acme","amount":5}.*action in a run/);
    expect((await run('rules')).all).toMatch(/Rules for actions in runs: \S*runs.yaml.*1 of 1 test passed/);

    write('runs.yaml', TESTED.replace('expect: deny', 'expect: allow'));
    expect(await run('rules')).toMatchObject({ exitCode: 1 });
  });

  it('says that it judges the written input without the module', async () => {
    const { run } = await openProject(TESTED);

    for (const command of [JUDGE, 'rules']) expect((await run(command, '')).all).toContain('judged as written');
  });

  it("doesn't ask for a wrapped server because a kind reads a fact", async () => {
    const { json } = await openProject(
      'version: 2\nfacts: { vendor: { fetch: get_vendor } }\ndeny: [{ tool: pay_invoice, when: context.vendor.isBlocked }]',
    );

    expect(await json('rules --calls')).toMatchObject([{ kinds: ['pay_invoice'], mistakes: [], warnings: [] }]);
  });

  it('notices a misspelt kind before its first action', async () => {
    const { run } = await openProject('deny: [{ tool: pay_invoce }]');

    expect((await run('rules')).all).toContain('did you mean pay_invoice?');
  });
});

describe('a mistake that leaves the files valid', () => {
  const MISSPELT = `${ALLOW}deny: [{ tool: pay_invoice, when: 'has(input.amont) && input.amont > 20' }]`;
  const WARNING = 'mandate.rules.yaml:3: pay_invoice has no field "input.amont"; did you mean input.amount?';
  const COMMANDS = ['rules', 'doctor', 'check pipeline.yaml'];

  it.each([
    ['a misspelt field', MISSPELT, WARNING],
    ['an emptied file', '# deny: []', 'the file is empty, but rules.kinds lists pay_invoice'],
    ['a limit with a dot', 'deny: [{ tool: pay_invoice, when: input.amount > 1.000 }]', '1.000 is read as 1,'],
  ])('gets one warning from each command: %s', async (_name, rules, warning) => {
    const { run, declare } = await openProject(rules);
    declare('pay_invoice', 'rules');

    for (const command of COMMANDS) expect((await run(command)).all.split(warning)).toHaveLength(2);
  });

  it("isn't looked for among the kind's fields in the rules of one agent", async () => {
    const { desk, run, write } = await openProject(ALLOW);
    await issueAgentKey(desk.store, 'clerk');
    write('next.yaml', MISSPELT);

    expect((await run('apply next.yaml --dry-run')).all).toContain('has no field');
    expect((await run('apply next.yaml --dry-run --agent clerk')).all).not.toContain('has no field');
  });

  it("is found for an activity kind in a project whose configuration the shell doesn't name", async () => {
    const { run, write } = await openProject(MISSPELT);
    const kind = '{ name: pay_invoice, activity: pay, taskQueue: bank, args: [amount] }';
    write('mandate.yaml', `kinds: [${kind}]\nrules: { kinds: [pay_invoice] }`);

    expect((await run('rules', '')).all).toContain(WARNING);
  });

  it('is reported in the configuration file', async () => {
    const { run, write, declare } = await openProject(ALLOW);
    write('mandate.yaml', `${KINDS}\nworkflows:\n  - name: hr\n    taskQueue: \${HR_QUEUE}`);
    declare('refund', LEA);

    for (const command of ['check pipeline.yaml', 'doctor'])
      expect((await run(command)).all).toContain("mandate.yaml:4: the variable HR_QUEUE isn't replaced");
  });

  it('is reported in a kind', async () => {
    const { run, write, declare } = await openProject(ALLOW);
    const payload = '{ properties: { memo: { type: string } } }';
    write(
      'mandate.yaml',
      `kinds: [{ name: refund, activity: pay, taskQueue: bank, args: [memo], payload: ${payload} }]`,
    );
    declare('refund', LEA);

    for (const command of ['check pipeline.yaml', 'doctor']) expect((await run(command)).all).toMatch(/memo.*default/);
  });

  it('is reported in a pipeline, which stays valid', async () => {
    const { run, declare } = await openProject(ALLOW);
    const approval = { approvers: [{ id: 'lea, max' }], editable: ['bodi'] };
    declare('webhook', approval);

    expect(await run('check pipeline.yaml')).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/pipeline.yaml:1: "lea, max" is read as one name.*did you mean body\?/s),
    });
  });
});

describe('past actions', () => {
  it("show what the rules would allow without the pipeline's approvers", async () => {
    const { desk, pay, approve, writeRules, run } = await openProject(ALLOW);
    await approve(await pay({ amount: 9, vendor: 'ACME' }, { approval: LEA }), 'lea');
    const { draftId } = await pay({ amount: 9, vendor: 'other' }, { approval: LEA });
    await desk.tell(draftId, 'reject', { by: 'lea', reason: 'not ours' });
    writeRules(DENY_ACME);

    expect((await run('judge --past 1d')).all).toMatch(
      /would allow 1 call.*not ours.*would deny 1 call.*Rules for actions in runs.*Of 2 actions.* 1 verdict would change/,
    );
  });

  it('share one budget, whatever their agent IDs', async () => {
    const { pay, writeRules, json } = await openProject(ALLOW);
    for (const agent of ['one', 'two']) await pay({ amount: 9 }, { agent });
    writeRules('allow: [{ tool: pay_invoice, budget: { max: 1, per: 1d } }]');

    for (const command of ['judge --past 1d', 'apply mandate.rules.yaml --dry-run'])
      expect((await json(command)).recorded).toMatchObject({ actions: 2, changes: [{ count: 1, verdict: 'ask' }] });
  });
});

describe('mandate apply', () => {
  it("warns that rules for one agent don't govern runs", async () => {
    const { desk, pay, json } = await openProject(ALLOW);
    await issueAgentKey(desk.store, 'clerk');
    await pay({ amount: 9 });

    expect(await json('apply mandate.rules.yaml --agent clerk --dry-run')).toMatchObject({
      recorded: { calls: 0 },
      warnings: [expect.stringContaining("don't govern runs")],
    });
  });

  it('shows that rules for all agents replace those for actions', async () => {
    const { write, json } = await openProject(DENY_ACME);
    write('tools.yaml', withVersion('allow: [{ tool: search }]'));

    expect(await json('apply tools.yaml --dry-run')).toMatchObject({
      difference: expect.stringMatching(/actions in runs.*-deny/s),
      warnings: [expect.stringContaining('no rule for pay_invoice')],
    });
  });
});

it('shows the rules for actions in the status, and their loss as a problem', async () => {
  const { folder, run, json } = await openProject(ALLOW);
  expect((await run('status')).all).toMatch(/actions pay_invoice: \S*mandate.rules.yaml, version/);

  rmSync(join(folder, 'mandate.rules.yaml'));
  expect((await json('status')).outages).toContainEqual(
    expect.objectContaining({ detail: expect.stringContaining('actions in runs') }),
  );
});

it('creates no key for the owner of all actions', async () => {
  const { run } = await openProject(ALLOW);

  expect(await run(`keys create ${ACTIONS_OWNER}`)).toMatchObject({ exitCode: 2 });
});

it.each([
  ['no allow rule', 'version: 2\nask: [{ tool: pay_invoice, approvers: [lea] }]', 'pay_invoice', true],
  ["an allow rule for a kind that rules.kinds doesn't list", 'version: 2\nallow: [{ tool: refund }]', 'refund', true],
  ['an allow rule', ALLOW, 'pay_invoice', false],
])('check says whether runIfAllowed has an effect with %s', async (_case, rules, kind, isWarned) => {
  const { write, run } = await openProject(rules);
  write('mandate.yaml', `${KINDS}\nrules: { kinds: [pay_invoice] }\nworkflows: [{ name: clerk, taskQueue: books }]`);
  const pipeline = { name: 'pay', workflow: 'clerk', objective: 'Pay.', actions: [kind], approvers: ['lea'] };
  write('pipeline.yaml', JSON.stringify({ ...pipeline, runIfAllowed: true }));
  const { all } = await run('check pipeline.yaml');

  expect(all).toContain('exact plan');
  expect(all.includes('runIfAllowed has no effect')).toBe(isWarned);
});
