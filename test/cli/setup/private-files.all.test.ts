import { writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, inject, it, onTestFinished } from 'vitest';
import { findSandboxFault } from '../../../src/agent-runtime/sandbox.ts';
import { openCli } from '../support/mandate-cli.ts';

const KIND = `import { defineKind } from 'mandate/kinds';
const any = { safeParse: (data) => ({ success: true, data }) };
export const kind = defineKind({
  target: any, payload: any, undo: 'yes', credentials: ['DESK_TOKEN'], summarize: String, execute: String,
});`;

it.runIf((await findSandboxFault(process.env)) === undefined)(
  "hides the configuration file and the files of secrets from the sandbox of a deployment's worker",
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'mandate-private-'));
    const write = (name: string, text: string): string => (writeFileSync(join(folder, name), text), join(folder, name));
    const files = {
      MANDATE_CONFIG: write('mandate.yaml', `kinds: [{ name: desk, module: ${write('desk.mjs', KIND)} }]`),
      MANDATE_DRAFT_KEYS_FILE: write('draft-keys', `test:${'ab'.repeat(32)}`),
      MANDATE_SIGN_IN_SECRET_FILE: write('secret-of-another-role', 'made-up'),
      TEMPORAL_API_KEY_FILE: write('temporal-key', 'made-up'),
      DESK_TOKEN_FILE: write('desk-token', 'made-up'),
    };
    const open = write('open', 'for everybody');
    const listReadable = 'for file; do grep -qs . "$file" && echo "read $file"; done; exit 1';
    const check = { name: 'probe', command: ['sh', '-c', listReadable, 'sh', ...Object.values(files), open] };
    const agent = { id: 'probe', adapter: 'command', command: ['true'], objective: 'Read.', sandbox: true };
    const stages = [{ kind: 'agent', name: 'probe', agent, preflight: [check] }];
    const cli = await openCli({
      ...files,
      TEMPORAL_ADDRESS: inject('temporalAddress'),
      TEMPORAL_NAMESPACE: 'private-files',
      TEMPORAL_TLS: 'false',
    });
    await cli.json(['migrate']);
    const worker = cli.start(['worker']);
    onTestFinished(async () => {
      worker.kill('SIGKILL');
      await worker.ended();
      await Promise.all([cli.remove(), rm(folder, { recursive: true })]);
    });
    await worker.sees(/Worker ready: running/);

    const { stdout, stderr } = await cli.run(['run', write('probe.json', JSON.stringify({ name: 'probe', stages }))]);

    expect(new Set(`${stdout}\n${stderr}`.match(/(?<=read )\/[\w./-]*\w/g))).toEqual(new Set([open]));
  },
);
