import { writeFile } from 'node:fs/promises';
import type { Command } from 'commander';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createProgram } from '../../../src/cli/commands.ts';
import { proveDecision } from '../../../src/client/approval/prove-decision.ts';
import { createApiAccessProof, proveOrder } from '../../../src/client/prove-order.ts';
import { checkTeam } from '../../../src/integrations/hook/team/server.ts';
import { parseAgentKey } from '../../../src/policy/approval/token.ts';
import { createAgentCallHandler } from '../../../src/server/agent-calls.ts';
import { createApp } from '../../../src/server/app.tsx';
import { createMcpEntrance } from '../../../src/server/mcp/entrance.ts';
import type { McpOptions } from '../../../src/server/mcp/session.ts';
import type { Page } from '../../../src/server/routes.ts';
import { openCli } from '../../cli/support/mandate-cli.ts';
import { issueStartKey } from '../../support/agent-key.ts';
import { PageWorld } from '../../support/page-world.ts';
import type { Run } from '../../workflows/workflow-agent/world.ts';
import { ERASURE_INPUTS as inputs, FrontDesk } from './front-desk.ts';
import { withVersion } from '../../support/with-version.ts';

const desk = new FrontDesk();
let app: Page;
let run: Run;
let requestId: string;

beforeAll(async () => {
  await desk.open();
  run = await desk.startByName(desk.keys.helpdesk, 'erasure', inputs);
  requestId = await run.request();
  // Even a name that the configuration makes an operator gains nothing.
  const operators = [{ id: 'gus' }, { id: 'helpdesk' }];
  const mostAMinute = { 'failed sign-in': 10_000, 'without a session': 10_000 };
  const options = { ...desk.options, operators, mostAMinute };
  const hooks = createAgentCallHandler({ ...options, hookSecret: 'secret' });
  app = createApp({ ...options, mcp: createMcpEntrance(options as unknown as McpOptions) }, hooks);
});
afterAll(() => desk.close());

/** The two kinds of secret only differ in their prefix. */
const asPersonalToken = (key: string): string => key.replace('mdk_', 'mdt_');

const OWN = ['POST /api/pipelines/:name/runs', 'GET /api/pipelines/:name/runs/:runId'];
const PUBLIC = ['GET /assets/:name', 'GET /health', 'GET /live', 'GET /ready', 'GET /api/openapi.json', 'GET /sign-in'];

/** Returns the routes that don't refuse a secret, which is sent as a header, a cookie and a form's token. */
async function listOpenRoutes(secret: string): Promise<string[]> {
  const routes = new Set(app.routes.flatMap(({ method, path }) => (method === 'ALL' ? [] : `${method} ${path}`)));
  expect([...routes]).toEqual(
    expect.arrayContaining([
      'POST /mcp/:name?',
      'POST /api/hook',
      'POST /sign-in',
      'GET /api/requests/:requestId/reads',
    ]),
  );
  const [cookieName] = (await new PageWorld(desk.mandate.store).signIn('eve')).split('=');
  const open: string[] = [];
  for (const route of routes) {
    const [method = '', pattern = ''] = route.split(' ');
    const path = pattern
      .replace(/:digest.*/, `sha256:${'0'.repeat(64)}`)
      .replace(/(?<=runs\/):\w+/, run.id)
      .replace(/(?<=requests\/):\w+/, requestId)
      .replace(/(?<=\/):\w+(\{.*\})?\??/g, 'erasure');
    const isForProgram = /^\/(api|mcp)/.test(path);
    const body = isForProgram ? JSON.stringify({ runId: run.id, inputs }) : new URLSearchParams({ token: secret });
    const headers = {
      Authorization: `Bearer ${secret}`,
      cookie: `${cookieName}=${secret}`,
      'sec-fetch-site': 'same-origin',
    };
    const { status, headers: answered } = await app.request(path, {
      method,
      headers,
      ...(method === 'POST' && { body }),
    });
    const isSentToSignIn = status === 303 && answered.get('location')?.startsWith('/sign-in?') === true;
    const isRefused = status === 401 || (!isForProgram && (status === 403 || isSentToSignIn));
    if (!isRefused && !PUBLIC.includes(route)) open.push(isForProgram && status === 200 ? route : `${route} ${status}`);
  }
  return open;
}

it('only opens the routes that start and read its own runs', async () => {
  expect(await listOpenRoutes(desk.keys.helpdesk)).toEqual(OWN);
});

it('opens no route as a personal token, or with a proof made from it', async () => {
  const token = asPersonalToken(desk.keys.helpdesk);

  expect(await listOpenRoutes(token)).toEqual([]);
  expect(await listOpenRoutes(createApiAccessProof(token))).toEqual([]);
});

it("opens no route once it has expired, been revoked or been disabled, not even that for a call's outcome", async () => {
  const { store } = desk.mandate;
  const changer = { by: 'gus', time: new Date().toISOString() };
  const revoked = await issueStartKey(store, 'helpdesk');
  await store.tokens.revokeWithSessions(parseAgentKey(revoked)!.id, changer);
  await store.principals.update('portal', { active: false }, changer);
  const expired = await issueStartKey(store, 'helpdesk', '2020-01-01T00:00:00.000Z');

  for (const key of [revoked, expired, desk.keys.portal]) expect(await listOpenRoutes(key)).toEqual([]);
});

it("decides nothing and gives no order through Temporal, even as the run's requester", async () => {
  const { digest } = await desk.client.request(requestId);
  const token = asPersonalToken(desk.keys.helpdesk);
  const decision = proveDecision(token, requestId, { verdict: 'approve', digest });

  expect(await desk.client.decide(requestId, decision)).toHaveProperty(
    'message',
    expect.stringContaining('only people can decide'),
  );
  expect((await desk.client.operate(run.id, proveOrder(token, run.id, { order: 'cancel' }))).outcome).toBe(
    'NotAnOperator',
  );
});

function listCommands(parent: Command, words: readonly string[] = []): { words: string[]; command: Command }[] {
  return parent.commands.flatMap((command) => {
    const path = [...words, command.name()];
    return [{ words: path, command }, ...listCommands(command, path)];
  });
}

// These take a token without having `--as`.
const OTHERS =
  /^(prove \w+|status|runs|follow|logs|inbox|paused|report|ledger export|(agents|standing|schedule) list)$/;

function takesToken({ words, command }: ReturnType<typeof listCommands>[number]): boolean {
  // Attestations are signed with a founder's key.
  if (words[0] === 'attest') return false;
  return command.options.some(({ long }) => long === '--as') || OTHERS.test(words.join(' '));
}

it('works in no command that takes a token', async () => {
  const cli = await openCli({ MANDATE_URL: desk.url });
  onTestFinished(() => cli.remove());
  await writeFile(`${cli.folder}/rules.yaml`, withVersion('deny: [{ tool: pay }]'));
  const values: Record<string, string> = {
    run: run.id,
    request: requestId,
    pipeline: cli.file('gate.yaml'),
    task: 'x',
    tier: 'T1',
    file: `${cli.folder}/rules.yaml`,
    '--reason': 'x',
    '--adjust': 'x',
    '--email': 'x@example.org',
    '--max-uses': '1',
    '--expires': '1d',
    '--cron': '0 2 * * *',
    outcome: 'happened',
  };
  const commands = listCommands(await createProgram(() => true)).filter(takesToken);
  expect(commands.length).toBeGreaterThan(50);

  const accepted: string[] = [];
  for (const { words, command } of commands) {
    const args = command.registeredArguments.flatMap((each) => values[each.name()] ?? (each.required ? 'x' : []));
    const options = command.options.flatMap(({ mandatory, long = '' }) =>
      mandatory || long in values ? [long, values[long] ?? 'x'] : [],
    );
    const { exitCode, stderr } = await cli.run([...words, ...args, ...options], {
      env: { MANDATE_TOKEN: desk.keys.helpdesk },
    });
    if (exitCode === 0 || !stderr.includes('MANDATE_TOKEN')) accepted.push(`${words.join(' ')}: ${exitCode} ${stderr}`);
  }

  expect(accepted).toEqual([]);
  expect((await desk.client.request(requestId)).status).toBe('pending');
}, 300_000);

it("isn't accepted as an agent key by mandate init's check", async () => {
  expect(await checkTeam({ url: desk.url, key: desk.keys.helpdesk })).toMatchObject({ failure: 'refused' });
});
