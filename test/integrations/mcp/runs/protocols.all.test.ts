import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { getRequestListener } from '@hono/node-server';
import { createMcpHandler } from '@modelcontextprotocol/server';
import { expect, it, onTestFinished } from 'vitest';
import { parseWrittenConfig } from '../../../../src/config/file.ts';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { ServerSession } from '../../../../src/integrations/mcp/runs/session.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { forwardRequest, listenForTest } from '../support/conformant.ts';
import { CRM_SETTINGS, pinCrm, RemoteCrm } from './crm.ts';

const PROGRAM = new URL('../fixtures/modern.mjs', import.meta.url);
const { createModernCrm } = await import(PROGRAM.href);
const LOCAL = { command: [process.execPath, fileURLToPath(PROGRAM)] };

async function startRemote() {
  const handler = createMcpHandler(createModernCrm, { legacy: 'reject' });
  const listener = getRequestListener((request) => handler.fetch(request), { overrideGlobalObjects: false });
  return { url: (await listenForTest(listener)).url };
}

function openProject(settings: object) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'run-protocols-'));
  const written = { mcp: { crm: { ...CRM_SETTINGS, ...settings } } };
  const file = path.join(folder, PINS_FILE);
  writeFileSync(path.join(folder, 'mandate.yaml'), JSON.stringify(written));
  writeFileSync(file, pinCrm('crm'));
  const [server] = parseWrittenConfig(written, folder).mcpServers;
  const session = new ServerSession(server!, { credentials: {}, env: process.env, dataFolder: folder }, true);
  onTestFinished(async () => {
    await session.close();
    rmSync(folder, { recursive: true });
  });
  const env = { PATH: process.env['PATH'], HOME: folder, MANDATE_DATA: folder };
  return {
    session,
    pin: async () => JSON.parse((await runHosted(['mcp', 'pin', '--json'], env, folder)).stdout),
    readPins: () => JSON.parse(readFileSync(file, 'utf8')),
    call: async (tool: string, input = {}) => (await session.verifyTool(tool, input)) ?? session.call(tool, input, 60),
  };
}

const saying = (text: string) => ({ rpc: { result: { content: [{ text }] } } });

it.each([
  ['local', async () => LOCAL],
  ['remote', startRemote],
])('pins the tools and instructions of a %s server of 2026, and names what is new', async (_, start) => {
  const { pin, readPins } = openProject(await start());

  expect(await pin()).toMatchObject({ tools: expect.not.arrayContaining(['crm']), changed: ['crm'] });
  expect(readPins()).toEqual({ crm: { instructions: 'Open a customer first.' }, ...JSON.parse(pinCrm('crm')) });
  expect(await pin()).toMatchObject({ changed: [] });
});

it('treats the process of a local server of 2026 as a session', async () => {
  const { session, call } = openProject(LOCAL);
  await call('open', { name: 'anna' });

  expect(await call('close')).toMatchObject(saying('close anna'));
  expect(session.mode).toBe('stateful');
  await call('show', { fault: 'die' });
  expect(await call('close')).toMatchObject({ cause: 'lost' });
});

it('calls a remote server of 2026 without a session', async () => {
  const { session, call } = openProject(await startRemote());

  expect(await call('open', { name: 'anna' })).toMatchObject(saying('open anna'));
  expect(session.mode).toBe('sessionless');
});

it('follows a server that is redeployed with the other protocol', async () => {
  const older = await new RemoteCrm().listen();
  onTestFinished(() => older.close());
  let target = older.url;
  const { url } = await listenForTest((request, response) =>
    forwardRequest(request, response, target, request.headers),
  );
  const { session } = openProject({ url });

  for (const next of [older.url, (await startRemote()).url, older.url]) {
    target = next;
    session.forgetTools();
    expect(await session.verifyTool('open', {})).toBeUndefined();
    expect(session.mode).toBe(next === older.url ? 'stateful' : 'sessionless');
  }
});
