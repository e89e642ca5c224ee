import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { cancelStandingRequest } from '../../src/client/standing-approval.ts';
import { ToolCall } from '../../src/contract/call/call.ts';
import { startPageServer, type PageServer } from '../../src/server/server.ts';
import { issueStartKey } from '../support/agent-key.ts';
import { aRequest } from '../support/ask.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { tokenFor } from '../support/tokens.ts';
import { until } from '../support/until.ts';
import { built } from './support/built.ts';
import { createCallsOn } from '../support/call-deps.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

let mandate: Mandate;
let server: PageServer;
let ana: Cli;
let gus: Cli;
let env: Record<string, string>;

beforeAll(async () => {
  mandate = await startMandate({ env: { MANDATE_TRUST_NAMESPACE: 'no' } });
  const { store, client } = mandate;
  const cancelStandingApproval = (id: string): ReturnType<typeof cancelStandingRequest> =>
    cancelStandingRequest(client, id);
  const options = { store, mandate: createMandate(client), cancelStandingApproval, operators: undefined };
  server = await startPageServer(options, '127.0.0.1', 0);
  const MANDATE_URL = `http://127.0.0.1:${server.port}`;
  env = { MANDATE_URL, MANDATE_TOKEN: await tokenFor(mandate.store, 'ana') };
  // Each has an empty data folder and no Temporal server.
  ana = await openCli(env);
  gus = await openCli({ MANDATE_URL, MANDATE_TOKEN: await tokenFor(mandate.store, 'gus') });
});
afterAll(async () => {
  await Promise.all([ana.remove(), gus.remove()]);
  await server.close();
  await mandate.stop();
});

describe('with MANDATE_URL and without Temporal and database', () => {
  it('starts and follows a run, and approves its request', async () => {
    const run = gus.start(['run', gus.file('gate.yaml'), '--input', 'approver=ana', '--json']);
    await run.sees(/started by gus/);
    const [asked] = await until('the request', async () => {
      const rows = await ana.json<{ requestId: string; runId: string }[]>(['inbox', '--mine']);
      return rows.length > 0 && rows;
    });
    const { requestId = '', runId = '' } = asked ?? {};
    const shown = await ana.run(['inbox', requestId]);
    const approved = await ana.json(['approve', requestId, '--reason', 'read it']);
    const ended = await run.ended();
    const report = await ana.json(['report', runId]);

    expect(shown.stdout).toContain('May it go on?');
    expect(approved).toMatchObject({ outcome: 'accepted', status: 'approved', by: 'ana' });
    expect(ended).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('"type":"run.ended"') });
    expect(report).toMatchObject({ runId, status: 'completed', requester: 'gus' });
    expect(await gus.json(['report', '--since', '30d'])).toMatchObject({ people: [{ person: 'ana', approved: 1 }] });
    expect(await mandate.store.ledger.listEntries({ run: 'exports' })).toMatchObject([
      { body: { by: 'gus', via: 'api', what: 'report' } },
    ]);
    expect(await gus.json(['report', '--since', '30d', '--runs'])).toMatchObject({
      runs: [{ runId, status: 'completed', requester: 'gus', approvers: ['ana'] }],
    });
    const { stdout } = await gus.run(['report', '--since', '30d', '--runs']);
    expect(stdout).toMatch(/completed +gus +ana +not reported.*Cost of 1 run: not reported/s);
  });

  it('pauses, cancels, grants, withdraws and reads the ledger', async () => {
    const { runId } = await gus.json<{ runId: string }>(['run', gus.file('gate.yaml'), '--detach']);
    await until('it to run', async () => (await gus.json<unknown[]>(['inbox', '--run', runId])).length > 0);
    const paused = await gus.json(['pause', runId, '--reason', 'lunch']);
    const cancelled = await gus.run(['cancel', runId]);
    const followed = await gus.run(['follow', runId]);
    const terms = ['--kind', 'github_comment', '--target', 'repo=acme/site', '--agent', 'packer', '--max-uses', '2'];
    const granted = await gus.json<{ mandateId: string }>(
      ['standing', 'grant', ...terms].concat(['--expires', '7d', '--reason', 'notes', '--approver', 'ana']),
    );
    await ana.json(['approve', granted.mandateId]);
    const withdrawn = await until('the mandate', async () => {
      const mandates = await gus.json<unknown[]>(['standing', 'list']);
      return mandates.length > 0 && gus.json(['standing', 'withdraw', granted.mandateId, '--reason', 'over']);
    });
    const limits = await gus.json(['limits', 'pause', '--reason', 'lunch']);
    const resumed = await gus.json(['limits', 'resume', '--reason', 'back']);
    const ledger = await gus.json(['ledger', 'verify']);

    expect(paused).toMatchObject({ outcome: 'accepted', status: 'paused' });
    expect(cancelled.exitCode).toBe(0);
    expect(followed).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('cancelled') });
    expect(withdrawn).toMatchObject({ outcome: 'withdrawn', withdrawnBy: 'gus' });
    expect(limits).toMatchObject({ outcome: 'paused', by: 'gus' });
    expect(resumed).toMatchObject({ outcome: 'resumed' });
    expect(ledger).toMatchObject({ ok: true });
  });

  it('ends each pause with the command that it prints', async () => {
    for (const target of [
      ['pause', '--executors'],
      ['pause', '--agent', 'packer'],
      ['limits', 'pause'],
    ])
      await gus.json(target);
    const pauses = await gus.json<{ resume: string }[]>(['paused']);

    for (const { resume } of pauses) await gus.json(resume.split(' ').slice(1));

    expect(pauses).toHaveLength(3);
    expect(await mandate.store.pauses.list()).toEqual([]);
  });

  it('names the user who paused a schedule once', async () => {
    await gus.json(['schedule', gus.file('gate.yaml'), '--name', 'nightly', '--cron', '0 2 * * *']);
    await gus.run(['schedule', 'pause', 'nightly', '--reason', 'holidays']);
    const shown = await gus.json(['schedule', 'show', 'nightly']);
    await gus.run(['schedule', 'delete', 'nightly']);

    expect(shown).toMatchObject({ paused: 'gus: holidays' });
  });

  it.each([
    ['--cron', 'every day', 'a crontab line must have 5 fields (minute, hour'],
    ['--cron', '@every day', 'a crontab line must have future times'],
    ['--time-zone', 'Berlin', 'the time zone must be a name such as Europe/Berlin, given "Berlin"'],
    ['--name', 'at night', 'a schedule name must be 1 to 60 letters'],
  ])('names the invalid option of a schedule: %s "%s"', async (option, value, message) => {
    const args = ['schedule', gus.file('gate.yaml'), '--cron', '0 2 * * *', option, value];

    expect(await gus.run(args)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(`mandate: ${option}: ${message}`),
    });
  });

  it('names commands that need the database', async () => {
    const people = await ana.run(['people', '--json']);
    const doctor = await ana.run(['doctor', '--json']);
    const unsigned = await ana.run(['runs', '--json'], { env: { MANDATE_TOKEN: '' } });
    const away = await ana.run(['runs', '--json'], { env: { MANDATE_URL: 'http://127.0.0.1:9' } });
    const another = await ana.run(['run', ana.file('gate.yaml'), '--as', 'gus', '--json']);

    for (const { stderr } of [people, doctor]) {
      expect(JSON.parse(stderr)).toMatchObject({
        error: { type: 'NotOverApi', hint: expect.stringMatching(/without MANDATE_URL/) },
      });
    }
    expect(JSON.parse(unsigned.stderr)).toMatchObject({ error: { type: 'Usage', field: 'MANDATE_TOKEN' } });
    expect(JSON.parse(away.stderr)).toMatchObject({ error: { type: 'Unavailable' } });
    expect(JSON.parse(another.stderr)).toMatchObject({ error: { type: 'Usage', field: 'as' } });
  });
});

it('runs the commands in docs/reference/api.md', async () => {
  const page = await readFile(new URL('../../docs/reference/api.md', import.meta.url), 'utf8');
  const commands = [...page.matchAll(/```sh\n(.*?)```/gs)]
    .map(([, text = '']) => text)
    .filter((text) => /curl/.test(text));
  // The page's pipeline asks ben, who must be able to decide.
  await tokenFor(mandate.store, 'ben');
  const asked = await createMandate(mandate.client).ask(aRequest());
  const { digest } = await createMandate(mandate.client).request(asked.requestId);
  const { runId } = await createMandate(mandate.client).start(aRunRequest([aGate()]));
  await gus.run(['cancel', runId]);
  await createMandate(mandate.client).result(runId);
  const folder = await mkdtemp(join(tmpdir(), 'mandate-api-'));
  const program = join(folder, 'mandate');
  await writeFile(program, `#!/bin/sh\nexec "${process.execPath}" "${await built()}" "$@"\n`);
  await chmod(program, 0o755);
  const key = await issueStartKey(mandate.store, 'helpdesk');
  const names = { REQUEST: asked.requestId, DIGEST: digest, RUN: runId, KEY: key, MANDATE_DATA: folder };

  const answers: string[] = [];
  for (const command of commands) {
    const { stdout } = await execa('sh', ['-c', command], {
      env: { ...env, ...names, PATH: `${folder}:${process.env['PATH'] ?? ''}` },
      reject: false,
    });
    answers.push(stdout);
  }
  await rm(folder, { recursive: true });

  expect(answers).toEqual([
    expect.stringMatching(/^\{"rows":\[/),
    expect.stringMatching(/^\{"outcome":"accepted"/),
    expect.stringMatching(/^\{"runId":/),
    // The key is accepted, but this server lists no pipelines.
    expect.stringContaining("helpdesk can't start a pipeline named erasure"),
    expect.stringMatching(/^event: run\.started\n/),
  ]);
});

it('names a tool call in words through the API, and keeps its stored title for --json', async () => {
  const call = ToolCall.parse({ session: 'chat', tool: 'issue_voucher', input: { amount: 25.5 } });
  const { id = '' } = await createCallsOn(mandate).govern('shop', call);
  await until('the request', async () => (await mandate.store.requests.get(id))?.state.question);

  for (const args of [['inbox'], ['status'], ['show', id], ['show', 'shop/chat'], ['approve', id], ['take-back', id]])
    expect((await ana.run(args)).stdout).toContain('Issue voucher 25.50');
  expect(await ana.json(['inbox', id])).toMatchObject({ title: 'issue_voucher(amount: 25.5)' });
});
