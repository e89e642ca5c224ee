import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { parseWrittenConfig } from '../../../../src/config/file.ts';
import { saveJson } from '../../../../src/config/mcp/files.ts';
import { getLoginFile, lockLogin } from '../../../../src/config/mcp/logins.ts';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { describeLaunch } from '../../../../src/integrations/mcp/runs/launch.ts';
import { renewInTime } from '../../../../src/integrations/mcp/runs/login.ts';
import { ServerSession } from '../../../../src/integrations/mcp/runs/session.ts';
import { until } from '../../../support/until.ts';
import { CRM_SETTINGS, pinCrm, RemoteCrm } from './crm.ts';

async function openSession(settings: object = {}) {
  const remote = await new RemoteCrm().listen();
  const folder = mkdtempSync(path.join(os.tmpdir(), 'run-tokens-'));
  writeFileSync(path.join(folder, PINS_FILE), pinCrm('crm'));
  const [server] = parseWrittenConfig(
    { mcp: { crm: { ...CRM_SETTINGS, url: remote.url, ...settings } } },
    folder,
  ).mcpServers;
  const session = new ServerSession(server!, { credentials: {}, env: {}, dataFolder: folder }, true);
  onTestFinished(async () => {
    await session.close();
    remote.close();
    rmSync(folder, { recursive: true });
  });
  const file = getLoginFile(folder, describeLaunch(server!, {}, {}));
  const saveToken = (accessToken: string) => saveJson(file, { url: remote.url, accessToken });
  return { remote, folder, file, session, saveToken };
}

it('hides a token that was replaced before the answer that quotes it', async () => {
  const { remote, folder, session, saveToken } = await openSession();
  const gate = path.join(folder, 'gate');
  saveToken('the-first-token');
  await session.verifyTool('show', {});
  const slow = session.call('show', { name: 'the-first-token', until: gate }, 60);
  await until('the call', () => remote.calls[0]);
  saveToken('the-second-token');
  await session.call('show', {}, 60);
  writeFileSync(gate, '');

  expect(JSON.stringify(await slow)).toContain('show [redacted earlier token 1]');
});

it('lets a call wait in its session if only the call shows that the login has ended', async () => {
  const { remote, session, saveToken } = await openSession();
  saveToken('the-first-token');
  await session.verifyTool('open', {});
  await session.call('open', { name: 'anna' }, 60);
  remote.refuse = () => ({ status: 401 });

  expect(await session.call('close', {}, 60)).toMatchObject({ cause: 'down' });
  expect(await session.verifyTool('close', {})).toMatchObject({ cause: 'down' });
  remote.refuse = () => undefined;
  saveToken('the-second-token');
  expect(await session.verifyTool('close', {})).toBeUndefined();
  await session.call('close', {}, 60);
  expect(remote.calls.map(({ tool, customer }) => `${tool} ${customer}`)).toEqual(['open anna', 'close anna']);
});

it('sends no call that a renewal has delayed beyond its deadline', async () => {
  const { remote, file, session, saveToken } = await openSession();
  saveToken('the-first-token');
  await session.verifyTool('open', {});
  saveJson(file, { url: remote.url, accessToken: 'the-first-token', renewAtMs: 1 });
  let calling: ReturnType<typeof session.call> | undefined;
  await lockLogin(file, async () => {
    const beginByMs = Date.now() + 200;
    calling = session.call('open', {}, 60, beginByMs);
    await until('the deadline', () => Date.now() > beginByMs);
    saveToken('the-second-token');
  });

  expect(await calling).toMatchObject({ cause: 'busy' });
  expect(remote.calls).toEqual([]);
});

it('stops waiting for a renewal while another process keeps the login locked', async () => {
  const { remote, file } = await openSession();

  await lockLogin(file, () => expect(renewInTime({ file, url: remote.url }, 20)).rejects.toThrow('took more than'));
  // The renewal goes on, and needs the folder.
  await sleep(100);
});

it.each([{ oauth: false }, { headers: { Authorization: 'Bearer wrong' } }])(
  'advises no login with %j',
  async (settings) => {
    const { remote, session } = await openSession(settings);
    remote.refuse = () => ({ status: 401 });

    expect(await session.verifyTool('show', {})).toMatchObject({ reason: expect.stringContaining('HTTP status 401') });
  },
);
