import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transform } from 'esbuild';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AGENTS_PATH } from '../support/recorded/workflow-agents.ts';
import { createNodeApplication } from '../temporal-plugin/application.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const HISTORY = join(ROOT, 'test', 'histories', 'workflow-agent-calls.1-callEverything.json');
const REPLAY = `
import { replayHistories } from 'mandate/testing';
const [{ workflowType }] = await replayHistories(process.argv[2], { workflowsPath: process.argv[3] });
console.log(workflowType);
`;

let folder: string;
beforeAll(async () => {
  ({ folder } = await createNodeApplication());
  for (const name of ['package.json', 'dist'])
    cpSync(join(ROOT, name), join(folder, 'node_modules', 'mandate', name), { recursive: true });
  writeFileSync(join(folder, 'replay.mjs'), REPLAY);
});
afterAll(() => rmSync(folder, { recursive: true }));

const run = (...args: string[]) => execa(process.execPath, args, { cwd: folder, reject: false });

describe.each(['mandate/turn', 'mandate-tools/turn'])('the built %s', (name) => {
  const source = readFileSync(AGENTS_PATH, 'utf8').replace('../../../../src/turn.ts', name);

  it.each([
    ['esm', 'agents.mjs'],
    ['cjs', 'agents.cjs'],
  ] as const)("replays a user's history in a project with the format %s", async (format, file) => {
    writeFileSync(join(folder, file), (await transform(source, { loader: 'ts', format })).code);

    expect(await run('replay.mjs', HISTORY, file)).toMatchObject({ stdout: 'callEverything', exitCode: 0 });
  });

  it('has types for both formats', async () => {
    const files = ['agents.mts', 'agents.cts'];
    for (const file of files) writeFileSync(join(folder, file), source);
    const options = '--noEmit --strict --skipLibCheck --module nodenext --types node'.split(' ');

    expect(await run(join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc'), ...options, ...files)).toMatchObject({
      stdout: '',
      exitCode: 0,
    });
  });
});
