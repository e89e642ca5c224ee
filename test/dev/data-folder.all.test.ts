import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Database from 'libsql';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { getStoreLocation, readConfig } from '../../src/config/config.ts';
import { getMcpPath, saveJson } from '../../src/config/mcp/files.ts';
import { openEnvironment } from '../../src/dev/embedded-environment.ts';
import { claimFolder, findDevServer } from '../../src/dev/environment.ts';
import { readPidNamespace } from '../../src/dev/is-alive.ts';
import { removeUnfinishedDatabase } from '../../src/dev/temporal-database.ts';
import { openStore } from '../../src/store/open.ts';
import { openCli, type Cli } from '../cli/support/mandate-cli.ts';
import { withDev } from '../support/dev-session.ts';

// Above the highest possible ID, as the process of another container may seem.
const UNKNOWN_PID = 2 ** 23;

let cli: Cli;
const config = () => readConfig({ MANDATE_DATA: cli.folder });
const publish = (pid: number, pidNamespace = 'another container') =>
  writeFileSync(join(cli.folder, 'dev.json'), JSON.stringify({ pid, pidNamespace, holdsLock: true }));
beforeEach(async () => void (cli = await openCli()));
afterEach(() => cli.remove());

it('tells by the lock whether a server runs, whatever has its process ID', async () => {
  publish(process.pid);
  expect(await findDevServer(config())).toBeUndefined();

  const lock = await claimFolder(config());
  expect(await findDevServer(config())).toBeUndefined();
  publish(UNKNOWN_PID);
  expect(await findDevServer(config())).toBeDefined();
  lock?.release();
});

it("ignores a killed server whose lock hasn't been released yet", async () => {
  const lock = await claimFolder(config());
  publish(UNKNOWN_PID, readPidNamespace());

  expect(await findDevServer(config())).toBeUndefined();
  lock?.release();
});

it('starts nothing beside a server that runs without the lock, until it has ended', async () => {
  const file = join(cli.folder, 'dev.json');
  writeFileSync(file, JSON.stringify({ pid: process.pid }));
  const opening = openEnvironment({ config: config(), env: {}, onProgress: () => undefined });
  await expect(opening).rejects.toThrow(`Process ${process.pid} is using`);

  writeFileSync(file, JSON.stringify({ pid: UNKNOWN_PID }));
  const lock = await claimFolder(config());
  expect(lock).toBeDefined();
  lock?.release();
});

it('starts after an interrupted first start, and holds the folder until it stops', async () => {
  writeFileSync(join(cli.folder, 'temporal.db'), '');

  await withDev(cli, {}, async () => expect(await claimFolder(config())).toBeUndefined());

  const lock = await claimFolder(config());
  expect(lock).toBeDefined();
  lock?.release();
});

it.each([
  ['a server starts', () => withDev(cli, {}, () => Promise.resolve())],
  ['the database is migrated', () => cli.json(['migrate'])],
])('moves stored MCP calls into the database when %s', async (_when, run) => {
  const call = { key: 'k', scope: '["mcp","bank"]', digest: 'd', session: 's', tool: 'bank/pay', definition: '' };
  saveJson(getMcpPath(cli.folder, 'calls', 'k.json'), { ...call, message: 'm', changedMs: Date.now() });

  await run();

  const store = await openStore(getStoreLocation(config()));
  const stored = await store.mcpCalls.get('k');
  await store.close();
  expect(stored).toMatchObject({ digest: 'd' });
  expect(existsSync(getMcpPath(cli.folder, 'calls'))).toBe(false);
});

it("starts nothing if the folder became a team's server while it waited for the lock", async () => {
  const lock = await claimFolder(config());
  const opening = openEnvironment({ config: config(), env: {}, onProgress: () => undefined });

  writeFileSync(join(cli.folder, 'server.json'), '{"url":"https://mandate.example.org"}');
  lock?.release();

  await expect(opening).rejects.toThrow('has taken over');
});

it('refuses a restore while another process has the folder', async () => {
  const lock = await claimFolder(config());

  const { stderr } = await cli.run(['restore', join(cli.folder, 'backup'), '--json']);
  lock?.release();

  expect(JSON.parse(stderr)).toMatchObject({ error: { type: 'AlreadyRunning' } });
});

it.each([
  ['create table shards (id)', false],
  ['create table namespaces (name)', false],
  ["create table namespaces (name); insert into namespaces values ('default')", true],
])("after %j, Temporal's file is kept: %s", (statements, isKept) => {
  const file = join(cli.folder, 'temporal.db');
  const database = new Database(file);
  database.exec(statements);
  database.close();

  removeUnfinishedDatabase(file);

  expect(existsSync(file)).toBe(isKept);
});

it.each(['temporal.db', 'mandate.db'])('exits if %s is damaged, and keeps the file', async (name) => {
  const file = join(cli.folder, name);
  writeFileSync(file, 'not SQLite'.repeat(100));

  expect(await cli.start(['dev']).ended()).toMatchObject({ exitCode: 1 });
  expect(readFileSync(file, 'utf8')).toBe('not SQLite'.repeat(100));
});
