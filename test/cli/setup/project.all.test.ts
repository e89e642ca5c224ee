import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { getCacheFolder } from '../../../src/config/cache-folder.ts';
import { findLastingPort } from '../../../src/dev/lasting-port.ts';
import { ensureTemporal } from '../../../src/dev/temporal-binary.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli, type Running } from '../support/mandate-cli.ts';

const KIND = `import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from ${JSON.stringify(createRequire(import.meta.url).resolve('zod'))};
export const kind = {
  target: z.object({}),
  payload: z.object({ fails: z.boolean() }),
  undo: 'yes',
  credentials: ['CLOUD_TOKEN'],
  summarize: () => 'Resize',
  async execute({ payload }) {
    if (payload.fails) throw new Error('socket hang up');
    writeFileSync('started', '');
    while (!existsSync('finish')) await sleep(50);
    return { happened: {} };
  },
};`;

let cli: Cli;
let dev: Running;
let exported: Record<string, string>;
let portsBefore: { page: number; pages: number };
const occupants: Server[] = [];

async function occupy(port: number): Promise<void> {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1');
  occupants.push(server);
  await once(server, 'listening');
}

/** Returns a `temporal` program that waits before it starts a server, so that the test can take a port. */
async function writeWaitingTemporal(): Promise<string> {
  const { env } = process;
  const { path } = await ensureTemporal({ env, cacheFolder: getCacheFolder(env), onProgress: () => undefined });
  const wait = `touch '${cli.folder}/spawned'; until [ -e '${cli.folder}/taken' ]; do sleep 0.05; done`;
  const file = join(cli.folder, 'temporal');
  writeFileSync(file, `#!/bin/sh\ncase "$*" in *--ui-port*) ${wait};; esac\nexec '${path}' "$@"\n`, { mode: 0o700 });
  return file;
}

beforeAll(async () => {
  cli = await openCli();
  const data = join(cli.folder, '.mandate-data');
  mkdirSync(data, { mode: 0o700 });
  writeFileSync(join(cli.folder, 'resize.mjs'), KIND);
  writeFileSync(join(cli.folder, 'mandate.yaml'), 'kinds: [{ name: resize, module: ./resize.mjs }]');
  portsBefore = { page: await findLastingPort(), pages: await findLastingPort() };
  writeFileSync(join(data, 'ports.json'), JSON.stringify(portsBefore));
  await occupy(portsBefore.page);

  const env = { XDG_DATA_HOME: cli.folder, CLOUD_TOKEN: 'Zq81hfk2', TEMPORAL_CLI_PATH: await writeWaitingTemporal() };
  dev = cli.start(['dev', '--worker', 'sleep 600'], env, cli.folder);
  await until('Temporal to be spawned', () => existsSync(join(cli.folder, 'spawned')));
  await occupy(portsBefore.pages);
  writeFileSync(join(cli.folder, 'taken'), '');

  await until('the worker', () => readOutput().includes('Started your worker'));
  const line = /other terminals +export (.*)/.exec(readOutput())?.[1] ?? '';
  exported = Object.fromEntries(line.split(' ').map((pair) => pair.replaceAll("'", '').split('=')));
});
afterAll(async () => {
  dev.kill('SIGKILL');
  await dev.ended();
  for (const server of occupants) server.close();
  await cli.remove();
});

const readOutput = (): string => dev.output.stdout + dev.output.stderr;
const readPorts = () => JSON.parse(readFileSync(join(cli.folder, '.mandate-data', 'ports.json'), 'utf8'));

async function resize(payload: { fails: boolean }): Promise<string> {
  const connection = await Connection.connect({ address: exported['TEMPORAL_ADDRESS'] ?? '' });
  try {
    const action = { kind: 'resize', target: {}, payload };
    const request = {
      draftId: randomUUID(),
      run: 'nightly',
      agent: 'clerk',
      requester: 'shop',
      approval: 'none',
      action,
    } as const;
    return (await createMandate(new Client({ connection })).dispatch(request)).draftId;
  } finally {
    await connection.close();
  }
}

it("starts on another port if the Temporal UI's is taken after the check", () => {
  expect(readPorts().pages).not.toBe(portsBefore.pages);
  expect(readOutput()).toContain(`http://127.0.0.1:${readPorts().pages}`);
});

it('says that the web UI has moved', () => {
  expect(readOutput()).toContain(
    `Port ${portsBefore.page} is in use, so the web UI has moved to port ${readPorts().page}.`,
  );
});

it("names the variables that the worker doesn't get, without their values", () => {
  expect(readOutput()).toMatch(/Withheld from your worker.*: CLOUD_TOKEN\./);
  expect(readOutput()).not.toContain('Zq81hfk2');
});

it('signs you in after the export line', async () => {
  expect(await cli.json(['open'], exported)).toHaveProperty('signIn');
});

it.each([{ TEMPORAL_ADDRESS: 'temporal.example:7233' }, { MANDATE_TRUST_NAMESPACE: 'no' }])(
  'signs nobody in with %j',
  async (setting) => {
    expect(Object.keys(await cli.json(['open'], { ...exported, ...setting }))).toEqual(['page']);
  },
);

it("invites an approver on this machine, who can't invite others", async () => {
  const { stdout, stderr } = await cli.run(['people', 'invite', 'lea'], { env: exported });
  const [url = '', token = ''] = stdout.trim().split('#');
  const headers = { origin: new URL(url).origin };

  const signedIn = await fetch(url, { method: 'POST', headers, body: new URLSearchParams({ token }) });
  const byLea = await cli.run(['people', 'invite', 'max', '--as', 'lea'], { env: exported });

  expect(stderr).toContain('only works on this machine');
  expect(signedIn.status).toBe(200);
  expect(byLea).toMatchObject({ stdout: '', stderr: expect.stringContaining('operator') });
});

it('prints a notification as a sentence', async () => {
  await resize({ fails: true });

  await dev.sees(/^The outcome of resize \S+ is unknown/m);
  expect(readOutput()).not.toContain('{"');
});

it('says which action a stop waits for', async () => {
  const draftId = await resize({ fails: false });
  await until('the action', () => existsSync(join(cli.folder, 'started')));

  const stop = cli.start(['dev', '--stop'], exported);
  await stop.sees(new RegExp(`resize, action ${draftId}`));
  writeFileSync(join(cli.folder, 'finish'), '');

  expect(await stop.ended()).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('Unfinished runs continue'),
  });
});
