import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { CallWorld } from '../support/call-world.ts';
import { installNpmPackages } from '../support/npm-packages.ts';
import { createNodeApplication } from '../temporal-plugin/application.ts';
import { COMMONJS_TOOLS } from './commonjs.ts';

const RULES = `
deny: [{ tool: refund, when: input.amount > 1000 }]
allow: [{ tool: refund }]
`;

let world: CallWorld;
let folder: string;
let tools: string;

beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
  tools = await installNpmPackages(COMMONJS_TOOLS);
  folder = (await createNodeApplication()).folder;
  cpSync(fileURLToPath(new URL('fixtures/commonjs', import.meta.url)), folder, { recursive: true });
  // The checkout's own compiler must not read it.
  renameSync(join(folder, 'program.cts.txt'), join(folder, 'program.cts'));
});

afterAll(async () => {
  await world.stop();
  rmSync(folder, { recursive: true, force: true });
});

function run(...args: string[]) {
  const env = { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key };
  return execa(process.execPath, args, { cwd: folder, env, reject: false });
}

it('loads mandate-tools in Jest 29', async () => {
  const config = JSON.stringify({ testRegex: 'refund.test.cjs', transform: {} });
  const { stderr } = await run(join(tools, 'jest', 'bin', 'jest.js'), '--config', config, '--no-cache');

  expect(stderr).toMatch(/Tests: .*4 passed.*, 4 total/);
});

it('compiles a CommonJS module with TypeScript 5.7', async () => {
  const options = '--noEmit --strict --skipLibCheck --module node16 --lib es2021 --types node'.split(' ');

  expect(await run(join(tools, 'typescript', 'bin', 'tsc'), ...options, 'program.cts')).toMatchObject({
    stdout: '',
    exitCode: 0,
  });
});

it('shares errors, marks and reports between both builds', async () => {
  expect(await run('both.mjs')).toMatchObject({ stderr: '', exitCode: 0 });

  const calls = await world.mandate.store.callLog.list({ from: new Date(0).toISOString(), limit: 20 });
  expect(calls.filter(({ isWatched }) => isWatched)).toHaveLength(1);
});
