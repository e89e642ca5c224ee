import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, inject, it, onTestFinished } from 'vitest';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { built } from '../cli/support/built.ts';
import { startClosingServer } from '../support/closing-server.ts';
import { describeOnPostgresql } from '../support/databases.ts';
import { listServiceVariables } from '../support/kubernetes.ts';
import { until } from '../support/until.ts';
import { withVersion } from '../support/with-version.ts';

const EXAMPLE = fileURLToPath(new URL('../../examples/publish', import.meta.url));
// A read-only root, and a user who has no entry in /etc/passwd.
const POD = '--unshare-user --uid 54321 --gid 54321 --die-with-parent --ro-bind / / --dev /dev'.split(' ');
const hasBubblewrap = process.platform === 'linux' && (await findSandboxFault(process.env)) === undefined;

describeOnPostgresql('pods with a read-only root, an arbitrary user and no home', (fresh) => {
  it.runIf(hasBubblewrap)('start each role, judge a call and publish a release', async () => {
    const [program, { location }, mailbox] = [
      await built(),
      await fresh({ isEmpty: true }),
      await startClosingServer(),
    ];
    const root = mkdtempSync(join(tmpdir(), 'mandate-pods-'));
    const [data, temporary, pipeline] = [join(root, 'data'), join(root, 'tmp'), join(root, 'pipeline')];
    for (const folder of [data, temporary]) mkdirSync(folder);
    cpSync(EXAMPLE, pipeline, { recursive: true });
    writeFileSync(join(root, 'rules.yaml'), withVersion('allow: [{ tool: refund }]'));
    const ends: (() => Promise<unknown>)[] = [];
    onTestFinished(async () => {
      await Promise.all(ends.map((end) => end()));
      await mailbox.close();
      rmSync(root, { recursive: true });
    });
    const common = {
      ...listServiceVariables('MANDATE'),
      ...listServiceVariables('MANDATE_PAGE'),
      PATH: process.env['PATH'],
      DATABASE_URL: (location as { url: string }).url,
      TEMPORAL_ADDRESS: inject('temporalAddress'),
      TEMPORAL_NAMESPACE: 'pods',
      MANDATE_TRUST_NAMESPACE: 'yes',
    };
    const volumes = { MANDATE_DATA: data, TMPDIR: temporary };
    const start = (args: string[], env: Record<string, string> = {}, input = '') => {
      const mounts = 'TMPDIR' in env ? [data, temporary].flatMap((folder) => ['--bind', folder, folder]) : [];
      const options = { env: { ...common, ...env }, extendEnv: false, cwd: '/', reject: false, all: true, input };
      const child = execa('bwrap', [...POD, ...mounts, process.execPath, program, ...args], options);
      let said = '';
      child.all?.on('data', (part: Buffer) => (said += part.toString()));
      ends.push(() => (child.kill(), child));
      return {
        async output() {
          if ((await child).exitCode !== 0) throw new Error(`${args.join(' ')} has failed:\n${said}`);
          return said;
        },
        async sees(pattern: RegExp) {
          await until(`${args.join(' ')} to start`, () => pattern.test(said) || child.exitCode !== null);
          expect(said).toMatch(pattern);
          return said;
        },
      };
    };

    await start(['migrate']).output();
    const page = start(['serve', '--listen', '127.0.0.1:0']);
    const served = await page.sees(/^web UI +http/m);
    await start(['worker', '--roles', 'worker']).sees(/Worker ready: running worker /);
    const keys = { MANDATE_DRAFT_KEYS: `test:${'ab'.repeat(32)}` };
    await start(['worker', '--roles', 'executor'], { ...volumes, ...keys }).sees(/Worker ready: running executor /);
    await start(['worker', '--roles', 'agents'], volumes).sees(/Worker ready: running agents /);
    const mail = {
      MANDATE_IMAP_URL: `imap://ana:secret@${mailbox.address}`,
      MANDATE_MAIL_AUTHSERV_ID: 'mx.example',
      MANDATE_MAIL_SECRET: 'ab'.repeat(32),
    };
    await start(['worker', '--roles', 'mail'], mail).sees(/Worker ready: running mail /);

    const [url = ''] = /http:\/\/127\.0\.0\.1:\d+/.exec(served) ?? [];
    expect(served).toContain('without local hooks');
    expect((await fetch(`${url}/ready`)).status).toBe(200);
    const created = await start([
      'keys',
      'create',
      'support',
      '--as',
      'ana',
      '--rules',
      join(root, 'rules.yaml'),
    ]).output();
    const answer = await fetch(`${url}/api/calls`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${/AGENT_KEY=(\S+)/.exec(created)?.[1]}`, 'Content-Type': 'application/json' },
      body: JSON.stringify({ session: 'one', attempt: 'the-first-attempt', tool: 'refund', input: { amount: 5 } }),
    });
    expect(await answer.json()).toMatchObject({ status: 'run' });
    const run = ['run', join(pipeline, 'pipeline.yaml'), '-i', `source=${pipeline}`, '--as', 'ana'];
    await start(run, {}, 'approve\n').output();

    await start(['worker', '--roles', 'agents']).sees(
      /Tasks and pipelines will fail.* Set MANDATE_DATA[^]*Worker ready: running/,
    );
  });
});
