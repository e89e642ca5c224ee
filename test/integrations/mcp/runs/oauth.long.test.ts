import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { PINS_FILE } from '../../../../src/contract/dispatch/mcp-server.ts';
import { PROJECT_DATA } from '../../../../src/cli/project/settings.ts';
import { built } from '../../../cli/support/built.ts';
import { runHosted } from '../../../cli/support/hosts.ts';
import { startProcess } from '../../../cli/support/running.ts';
import { until } from '../../../support/until.ts';
import { runSignIn } from '../support/sign-in.ts';
import { act, CrmWorld, show, someone } from './crm-world.ts';
import { RemoteCrm } from './crm.ts';
import { readHistories } from './histories.ts';
import { ProtectedServer } from './protected.ts';

async function startServer() {
  const remote = await new RemoteCrm().listen();
  onTestFinished(() => remote.close());
  return { remote, server: await new ProtectedServer().start(remote.url) };
}

it("names the login in pin, and keeps it in a new project's own data folder", async () => {
  const { server } = await startServer();
  const folder = mkdtempSync(path.join(os.tmpdir(), 'run-login-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const dataFolder = path.join(folder, PROJECT_DATA);
  writeFileSync(path.join(folder, '.gitignore'), `${PROJECT_DATA}/\n`);
  writeFileSync(
    path.join(folder, 'mandate.yaml'),
    JSON.stringify({ mcp: { web: { url: server.url, read: ['show'] } } }),
  );
  const pin = () => runHosted(['mcp', 'pin'], { PATH: process.env['PATH'], HOME: folder }, folder);

  const { stderr } = await pin();
  expect(stderr.replaceAll(/\s+/g, ' ')).toContain('mandate mcp login web');
  expect(stderr).not.toContain('status 401');
  const options = { browse: server.browse, env: { MANDATE_DATA: undefined } };
  expect(await runSignIn({ cli: { folder } }, { folder }, ['login', 'web'], options)).toMatchObject({ exitCode: 0 });
  expect(readdirSync(path.join(dataFolder, 'mcp', 'logins'))).toHaveLength(1);
  expect(await pin()).toMatchObject({ exitCode: 0 });
}, 600_000);

it("shares a login between executors, keeps a plan's session while it fails, and stores no token", async () => {
  const { remote, server } = await startServer();
  const world = new CrmWorld();
  await world.openCrm({ web: { url: server.url } }, [remote], { roles: [] });
  onTestFinished(() => world.close());
  const { mandate, folder } = world;
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    MANDATE_DATA: mandate.folder,
    MANDATE_CONFIG: world.configFile,
    MANDATE_TRUST_NAMESPACE: 'yes',
    MANDATE_LOG_LEVEL: 'debug',
    TEMPORAL_ADDRESS: mandate.address,
    TEMPORAL_NAMESPACE: mandate.namespace,
  };
  const keys = { MANDATE_DRAFT_KEYS: `test:${randomBytes(32).toString('hex')}` };
  const logIn = () => runSignIn({ cli: mandate }, world, ['login', 'web'], { browse: server.browse, env });
  const logins = [await logIn()];
  expect(logins).toMatchObject([{ exitCode: 0 }]);

  // Both executors learn at the same moment that the token has expired.
  await server.expireAccess();
  let refusals = 0;
  server.beforeRefusal = () => ((refusals += 1), until('both executors', () => refusals >= 2));
  const program = await built();
  const processes = ['worker', 'executor', 'executor'].map((role) => {
    const running = startProcess(
      program,
      ['worker', '--roles', role],
      { ...env, ...(role === 'executor' && keys) },
      folder,
    );
    onTestFinished(async () => void (running.kill('SIGKILL'), await running.ended()));
    return running;
  });
  await Promise.all(processes.map((each) => each.sees(/ready/)));
  await until('both sessions', () => remote.sessions.size === 2);
  expect(server.refreshes).toBe(1);

  // The token expires while the plan waits for its approval.
  const by = someone();
  const [gate, openGate] = world.createGate();
  const run = await world.plan(act('web/open', { name: 'anna', by, until: gate }), act('web/close', { by }));
  await server.expireAccess();
  await run.decide('approve');
  await world.waitForCall(by);
  expect(server.refreshes).toBe(2);

  // Between the steps, the authorization server is down at first, and then no longer knows the login.
  const waitFor = (text: string) =>
    until(text, async () => JSON.stringify((await world.listActions(run)).at(-1)?.deferred ?? '').includes(text));
  server.isTokenEndpointDown = true;
  await server.endLogin();
  openGate();
  await waitFor('could not be renewed');
  server.isTokenEndpointDown = false;
  await waitFor('The login has expired');
  expect(world.describeCalls(by)).toEqual(['open anna']);
  logins.push(await logIn());
  await world.waitForCall(by, 1);
  const lastTurn = await run.next();
  remote.refuse = ({ method }) =>
    method === 'tools/call'
      ? {
          status: 200,
          error: `You sent ${server.accessTokens.at(-1)}`,
          headers: { 'Content-Type': 'application/json' },
        }
      : undefined;
  (await lastTurn.step(show('web', {}))).finish();
  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(world.describeCalls(by)).toEqual(['open anna', 'close anna']);

  const files = readdirSync(mandate.folder, { withFileTypes: true }).filter((each) => each.isFile());
  const places = {
    histories: await readHistories(world),
    data: files.map(({ name }) => readFileSync(path.join(mandate.folder, name), 'latin1')).join(''),
    pins: readFileSync(path.join(folder, PINS_FILE), 'utf8'),
    ledger: JSON.stringify(await mandate.store.ledger.listEntries({ run: run.id })),
    logs: JSON.stringify([logins, ...processes.map(({ output }) => output)]),
  };
  const tokens = [...server.accessTokens, ...server.refreshTokens];
  expect(tokens).toHaveLength(8);
  expect(places.histories).toContain('You sent [');
  expect(
    Object.entries(places).flatMap(([name, text]) => (tokens.some((each) => text.includes(each)) ? name : [])),
  ).toEqual([]);
}, 600_000);
