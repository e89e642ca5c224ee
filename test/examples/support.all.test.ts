import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { built } from '../cli/support/built.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { until } from '../support/until.ts';

const EXAMPLE = fileURLToPath(new URL('../../examples/support/', import.meta.url));
const RULES = readFileSync(`${EXAMPLE}mandate.rules.yaml`, 'utf8');
const GUIDE = readFileSync(new URL('../../docs/guides/tools.md', import.meta.url), 'utf8');
const ROOT = fileURLToPath(new URL('../../', import.meta.url));

const copy = mkdtempSync(path.join(tmpdir(), 'mandate-support-'));
let world: CallWorld;
beforeAll(async () => {
  await built();
  cpSync(EXAMPLE, copy, { recursive: true });
  const [install = ''] = /^npm init .*$/m.exec(GUIDE) ?? [];
  await execa('sh', ['-ec', install.replace('PATH_OF_MANDATE/', ROOT)], { cwd: copy });
  world = await CallWorld.start({ rules: RULES });
});
afterAll(async () => {
  await world.stop();
  rmSync(copy, { recursive: true });
});

const start = (program: string, ...args: string[]) =>
  execa(process.execPath, [path.join(copy, program), ...args], {
    env: { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key },
  });
const listCancelled = (output: string): string[] | null => output.match(/(?<=the shop cancels )\S+/g);

it('cancels what the shop accepts while it is watched', async () => {
  const { stdout } = await start('agent.mjs', '--watch-only');

  expect(listCancelled(stdout)).toEqual(['A-1', 'B-1', 'A-2', 'A-3']);
  expect(stdout).toContain('Sorry. Order A-4 is being packed.');
});

it("enforces the guide's rules, ends the chat, and acts in a new process after the approval", async () => {
  const [line = ''] = /^- \{ tool: cancel.*$/m.exec(GUIDE) ?? [];
  world.writeRules(RULES.replace('allow:', `  ${line}\nallow:`));
  const chat = await start('agent.mjs');
  expect(chat.stdout).toMatch(/not the customer's order.*has shipped.*A colleague will check this.*being packed/s);
  expect(listCancelled(chat.stdout)).toEqual(['A-1']);

  const { requestId } = await until('the request', async () => (await world.client.inbox())[0]);
  await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });
  await until('the approval', async () => (await world.client.draft(requestId)).status === 'approved');
  const { stdout } = await start('run-approved.mjs');

  expect(listCancelled(stdout)).toEqual(['A-3']);
  expect(stdout).toMatch(/^to chat-\d+: .*Order A-3 is cancelled\.$/m);
});
