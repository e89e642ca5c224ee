import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../support/until.ts';
import { built, temporalSettings } from '../support/built.ts';
import { runHosted } from '../support/hosts.ts';
import { HAS_TERMINAL, openTerminal } from '../support/narrow-terminal.ts';
import { withVersion } from '../../support/with-version.ts';

const GENEROUS = 'extends: built-in\nallow:\n  - { tool: refund, when: input.amount <= 100 }\n';
const STRICT = 'extends: built-in\ndeny:\n  - { tool: refund, when: input.amount > 20 }\n';

let root: string;
const keys: Record<string, string> = {};

function environment() {
  const env = { PATH: process.env['PATH'], HOME: join(root, 'home'), MANDATE_DATA: join(root, 'data'), NO_COLOR: '1' };
  return { ...env, ...temporalSettings() };
}

function mandate(project: string, args: readonly string[], input?: string) {
  return runHosted(args, environment(), join(root, project), input);
}

async function json(project: string, ...args: readonly string[]) {
  const { stdout, stderr } = await mandate(project, [...args, '--json']);
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}

function write(project: string, text: string): string {
  const file = join(root, project, 'mandate.rules.yaml');
  writeFileSync(file, withVersion(text));
  return file;
}

async function refund(agent: string, amount = 90): Promise<string> {
  const { page } = await json('home', 'dev', '--detach');
  const response = await fetch(`${page}/api/calls`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${keys[agent]}` },
    body: JSON.stringify({ session: randomUUID(), tool: 'refund', input: { amount }, attempt: randomUUID() }),
  });
  return ((await response.json()) as { status: string }).status;
}

beforeAll(async () => {
  await built();
  root = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-projects-')));
  for (const folder of ['home', 'generous', 'strict']) mkdirSync(join(root, folder));
  write('generous', GENEROUS);
  write('strict', STRICT);
  await json('generous', 'dev', '--detach');
  for (const project of ['generous', 'strict']) keys[project] = (await json(project, 'keys', 'create', project)).key;
});
afterAll(async () => {
  await mandate('home', ['dev', '--stop']);
  rmSync(root, { recursive: true });
});

it("names the server's file for a key from a folder without rules", async () => {
  const { stderr } = await mandate('home', ['keys', 'create', 'homeless']);

  expect(stderr).toContain(
    `Rules for homeless: ${join(root, 'generous', 'mandate.rules.yaml')}, taken from the server`,
  );
  await json('home', 'keys', 'revoke', 'homeless');
});

it('judges two projects by their own rules, also after a restart from another folder', async () => {
  expect(await refund('generous')).toBe('run');
  expect(await refund('strict')).toBe('denied');

  await mandate('home', ['dev', '--stop']);
  await json('strict', 'dev', '--detach');
  expect(await refund('generous')).toBe('run');
  expect(await refund('strict')).toBe('denied');
});

it('names the version and the line that decided a call', async () => {
  const { version } = (await json('strict', 'rules', '--calls'))[0];
  const entries = (await mandate('home', ['ledger', 'export'])).stdout.trim().split('\n');

  expect(entries.map((line) => JSON.parse(line))).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ type: 'rules.stored', agent: 'strict', body: expect.objectContaining({ version }) }),
      expect.objectContaining({
        type: 'call.denied',
        body: expect.objectContaining({ rulesVersion: version, line: 3 }),
      }),
    ]),
  );
});

it('names the source of each agent in every diagnosis, from any folder', async () => {
  const file = join(root, 'strict', 'mandate.rules.yaml');
  const judged = ['judge', '--tool', 'refund', '{"amount": 90}'];

  for (const args of [['status'], ['keys'], ['rules'], ['doctor', '--all'], [...judged, '--agent', 'strict']])
    expect((await mandate('generous', args)).stdout).toContain(file);
  expect(await json('generous', ...judged)).toMatchObject({ verdict: 'allow' });
  expect(await json('generous', ...judged, '--agent', 'strict')).toMatchObject({ verdict: 'deny', line: 3 });
});

it.runIf(HAS_TERMINAL)("shows a terminal only this project's rules, and tables that fit", async () => {
  const inTerminal = await openTerminal(join(root, 'generous'), environment());

  const brief = inTerminal('rules');
  expect(brief).toContain('input.amount <= 100');
  expect(brief).toMatch(/other rules: strict\..*mandate rules --all/s);
  expect(brief).not.toMatch(/input.amount > 20|Approval rules for/);
  expect(inTerminal('rules --all')).toMatch(/input.amount > 20.*Approval rules for/s);
  // The paths of the rules files, which are never cut, follow the table.
  const [table = ''] = inTerminal('keys').split('\r\n\r\n');
  expect(table).toContain('strict');
  expect(table.split('\r\n').filter((line) => line.length > 80)).toEqual([]);
});

it("reports a problem while an agent's project has another name", async () => {
  renameSync(join(root, 'strict'), join(root, 'renamed'));
  const status = await mandate('renamed', ['status']);
  renameSync(join(root, 'renamed'), join(root, 'strict'));

  expect(status).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('keys create strict --rules FILE') });
});

it('keeps the rules of an agent for a further key, and says that this folder’s do not apply', async () => {
  const further = await mandate('strict', ['keys', 'create', 'generous']);
  expect(further.stderr).toMatch(/Warning: .*strict.* does not apply to generous/);
  expect(await refund('generous')).toBe('run');

  await json('home', 'keys', 'create', 'generous', '--rules', '../strict/mandate.rules.yaml');
  expect(await refund('generous')).toBe('denied');
  await json('generous', 'keys', 'create', 'generous', '--rules', 'mandate.rules.yaml');
  expect(await mandate('home', ['keys', 'create', 'generous', '--rules', 'missing.yaml'])).toMatchObject({
    exitCode: 2,
    stdout: '',
  });
});

it('applies a file for all agents until that is undone, and shows the difference', async () => {
  const dryRun = ['apply', 'mandate.rules.yaml', '--dry-run'];
  expect((await mandate('strict', [...dryRun, '--agent', 'stirct'])).stderr).toContain('Did you mean strict?');
  const tried = await mandate('strict', dryRun);
  expect(tried.stdout).toContain('-  - { tool: refund, when: input.amount <= 100 }');
  expect(await refund('generous')).toBe('run');

  const applied = await mandate('home', ['apply', '-'], withVersion(STRICT));
  expect(applied).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('On laptops that connect with') });
  expect(await refund('generous')).toBe('denied');

  for (const text of ['deny:\n  - { tool: refund, wehn: x }\n', '', '# nothing\n', `a: ${'x'.repeat(200_000)}`])
    expect((await mandate('home', ['apply', '-'], text)).exitCode).toBe(2);
  expect(await refund('generous')).toBe('denied');

  await json('home', 'apply', '--undo');
  expect(await refund('generous')).toBe('run');
});

it('withdraws an open request when its file comes to deny it, although its agent is away', async () => {
  expect(await refund('strict', 15)).toBe('waiting');
  expect(await json('home', 'inbox')).toHaveLength(1);

  write('strict', STRICT.replace('20', '10'));
  await until('the withdrawal', async () => (await json('home', 'inbox')).length === 0);
});

it('warns of a mistyped revocation', async () => {
  const revoke = (agent: string) => mandate('home', ['agents', 'revoke', agent, '--reason', 'astray']);

  expect((await revoke('generus')).stderr).toContain('mandate agents revoke generous');
  expect((await revoke('generous')).stderr).not.toContain('Warning');

  await json('home', 'agents', 'reinstate', 'generous', '--reason', 'repaired');
});

it('warns of a mistyped pause, and of a second rules file in a folder', async () => {
  expect((await mandate('home', ['pause', '--tool', 'refnd'])).stderr).toContain('mandate pause --tool refund');
  expect((await mandate('home', ['pause', '--agent', 'strikt'])).stderr).toContain('mandate pause --agent strict');
  expect((await mandate('home', ['pause', '--tool', 'refund', '--agent', 'strict'])).stderr).not.toContain('Warning');

  mkdirSync(join(root, 'other'));
  for (const name of ['mandate.rules.yaml', 'mandate.rules.yml']) writeFileSync(join(root, 'other', name), STRICT);
  for (const args of [['rules'], ['doctor'], ['keys', 'create', 'other']]) {
    const { stdout, stderr } = await mandate('other', args);
    expect(stdout + stderr).toContain('mandate.rules.yml does not apply');
  }
});

it('reports a mistyped tool in rules, doctor and apply', async () => {
  write('strict', STRICT.replace('refund', 'refnud'));

  for (const args of [['rules'], ['doctor'], ['apply', 'mandate.rules.yaml', '--dry-run']]) {
    const { stdout, stderr } = await mandate('strict', args);
    expect(stdout + stderr).toMatch(/mandate\.rules\.yaml:3: .*refnud/);
  }
});
