import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startReceiver, type Receiver } from '../support/receiver.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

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

describe('mandate run, killed while its agent waits for a decision', () => {
  it('is completed by --resume with one effect', async () => {
    const killed = cli.start([
      'run',
      cli.file('pipeline.yaml'),
      '-i',
      `url=${receiver.url}/ok`,
      '--as',
      'gus',
      '--run-id',
      'killed',
    ]);
    await killed.sees(/A decision is needed/);
    killed.kill('SIGKILL');
    await killed.ended();
    const resumed = await cli.run(['run', '--resume', '--as', 'gus', '--json'], { input: 'approve\n' });

    expect(resumed).toMatchObject({ exitCode: 0 });
    const report = JSON.parse(resumed.stdout.split('\n').at(-1) ?? '') as { effects: { draftId: string }[] };
    expect(report).toMatchObject({
      type: 'report',
      runId: 'killed',
      status: 'completed',
      effects: [{ result: 'executed' }],
    });
    expect(receiver.count(report.effects[0]?.draftId ?? '')).toBe(1);
    expect(await cli.json(['ledger', 'verify'])).toMatchObject({ ok: true });
  });
});

it('continues a run with an embedded server after mandate dev ends', async () => {
  const dev = cli.start(['dev']);
  await dev.sees(/Ready.* Ctrl-C/);
  const following = cli.start(['run', cli.file('gate.yaml'), '--as', 'gus', '--run-id', 'moved']);
  await following.sees(/A decision is needed/);
  dev.kill('SIGTERM');
  await dev.ended();

  await following.sees(/isn't responding\. Looking for another/);
  await following.sees(/Connected to the server at/);
  following.type('approve');
  expect(await following.ended()).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^Run moved \(ask\) completed/),
  });
});

it('reports a killed server and the command to continue', async () => {
  const following = cli.start(['run', cli.file('gate.yaml'), '--as', 'gus', '--run-id', 'orphaned']);
  await following.sees(/A decision is needed/);
  await execa('pkill', ['-KILL', '-f', `${cli.folder}/temporal.db`]);

  expect(await following.ended()).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/server for run orphaned has stopped\.\n.*mandate run --resume orphaned$/),
  });
});
