import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { RunRequest } from '../../../src/client.ts';
import { openStore } from '../../../src/store/open.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { RunOnStore } from '../../support/run-on-store.ts';
import { openCli, type Cli, type Running } from '../support/mandate-cli.ts';

let receiver: Receiver;
let cli: Cli;
beforeAll(async () => {
  receiver = await startReceiver();
  cli = await openCli(receiver.env);
});
afterAll(async () => {
  await cli.remove();
  await receiver.close();
});

const tell = (...more: string[]): string[] => [
  'run',
  cli.file('pipeline.yaml'),
  '--input',
  `url=${receiver.url}/ok`,
  '--as',
  'gus',
  ...more,
];

const requestIn = (stderr: string): string => /^request +(\S+)$/m.exec(stderr)?.[1] ?? 'none';

async function recordNewerEndedRuns(count: number): Promise<void> {
  const store = await openStore({ file: join(cli.folder, 'mandate.db') });
  const approval = { title: 'Go?', approvers: [{ id: 'ben' }] };
  const pipeline: RunRequest['pipeline'] = { name: 'newer', stages: [{ kind: 'gate', name: 'accept', approval }] };
  for (let each = 1; each <= count; each += 1) {
    const run = new RunOnStore(store, `newer-${each}`);
    await run.open({ pipeline, requester: 'gus' });
    await run.end({ 'stages[0]': { status: 'completed' } });
  }
  await store.close();
}

describe('mandate run', () => {
  it('shows the whole action, reads a piped decision, and prints the result', async () => {
    const { exitCode, stdout, stderr } = await cli.run(
      tell('--run-id', 'piped', '-i', 'count=2', '-i', 'urgent=true', '-i', 'folder=docs'),
      { input: 'approve because I read it\n' },
    );

    expect({ exitCode, stderr }).toMatchObject({ exitCode: 0 });
    for (const shown of [
      /Run piped \(notify\) started by gus/,
      /kind +webhook/,
      /count: 2/,
      /urgent: true/,
      /digest +sha256:/,
      /approvers +gus\s+needs +1 more/,
      /then the request expires/,
    ]) {
      expect(stderr).toMatch(shown);
    }
    expect(stderr).toContain(`folder: ${join(process.cwd(), 'docs')}`);
    expect(stderr.match(/approved? by gus.*|: approved$/gm)).toEqual(['approved by gus: I read it']);
    expect(stdout).toMatch(/^Run piped \(notify\) completed/);
    expect(stdout.split('\n').at(-1)).toBe(`POST to ${receiver.url}/ok: completed at ${receiver.url}/ok`);
    expect(stdout).not.toMatch(/sha256|draft|\dT\d/);
    expect(receiver.count(requestIn(stderr))).toBe(1);
    expect((await cli.run(['report', 'piped'])).stdout).toMatch(
      /Hash of the run's last ledger entry: sha256:[0-9a-f]{64}/,
    );
  });

  it('prints why a run failed, and no line of the log', async () => {
    const { exitCode, stdout, stderr } = await cli.run(['run', cli.file('failing.yaml'), '--as', 'gus']);

    expect(exitCode).toBe(1);
    expect(stdout).toMatch(/exited with code 7/);
    expect(stderr).not.toContain('"level"');
  });

  it('confirms Ctrl-C with an embedded server, and continues with --resume', async () => {
    const first = cli.start(['run', cli.file('gate.yaml'), '--as', 'gus', '--run-id', 'slept']);
    await first.sees(/A decision is needed/);
    first.kill('SIGINT');
    await first.sees(/Stop the server for run slept\?[^]*mandate run --resume slept/);
    first.kill('SIGINT');
    const left = await first.ended();
    await recordNewerEndedRuns(100);
    const second = await cli.run(['run', '--resume', '--as', 'gus'], { input: 'approve\n' });

    expect(left).toMatchObject({ exitCode: 130, stdout: '', stderr: expect.stringMatching(/Run slept is stopped/) });
    expect(second).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^Run slept \(ask\) completed/) });
  });

  it('continues with a decision that was made without a server', async () => {
    const run = cli.start(['run', cli.file('gate.yaml'), '--as', 'gus', '--run-id', 'away']);
    const [, requestId = ''] = await run.sees(/mandate approve (\S+)/);
    run.kill('SIGKILL');
    await run.ended();
    const approved = await cli.run(['approve', requestId, '--as', 'gus']);

    expect(approved.stdout).toMatch(
      /^Approved by gus: .*\nContinue the run with "mandate dev", or with: mandate run --resume$/,
    );
    expect(await cli.run(['run', '--resume', 'away'])).toMatchObject({ exitCode: 0 });
  });

  it('follows an existing run with the same id, unless its inputs differ', async () => {
    const again = await cli.run(tell('--run-id', 'piped', '-i', 'count=2', '-i', 'urgent=true', '-i', 'folder=docs'));
    const other = await cli.run(tell('--run-id', 'piped'));

    expect(other).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('Run piped already exists') });
    expect(again).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^Run piped \(notify\) completed/) });
  });

  it('refuses --detach with an embedded server', async () => {
    const { exitCode, stdout, stderr } = await cli.run(tell('--detach', '--json'));

    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
    expect(JSON.parse(stderr)).toEqual({
      error: {
        type: 'NoServer',
        message: 'This command exits before its runs finish, so it needs a Temporal server that is already running.',
        hint: 'Set TEMPORAL_ADDRESS, or start a server with: mandate dev',
      },
    });
  });

  it('stores the ledger and a private key in the data folder', async () => {
    const key = JSON.parse(await readFile(join(cli.folder, 'draft-key.json'), 'utf8')) as { current: string };
    const doctor = await cli.json<{ check: string; status: string }[]>(['doctor']);

    expect(key.current).toMatch(/^dev-/);
    expect(doctor.filter(({ status }) => status !== 'ok')).toEqual([]);
    for (const name of await readdir(cli.folder)) {
      const { mode } = await stat(join(cli.folder, name));
      expect(name).toEqual(name);
      expect(mode & 0o077).toBe(0);
    }
  });
});

describe('mandate run with a running server', () => {
  let dev: Running;
  beforeAll(async () => {
    dev = cli.host(['dev']);
    await dev.sees(/Ready.* Ctrl-C/);
  });
  afterAll(async () => {
    dev.kill('SIGTERM');
    await dev.ended();
  });

  it('escapes control characters of other authors', async () => {
    const { stderr } = await cli.run(tell(), { input: 'approve\n' });

    expect(stderr).toContain('note: "hello\\u001b[2J\\u202e"');
    expect(stderr).not.toMatch(/(?!\n)\p{C}/u);
  });

  it('exits with code 3 and without an effect after a rejection', async () => {
    const { exitCode, stdout, stderr } = await cli.run(tell(), { input: 'reject because it is Friday\n' });

    expect({ exitCode, stderr }).toMatchObject({ exitCode: 3 });
    expect(stderr).toContain('rejected by gus: it is Friday');
    expect(stdout).toMatch(/^Not done:\n +POST to \S+: rejected$/m);
    expect(receiver.count(requestIn(stderr))).toBe(0);
  });

  it('accepts only exact decisions, and explains others', async () => {
    const input = 'DISAPPROVE\ndo not approve\napprove it\nreject\nyes\napprove\n';
    const { exitCode, stderr } = await cli.run(tell(), { input });

    expect(exitCode).toBe(0);
    expect(stderr.match(/Not a decision: /g)).toHaveLength(4);
    expect(stderr).toMatch(/The reason is missing\. Type "reject because REASON"\./);
  });

  it('passes each piped line to the stage that it names', async () => {
    const { exitCode, stderr } = await cli.run(['run', cli.file('two-gates.yaml'), '--as', 'gus'], {
      input: 'publish: approve because it is tested\ndelete: approve because it is unused\n',
    });

    expect(exitCode).toBe(0);
    expect(stderr).toContain('"Delete the old release": approved by gus: it is unused');
    expect(stderr).toContain('"Publish the new release": approved by gus: it is tested');
  });

  it('refuses a piped line for an unknown stage at once, and names the nearest one', async () => {
    const run = cli.host(['run', cli.file('two-gates.yaml'), '--as', 'gus']);
    run.type('publsih: approve');
    run.type('delete: approve');
    await run.sees(/Run \w+ has no stage "publsih", so the line was ignored\. Did you mean "publish"\?/);
    run.type('publish: approve');

    expect(await run.ended()).toMatchObject({ exitCode: 0 });
  });

  it('names a piped line for an entry that a list does not have', async () => {
    const run = cli.host(['run', cli.file('regions.yaml'), '--as', 'gus']);
    run.type('deploy[7]: approve');
    await run.sees(/The piped input has no decision for stage deploy\[\d\]\. Not used: "deploy\[7\]: approve"/);
    run.type('deploy[0]: approve');
    run.type('deploy[1]: approve');

    expect((await run.ended()).stderr).toContain('The run has ended. Not used: "deploy[7]: approve"');
  });

  it('reads only the start of an endless input', async () => {
    const run = cli.start(['run', cli.file('regions.yaml'), '--as', 'gus']);
    run.closeInput('deploy[0]: approve\ndeploy[1]: approve\n'.repeat(100_000));

    expect(await run.ended()).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/Not used: .* \d{5} more/) });
  });

  it('refuses a piped line without a stage if several requests can be open', async () => {
    const run = cli.host(['run', cli.file('two-gates.yaml'), '--as', 'gus']);
    run.type('approve');
    await run.sees(/The stage is missing.* Pipe this line instead: "(delete|publish): approve"/);
    run.type('delete: approve');
    run.type('publish: approve');

    expect(await run.ended()).toMatchObject({ exitCode: 0 });
  });

  it('passes each piped line to the entry of a list that it names', async () => {
    const { exitCode, stderr } = await cli.run(['run', cli.file('regions.yaml'), '--as', 'gus'], {
      input: 'deploy[1]: approve because US\ndeploy[0]: approve because EU\n',
    });

    expect(exitCode).toBe(0);
    expect(stderr).toContain('"Deploy to EU": approved by gus: EU');
    expect(stderr).toContain('"Deploy to US": approved by gus: US');
  });

  it('passes piped lines to the actions of an agent in the order of its proposals', async () => {
    const { exitCode, stderr } = await cli.run(['run', cli.file('items.yaml'), '--as', 'gus'], {
      input: 'approve because 1\nreject because 2\napprove because 3\n',
    });

    expect(exitCode).toBe(0);
    expect(stderr).toContain('"Close the first": approved by gus: 1');
    expect(stderr).toContain('"Close the second": rejected by gus: 2');
    expect(stderr).toContain('"Close the third": approved by gus: 3');
  });

  it('reports that another person has decided a shown request', async () => {
    const run = cli.host(['run', cli.file('two-gates.yaml'), '--as', 'gus', '--run-id', 'elsewhere']);
    await run.sees(/^title [^]*^title /m);
    const requests = await cli.json<{ requestId: string; title: string }[]>(['inbox', '--run', 'elsewhere']);
    const deletion = requests.find(({ title }) => title.startsWith('Delete'));
    await cli.run(['approve', deletion?.requestId ?? '', '--as', 'gus']);
    await run.sees(/"Delete the old release": approved by gus/);
    run.type('publish: approve');

    expect(await run.ended()).toMatchObject({ exitCode: 0 });
  });

  it('does not ask for decisions of other approvers', async () => {
    const run = cli.host(['run', cli.file('two-gates.yaml'), '--as', 'gus', '-i', 'remover=ana', '--run-id', 'shared']);
    await run.sees(/waiting for (gus|ana): [^]*waiting for (gus|ana): /);
    run.type('publish: approve');
    await run.sees(/"Publish the new release": approved by gus/);
    const [left] = await cli.json<{ requestId: string }[]>(['inbox', '--run', 'shared']);
    await cli.run(['approve', left?.requestId ?? '', '--as', 'ana']);

    const { exitCode, stderr } = await run.ended();
    expect(exitCode).toBe(0);
    expect(stderr.match(/^title .*/gm)).toEqual([expect.stringContaining('Publish the new release')]);
    expect(stderr).toContain(
      `needs a decision from "ana". An approver can decide with: mandate approve ${left?.requestId ?? ''}. If Mandate accepts decisions without a personal token, as with "mandate dev", you can add --as ana to this command and decide yourself.`,
    );
  });

  it('waits for the deadline if standard input is closed', async () => {
    const { exitCode, stderr } = await cli.run(['run', cli.file('short-gate.yaml'), '--as', 'gus']);

    expect(exitCode).toBe(3);
    expect(stderr).toMatch(/expired\. .* onTimeout applies: reject/);
  });

  it('prints only JSON Lines with --json, and the report last', async () => {
    const { exitCode, stdout } = await cli.run(tell('--json'), { input: 'approve\n' });

    const events = stdout.split('\n').map((line) => JSON.parse(line) as Record<string, unknown>);
    expect(exitCode).toBe(0);
    expect(events[0]).toEqual({
      type: 'started',
      runId: expect.any(String),
      workflowId: expect.stringMatching(/^run\//),
    });
    expect(events.map(({ type }) => type)).toEqual(
      expect.arrayContaining(['run.started', 'approval.requested', 'decision', 'effect.settled']),
    );
    expect(events.at(-1)).toMatchObject({
      type: 'report',
      runId: events[0]?.['runId'],
      pipeline: 'notify',
      status: 'completed',
      startedAt: expect.stringMatching(/Z$/),
      endedAt: expect.stringMatching(/Z$/),
      stages: [{ path: 'stages[0]', name: 'tell', kind: 'agent', status: 'completed', agentId: 'teller' }],
      agents: [{ agentId: 'teller' }],
      approvals: [
        { requestId: expect.any(String), status: 'approved', decisions: [{ by: 'gus', verdict: 'approve' }] },
      ],
      effects: [{ draftId: expect.any(String), kind: 'webhook', status: 'completed', result: 'executed' }],
      violations: [],
      artifacts: [],
      ledgerHead: expect.stringMatching(/^sha256:/),
    });
  });
});
