import { readFileSync } from 'node:fs';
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

let world: CallWorld;
beforeAll(async () => {
  await built();
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

const start = (...args: string[]) =>
  execa(process.execPath, [`${EXAMPLE}agent.mjs`, ...args], {
    env: { MANDATE_URL: world.url, MANDATE_AGENT_KEY: world.key },
  });
const listCancelled = (output: string): string[] | null => output.match(/(?<=the shop cancels )\S+/g);

it('cancels what the shop accepts while it is watched', async () => {
  const { stdout } = await start('--watch-only');

  expect(listCancelled(stdout)).toEqual(['A-1', 'B-1', 'A-2', 'A-3']);
  expect(stdout).toContain('Sorry. Order A-4 is being packed.');
});

it("enforces the guide's rules, goes on chatting, and acts after the approval", async () => {
  const [line = ''] = /^- \{ tool: cancel.*$/m.exec(GUIDE) ?? [];
  world.writeRules(RULES.replace('allow:', `  ${line}\nallow:`));
  const running = start();
  let printed = '';
  running.stdout.on('data', (part: Buffer) => (printed += part.toString()));
  const { requestId } = await until('the request', async () => (await world.client.inbox())[0]);
  await until('the last answer', () => printed.includes('being packed'));
  expect(printed).toContain('A colleague will check this.');
  expect(listCancelled(printed)).toEqual(['A-1']);
  await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });
  const { stdout } = await running;

  expect(listCancelled(stdout)).toEqual(['A-1', 'A-3']);
  expect(stdout).toMatch(/not the customer's order.*has shipped.*agent: Order A-3 is cancelled\.$/s);
});
