import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { temporalSettings } from '../../cli/support/built.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { until } from '../../support/until.ts';
import { FOR_BANK, McpWorld } from './support/mcp-world.ts';
import { installRealServers } from './support/real-servers.ts';

const servers = await installRealServers();

describeOnEachDatabase('the relay', (fresh) => {
  async function withWorld(work: (world: McpWorld) => Promise<void>): Promise<void> {
    const { location } = await fresh();
    const world = await McpWorld.open('url' in location ? { DATABASE_URL: location.url } : {});
    try {
      await world.start();
      await work(world);
    } finally {
      await world.remove();
    }
  }

  it('governs a real server, and delivers large results without a warning', () =>
    withWorld(async (world) => {
      const project = world.addProject(
        'ask:\n  - { tool: files/read_text_file, when: "input.path.endsWith(\'.log\')" }\n',
      );
      const at = (name: string): string => join(project.folder, name);
      const files = await project.connect(['--name', 'files', '--for', `node '${servers.filesystem}' .`]);
      const [written] = await Promise.all([
        files.call('write_file', { path: at('a.txt'), content: 'new' }),
        world.decide('a.txt'),
      ]);
      const [rejected] = await Promise.all([
        files.call('write_file', { path: at('b.txt'), content: 'new' }),
        world.decide('b.txt', 'reject'),
      ]);
      expect(written.text).toEqual(expect.stringContaining('Successfully wrote'));
      expect(project.read('a.txt')).toBe('new');
      expect(rejected.text).toEqual(expect.stringContaining('because I say so'));
      expect(project.read('b.txt')).toBeUndefined();
      expect((await files.call('read_text_file', { path: at('a.txt') })).text).toBe('new');
      for (const bytes of [3_000_000, 12_000_000]) {
        project.write(`${bytes}.log`, 'x'.repeat(bytes));
        const [{ text }] = await Promise.all([
          files.call('read_text_file', { path: at(`${bytes}.log`) }),
          world.decide(`${bytes}.log`),
        ]);
        expect(text.length).toBe(bytes);
      }
      expect(await world.stop()).not.toMatch(/WARN|ERROR/);
    }));

  it('executes each call once and keeps its server, wherever Mandate is killed', () =>
    withWorld(async (world) => {
      const project = world.addProject('allow:\n  - tool: bank/note\n');
      const [bank, own] = [
        await project.connect(),
        await project.connect([], {}, { versionNegotiation: { mode: 'auto' } }),
      ];
      const asked = [bank.call('pay', { to: 'ada' }), own.call('request_approval', { action: 'Close the books' })];
      const state = (await bank.call('balance', { fault: 'state' })).text;
      const running = bank.call('note', { to: 'bob', until: 'go' });
      await Promise.all([
        world.findRequest('ada'),
        world.findRequest('the books'),
        until('the call', () => project.calls().includes('note bob 0')),
      ]);

      await world.stop('SIGKILL');
      project.write('go', '');
      expect((await running).text).toBe('note bob 0 done');
      await world.start();
      await world.decide('ada');
      await world.decide('the books');

      // On a busy machine, the pipe may have given up before the restart. The model then repeats its call.
      const [paid, approved] = await Promise.all(asked);
      expect((paid?.isError ? await bank.call('pay', { to: 'ada' }) : paid)?.text).toBe('pay ada 0 done');
      expect(
        (approved?.isError ? await own.call('request_approval', { action: 'Close the books' }) : approved)?.text,
      ).toMatch(/^Approved by/);
      expect((await bank.call('note', { to: 'bob', until: 'go' })).text).toBe('note bob 0 done');
      expect((await bank.call('balance', { fault: 'state' })).text).toBe(state.replace('1 calls', '5 calls'));
      expect(await world.listUnknown()).toEqual([]);
      expect(await world.listRequests('')).toEqual([]);
      expect(project.calls().slice(1, -1)).toEqual(['note bob 0', 'pay ada 0', 'note bob 0']);
    }));
});

it('does not repeat a call that a restored database lacks', async () => {
  const world = await McpWorld.open();
  onTestFinished(() => world.remove());
  const project = world.addProject('wait: 1s\nallow:\n  - tool: bank/pay\n');
  const data = world.cli.folder;
  const listDatabase = (folder: string): string[] =>
    readdirSync(folder).filter((name) => name.startsWith('mandate.db'));
  await world.cli.json(['migrate']);
  for (const name of listDatabase(data)) cpSync(join(data, name), join(project.folder, name));
  await world.start();
  const session = await project.connect();
  const input = { to: 'ada', fault: 'die' };
  expect((await session.call('pay', input)).text).toContain('Outcome unknown');

  await world.stop();
  for (const name of listDatabase(data)) rmSync(join(data, name));
  for (const name of listDatabase(project.folder)) cpSync(join(project.folder, name), join(data, name));
  await world.start();

  expect((await session.call('pay', input)).text).toMatch(/Outcome unknown|Not done|Nothing has been done/);
  expect(project.calls()).toEqual(['pay ada 0']);
});

it('starts Mandate for the example, but not after people have stopped it', async () => {
  const world = await McpWorld.open();
  onTestFinished(() => world.remove());
  const script = fileURLToPath(new URL('../../../examples/mcp/agent.mjs', import.meta.url));
  const env = { PATH: process.env['PATH'], MANDATE_DATA: world.cli.folder, ...temporalSettings() };
  const example = execa(process.execPath, [script], { env, extendEnv: false });
  let printed = '';
  example.stdout.on('data', (part: Buffer) => (printed += part.toString()));
  await Promise.race([example, until('the question', () => printed.includes('mandate approve'))]);
  await world.decide('bank/pay');
  expect((await example).stdout).toMatch(/Balance: 1000.*Paid 20.*Denied by rule.*Paid 500.*Balance: 480/s);

  const project = world.addProject('deny:\n  - tool: bank/note\n');
  await (await project.launch(FOR_BANK)).call('balance');
  await world.cli.run(['dev', '--stop']);
  const session = await project.launch(FOR_BANK);
  expect((await session.client.listTools()).tools).toHaveLength(4);
  expect(await session.call('pay')).toEqual({
    text: expect.stringMatching(/^Not done this time: .*Mandate is not running.*"mandate dev"/),
    isError: true,
  });
  expect(project.calls()).toHaveLength(1);
});
