import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import type { WorkflowHandle } from '@temporalio/client';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { govern, runApproved } from '../../packages/tools/index.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { PlainRun } from '../support/plain-run.ts';
import { until } from '../support/until.ts';
import { createFrameworkProject } from './support/frameworks.ts';
import { startModel } from './support/model.ts';

const README = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');
const listBlocks = (language: string) =>
  [...README.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'gms'))].map(([, code = '']) => code);
const [AGENT = '', RUN = ''] = listBlocks('ts');

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: listBlocks('yaml')[0] ?? '' });
});
afterAll(() => world.stop());

/** Runs a block with the names that it imports, and those that it leaves to the reader. */
function runBlock(code: string, names: Record<string, unknown>) {
  const body = `return (async () => {${code.replace(/^import .*$/gm, '')}})();`;
  return compileFunction(body, Object.keys(names))(...Object.values(names));
}

it("governs the README's agent as its table says", async () => {
  const { folder } = await createFrameworkProject();
  vi.stubEnv('MANDATE_URL', world.url).stubEnv('MANDATE_AGENT_KEY', world.key);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  const load = createRequire(join(folder, 'agent.cjs'));
  const { generateText, tool, jsonSchema } = load('ai6');
  const paid: number[] = [];
  const refund = tool({
    inputSchema: jsonSchema({ type: 'object' }),
    execute: ({ amount }: { amount: number }) => `Refund ${paid.push(amount)} is paid.`,
  });

  const news: string[] = [];
  const chats = { get: () => ({ customer: 'mia' }), append: (_: string, message: string) => news.push(message) };

  async function chat(order: string, amount: number, reason = 'wet box'): Promise<string> {
    const server = await startModel(() => ({ id: randomUUID(), tool: 'refund', input: { order, amount, reason } }));
    onTestFinished(() => server.close());
    const provider = load('ai6-openai-compatible').createOpenAICompatible({ name: 'a', baseURL: `${server.url}/v1` });
    const shop = { findOrder: (id: string) => ({ customer: id === 'A-1' ? 'mia' : 'ben' }) };
    const names = { govern, runApproved, generateText, refund, shop, chats, chatId: 'chat', prompt: 'Refund.' };
    const code = `${AGENT.replace('await generateText', 'const turn = await generateText')}return turn;`;
    const { response } = await runBlock(code, { ...names, model: provider('scripted') });
    return JSON.stringify(response.messages.at(-1));
  }

  expect(await chat('A-1', 40)).toContain('Refund 1 is paid.');
  expect(await chat('A-1', 40)).toContain('Refund 1 is paid.');
  expect(await chat('A-1', 900)).toContain('It runs by itself if it is approved');
  const { requestId } = await until('the request', async () => (await world.client.inbox())[0]);
  await castVote(world.client, requestId, { by: 'lea', verdict: 'approve', edits: { amount: 600 } });
  await until('the approval', async () => (await world.client.draft(requestId)).status === 'approved');
  expect(await chat('B-1', 40)).toContain("it is another customer's order");
  expect(news).toEqual([expect.stringContaining('Refund 2 is paid.')]);
  expect(await chat('A-1', 40, 'damaged items')).toContain('waits for approval');
  expect(await world.client.inbox()).toMatchObject([
    { approvers: ['lea'], warning: expect.stringContaining('wet box') },
  ]);
  expect(paid).toEqual([40, 600]);
});

it("completes the README's run after its signal", async () => {
  const gate = { kind: 'gate', name: 'review', approval: { title: 'Release?', approvers: [{ id: 'lea' }] } };
  const code = RUN.replace(/^.*once it waits for her$/m, 'await waitForLea(run);\n$&');

  const report = await runBlock(`${code}return report;`, {
    client: world.mandate.client,
    input: { pipeline: { name: 'release', stages: [gate] }, requester: 'gus' },
    waitForLea: (run: WorkflowHandle) => new PlainRun(run).waitForRequest('review'),
  });

  expect(report).toMatchObject({ runId: 'order-17', status: 'completed' });
});
