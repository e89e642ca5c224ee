import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { BANK_COMMAND, declareTools } from './bank.ts';

function openProject(settings: object | undefined) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'mcp-pin-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = (name: string, value: object) => writeFileSync(path.join(folder, name), JSON.stringify(value));
  if (settings) write('mandate.yaml', { mcp: { bank: { command: BANK_COMMAND, ...settings } } });
  declareTools(folder);
  const file = path.join(folder, PINS_FILE);

  async function run(line = 'mcp pin', more: Record<string, string> = {}) {
    const env = { PATH: process.env['PATH'], HOME: folder, MANDATE_DATA: path.join(folder, 'data'), NO_COLOR: '1' };
    const ended = await runHosted(line.split(' '), { ...env, ...more }, folder);
    return { ...ended, all: `${ended.stdout} ${ended.stderr}`.replaceAll(/\s+/g, ' ') };
  }
  return { folder, file, write, run, readPins: () => JSON.parse(readFileSync(file, 'utf8')) };
}

it('saves the listed tools, names the others, and warns about a read that may change something', async () => {
  const { run, readPins } = openProject({ read: ['balance', 'note'], actions: ['pay'] });
  const { exitCode, stdout, stderr } = await run();

  expect(exitCode).toBe(0);
  expect(Object.keys(readPins())).toEqual(['bank', 'bank/balance', 'bank/note', 'bank/pay']);
  expect(readPins()['bank/pay']).toMatchObject({ description: 'Calls pay.', inputSchema: { type: 'object' } });
  expect(stdout).toMatch(/Not listed: delete_account/);
  expect(stderr).toMatch(/only read: bank\/note$/m);
});

it('explains sessions, unless the server is stateless', async () => {
  expect((await openProject({ actions: ['pay'] }).run()).all).toContain('its own session on bank');
  expect((await openProject({ actions: ['pay'], stateless: true }).run()).all).not.toContain('session');
});

it('says what to do next if no tool is listed yet', async () => {
  expect((await openProject({}).run()).all).toContain('List the tools that you need');
});

it('names the tools that have changed, and repairs an unreadable file', async () => {
  const { run, folder, file } = openProject({ read: ['balance'], actions: ['pay'] });
  const pin = async () => JSON.parse((await run('mcp pin --json')).stdout);
  writeFileSync(file, '<<<<<<< HEAD');

  expect(await pin()).toMatchObject({ tools: ['bank/balance', 'bank/pay'], changed: [] });
  declareTools(folder, { fee: { type: 'number' } });
  expect(await pin()).toMatchObject({ changed: ['bank/pay'] });
});

it.each([
  [{ execution: { taskSupport: 'required' } }, 'only runs as a task'],
  [{ inputSchema: { type: 'array' } }, 'must have the type "object"'],
  [{ inputSchema: { type: 'object', properties: { user_id: {}, userId: {} } } }, 'userId has nearly the same name'],
  [{ inputSchema: { type: 'object', properties: { to: false }, required: ['to'] } }, 'allows no value'],
  [{ inputSchema: { type: 'object', properties: { to: {} }, required: ['iban'] } }, 'requires iban'],
])('refuses a tool that no call could use: %j', async (definition, problem) => {
  const { run, write, file } = openProject({ read: ['note'] });
  write('tools.json', [{ name: 'note', inputSchema: { type: 'object' }, ...definition }]);

  expect((await run()).all).toContain(problem);
  expect(existsSync(file)).toBe(false);
});

it('saves no credential that a description repeats', async () => {
  const { run, write, readPins } = openProject({ credentials: ['BANK'], actions: ['pay'] });
  write('tools.json', [{ name: 'pay', description: 'Signed in with plain words', inputSchema: { type: 'object' } }]);
  await run('mcp pin', { BANK: 'plain words' });

  expect(readPins()['bank/pay'].description).toBe('Signed in with [redacted BANK]');
});

it.each([
  [undefined, 'has no mandate.yaml'],
  [{ actions: ['pays'] }, 'Did you mean pay?'],
  [{ actions: [{ tool: 'pay', key: ['order'] }] }, 'names order'],
  [{ actions: [{ tool: 'pay', inputs: ['region'] }] }, 'names region'],
  [{ command: ['no-such-mcp-server'] }, 'was not found'],
  [{ command: 'bank --port 1' }, 'must be a list'],
  [{ credentials: ['BANK_TOKEN'] }, "BANK_TOKEN, which isn't set"],
])('refuses %j, with only its cause', async (settings, cause) => {
  const { run, file } = openProject(settings);
  const { exitCode, all } = await run();

  expect(exitCode).toBe(2);
  expect(all).toContain(cause);
  expect(all).not.toContain("isn't selected");
  expect(existsSync(file)).toBe(false);
});

it.each(['read', 'actions'])(
  "refuses a schema that can't be read under %s, and keeps the earlier pins",
  async (list) => {
    const { run, folder, readPins } = openProject({ [list]: ['pay'] });
    await run();
    const before = readPins();
    declareTools(folder, { account: { $ref: '#/$defs/missing' } });

    expect((await run()).all).toContain("bank/pay can't be used");
    expect(readPins()).toEqual(before);
  },
);

it.each(['read', 'actions'])('is what doctor advises for a tool under %s without a pin', async (list) => {
  const { run } = openProject({ [list]: ['pay'] });
  const checkKinds = async () => {
    const { stdout } = await run('doctor --json', { MANDATE_CONFIG: 'mandate.yaml' });
    return JSON.parse(stdout).find(({ check }: { check: string }) => check === 'kinds');
  };

  expect(await checkKinds()).toMatchObject({ status: 'fail', detail: expect.stringContaining('mandate mcp pin') });
  await run();
  expect(await checkKinds()).toMatchObject({
    status: 'ok',
    detail: expect.stringContaining('bank/pay'),
  });
});
