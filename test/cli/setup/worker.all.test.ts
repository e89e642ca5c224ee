import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { startClosingServer } from '../../support/closing-server.ts';
import { openCli, type Cli } from '../support/mandate-cli.ts';

let cli: Cli;
beforeAll(async () => {
  cli = await openCli({
    TEMPORAL_ADDRESS: inject('temporalAddress'),
    TEMPORAL_NAMESPACE: 'cli-worker',
    MANDATE_DRAFT_KEYS: `test:${'ab'.repeat(32)}`,
  });
});
afterAll(async () => cli.remove());

describe('a deployment', () => {
  it('is migrated, works in the namespace that it is given, and ends politely', async () => {
    const migrated = await cli.json(['migrate']);
    const untrusted = cli.host(['worker', '--roles', 'worker']);
    await untrusted.sees(/^Approvers must authenticate, .* \(MANDATE_TRUST_NAMESPACE=no\)/m);
    untrusted.kill('SIGTERM');
    await untrusted.ended();
    const worker = cli.start(['worker', '--roles', 'worker,executor'], { MANDATE_TRUST_NAMESPACE: 'yes' });
    await worker.sees(/^Approvers aren't authenticated, so anyone who can send signals/m);
    await worker.sees(/Worker ready: running worker, executor in namespace cli-worker/);
    const run = await cli.run(['run', cli.file('gate.yaml'), '--as', 'gus'], { input: 'approve\n' });
    worker.kill('SIGTERM');

    expect(migrated).toMatchObject({
      migrations: expect.arrayContaining([expect.any(String)]),
      namespace: 'cli-worker',
    });
    expect(run).toMatchObject({ exitCode: 0 });
    expect(run.stderr).not.toMatch(/Decisions here are believed/);
    expect(await worker.ended()).toMatchObject({ exitCode: 0 });
  });

  it("gives an executor's credentials to executors alone, which do not start without draft keys", async () => {
    await cli.json(['migrate']);
    const worker = cli.host(['worker', '--roles', 'worker,agents'], {
      MANDATE_DRAFT_KEYS: 'not a key',
      MANDATE_TOKEN: 'not a token',
    });
    await worker.sees(/MANDATE_DRAFT_KEYS, which a worker with --roles worker,agents doesn't need/);
    await worker.sees(/^Ignoring MANDATE_TOKEN, because workers don't use personal tokens/m);
    await worker.sees(/Worker ready: running worker, agents in namespace/);
    worker.kill('SIGTERM');
    const executor = await cli.run(['worker', '--roles', 'executor'], { env: { MANDATE_DRAFT_KEYS: '' } });

    expect(await worker.ended()).toMatchObject({ exitCode: 0 });
    expect(executor).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/Set MANDATE_DRAFT_KEYS to NAME:HEX/),
    });
  });

  it.each([[['inbox']], [['runs']], [['show', 'x']], [['migrate']], [['worker']]])(
    'is told by %j when it has no such namespace',
    async (args) => {
      await cli.json(['migrate']);
      const { exitCode, stderr } = await cli.run(args, { env: { TEMPORAL_NAMESPACE: 'nope' } });

      expect({ exitCode, stderr }).toEqual({
        exitCode: 2,
        stderr:
          'mandate: Temporal namespace "nope" not found. The name is set by TEMPORAL_NAMESPACE. Correct the name, or create the ' +
          'namespace with "temporal operator namespace create --namespace NAME" and then run: mandate migrate',
      });
    },
  );

  it('is told with the profile that names a namespace, also by doctor', async () => {
    const file = join(cli.folder, 'temporal.toml');
    await writeFile(file, `[profile.home]\naddress = "${inject('temporalAddress')}"\nnamespace = "nope"\n`);
    const other = await openCli({ TEMPORAL_CONFIG_FILE: file, TEMPORAL_PROFILE: 'home' });

    const { stderr } = await other.run(['inbox', '--json']);
    const { stdout } = await other.run(['doctor']);
    await other.remove();

    const why =
      'Temporal namespace "nope" not found. The name is set by the profile "home" in TEMPORAL_PROFILE. Correct the name';
    expect(JSON.parse(stderr)).toMatchObject({
      error: { type: 'BadConfiguration', message: expect.stringContaining(why) },
    });
    expect(stdout.split('\n').find((line) => /^fail +namespace /.test(line))).toContain(why);
  });

  it('is told when it does not answer', async () => {
    const silent = await startClosingServer();
    const { exitCode, stderr } = await cli.run(['runs'], { env: { TEMPORAL_ADDRESS: silent.address } });
    await silent.close();

    expect({ exitCode, stderr }).toEqual({
      exitCode: 1,
      stderr: `mandate: The Temporal server at ${silent.address} isn't responding. Check TEMPORAL_ADDRESS, or unset TEMPORAL_ADDRESS to use a server on this machine.`,
    });
  });
});
