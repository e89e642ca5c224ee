import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { until } from '../../support/until.ts';
import { openCli, type Cli, type Running } from '../support/mandate-cli.ts';

let receiver: Receiver;
let cli: Cli;
let dev: Running;
beforeAll(async () => {
  receiver = await startReceiver();
  cli = await openCli(receiver.env);
  dev = cli.start(['dev', '--json']);
  await dev.sees(/Approvers aren't authenticated/);
  await dev.sees(/Ready\. Stop with Ctrl-C/);
});
afterAll(async () => {
  dev.kill('SIGTERM');
  await dev.ended();
  await cli.remove();
  await receiver.close();
});

async function aDetachedRun(runId: string, ...more: string[]): Promise<string> {
  const started = await cli.json([
    'run',
    cli.file('pipeline.yaml'),
    '-i',
    `url=${receiver.url}/ok`,
    '--as',
    'gus',
    '--detach',
    '--run-id',
    runId,
    ...more,
  ]);
  expect(started).toEqual({ runId, workflowId: `run/${runId}` });
  return until('the request is in the inbox', async () => {
    const inbox = await cli.json<{ runId: string; requestId: string }[]>(['inbox']);
    return inbox.find((item) => item.runId === runId)?.requestId;
  });
}

describe('with mandate dev in another terminal', () => {
  it('lists and approves a detached run from another terminal', async () => {
    const requestId = await aDetachedRun('detached', '-i', 'approver=ana');
    const [inbox, runs, shown] = await Promise.all([
      cli.json<unknown[]>(['inbox']),
      cli.json<unknown[]>(['runs']),
      cli.json(['show', 'detached']),
    ]);
    const run = {
      runId: 'detached',
      pipeline: 'notify',
      status: 'running',
      phase: 'EXECUTE',
      startedAt: expect.stringMatching(/Z$/),
      stages: [{ path: 'stages[0]', name: 'tell', kind: 'agent', status: 'running', agentId: 'teller' }],
    };
    expect(runs).toMatchObject([run]);
    expect(shown).toMatchObject({ ...run, waitingForRequests: [requestId] });
    expect(inbox).toMatchObject([
      {
        requestId,
        runId: 'detached',
        title: expect.any(String),
        kind: 'webhook',
        digest: expect.stringMatching(/^sha256:/),
        priority: 'P1',
        createdAt: expect.stringMatching(/Z$/),
        deadline: expect.stringMatching(/Z$/),
        onTimeout: 'reject',
        needs: { approvals: 1 },
        votes: [],
        overdue: false,
      },
    ]);

    const stranger = await cli.run(['approve', requestId, '--as', 'eve', '--json']);
    expect(stranger.exitCode).toBe(3);
    expect(JSON.parse(stranger.stdout)).toMatchObject({
      requestId,
      outcome: 'NotAnApprover',
      status: 'pending',
      message: expect.any(String),
    });

    const approved = await cli.run(['approve', requestId, '--as', 'ana', '--reason', 'fine', '--json']);
    expect(approved.exitCode).toBe(0);
    expect(JSON.parse(approved.stdout)).toEqual({ requestId, outcome: 'accepted', status: 'approved' });

    const followed = await cli.run(['run', '--resume', 'detached']);
    expect(followed).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^POST to \S+: completed/m) });
    expect((await cli.run(['report', 'detached'])).stdout).toMatch(/approved +ana: fine/);
    const late = await cli.run(['reject', requestId, '--as', 'ana', '--reason', 'changed my mind', '--json']);
    expect(JSON.parse(late.stdout)).toMatchObject({ outcome: 'AlreadyDecided', status: 'approved' });
    expect(late.exitCode).toBe(3);
  });

  it('uses the settings of the workers, not those of the terminal', async () => {
    const pipeline = ['run', cli.file('pipeline.yaml'), '-i', `url=${receiver.url}/ok`, '-i', 'approver=ana'];

    const started = await cli.run([...pipeline, '--detach', '--run-id', 'elsewhere'], {
      env: { MANDATE_WEBHOOK_URLS: '' },
    });
    await cli.run(['cancel', 'elsewhere', '--as', 'gus', '--reason', 'seen']);

    expect(started).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^elsewhere/) });
  });

  it('prints a report as text, JSON or Markdown', async () => {
    const [text, json, markdown] = await Promise.all([
      cli.run(['report', 'detached']),
      cli.json(['report', 'detached', '--format', 'json']),
      cli.run(['report', 'detached', '--format', 'markdown']),
    ]);

    expect(text.stdout).toMatch(/^Run detached \(notify\) completed/);
    expect(json).toMatchObject({ runId: 'detached', status: 'completed', effects: [{ result: 'executed' }] });
    expect(markdown.stdout).toMatch(/^# Run `detached`: completed\n[^]*## Effects\n\n\| action \|/);
  });

  it('shows a decision from another terminal', async () => {
    const following = cli.host(['run', cli.file('gate.yaml'), '--as', 'gus', '--run-id', 'noticed']);
    const [, requestId = ''] = await following.sees(/mandate approve (\S+)/);
    await cli.run(['reject', requestId, '--as', 'gus', '--reason', 'no']);

    expect(await following.ended()).toMatchObject({
      exitCode: 3,
      stderr: expect.stringMatching(/rejected by gus: no\n/),
    });
  });

  it('leaves a running run with Ctrl-C, and prints how to follow it', async () => {
    const following = cli.start(['run', cli.file('gate.yaml'), '--as', 'gus', '--run-id', 'left']);
    await following.sees(/A decision is needed/);
    following.kill('SIGINT');

    expect(await following.ended()).toMatchObject({
      exitCode: 130,
      stdout: '',
      stderr: expect.stringMatching(/Run left continues\. Follow it with: mandate run --resume left$/),
    });
  });

  it('cancels a run once', async () => {
    const cancelled = await cli.json(['cancel', 'left']);
    await until(
      'it has ended',
      async () => (await cli.json<{ status: string }>(['show', 'left'])).status === 'cancelled',
    );
    const again = await cli.run(['cancel', 'left']);

    expect(cancelled).toMatchObject({ runId: 'left', outcome: 'accepted' });
    expect(again).toMatchObject({ exitCode: 3, stdout: expect.stringContaining('ended') });
  });

  it.each([
    [['show', 'absent'], 'UnknownRun'],
    [['report', 'absent'], 'UnknownRun'],
    [['cancel', 'absent'], 'UnknownRun'],
    [['run', '--resume', 'absent'], 'UnknownRun'],
    [['approve', 'absent'], 'UnknownRequest'],
    [['reject', 'absent', '--reason', 'x'], 'UnknownRequest'],
    [['reconcile', 'absent', 'did-not-happen'], 'UnknownRequest'],
  ])('reports unknown ids with %s', async (args, type) => {
    const { exitCode, stdout, stderr } = await cli.run([...args, '--json']);

    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect((JSON.parse(stderr) as { error: unknown }).error).toMatchObject({
      type,
      message: expect.stringContaining('"absent"'),
    });
  });

  it('refuses an invalid run before its start, with the position of the problem', async () => {
    const file = join(cli.folder, 'fax.yaml');
    await writeFile(
      file,
      'name: fax\nstages: [{ kind: gate, name: ask, approval: { approvers: [{ id: ana }], channels: [fax] } }]\n',
    );
    const started = await cli.run(['run', file, '--detach', '--run-id', 'refused']);

    expect(started).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringMatching(/fax\.yaml:2:\d+: .*fax/) });
    expect(await cli.run(['show', 'refused'])).toMatchObject({ exitCode: 1, stdout: '' });
  });

  it('has no problems according to doctor', async () => {
    const findings = await cli.json<{ check: string; status: string; detail: string }[]>(['doctor']);

    expect(findings.filter(({ status }) => status !== 'ok')).toEqual([]);
    expect(findings.map(({ check }) => check)).toEqual(
      expect.arrayContaining(['server', 'namespace', 'search attributes', 'database']),
    );
  });

  it('prints its addresses as JSON and ends on SIGTERM', async () => {
    await cli.run(['stop-all', '--as', 'gus', '--reason', 'a drill']);
    dev.kill('SIGTERM');
    const { exitCode, stdout } = await dev.ended();

    expect(exitCode).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ address: expect.any(String), dataFolder: cli.folder });
  });

  it('keeps its addresses after a restart', async () => {
    const { address, uiAddress, page } = JSON.parse((await dev.ended()).stdout) as Record<string, string>;
    dev = cli.host(['dev']);
    await dev.sees(/Ready\. Stop with Ctrl-C/);
    dev.kill('SIGTERM');
    const { stdout } = await dev.ended();

    expect(stdout).toContain(`export TEMPORAL_ADDRESS=${address}\n`);
    expect(stdout).toContain(`export MANDATE_URL=${page} `);
    expect(stdout).toContain(`${uiAddress}\n`);
  });

  it('warns at its start that everything is stopped', async () => {
    dev = cli.host(['dev']);

    const [said] = await dev.sees(/.*\nReady\./);
    expect(said).toMatch(/^Everything is stopped, by gus since .*: a drill\. .*/);
  });
});
