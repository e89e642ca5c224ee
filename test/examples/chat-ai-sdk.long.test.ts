import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { execa } from 'execa';
import { chromium } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, inject, it, onTestFinished } from 'vitest';
import type { WaitingCall } from '../../packages/tools/index.ts';
import { installFrameworks } from '../agents/support/frameworks.ts';
import { startModel, type Model, type Refusal } from '../agents/support/model.ts';
import type { Reply } from '../agents/support/protocols.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { until } from '../support/until.ts';
import { nodePackage } from '../support/verdaccio.ts';

const EXAMPLE = fileURLToPath(new URL('../../examples/chat-ai-sdk/', import.meta.url));
const LIBRARY = fileURLToPath(new URL('../../packages/tools/index.ts', import.meta.url));

interface Chat {
  readonly messages: readonly {
    readonly parts: readonly { readonly text?: string }[];
    readonly metadata?: { readonly outcome: { readonly status: string } };
  }[];
  readonly waiting: readonly WaitingCall[] | null;
}

/** One reply of the model, given the last message that it has read. */
type Step = (last: string) => Reply | Refusal | Promise<Reply>;

const say = (text: string) => (): Reply => ({ text });
const refund = (amount: number) => (): Reply => ({ id: randomUUID(), tool: 'refund', input: { order: 'A-1', amount } });
const withdrawRequest = (id: string) => (): Reply => ({ id: randomUUID(), tool: 'withdrawRequest', input: { id } });
const repeatLast: Step = (last) => ({ text: last });

const folder = mkdtempSync(join(tmpdir(), 'mandate-chat-'));
let world: CallWorld;
let model: Model;
let server: PromiseLike<unknown> & { kill(): boolean };
let serverUrl: string;
let output = '';
let bankPort: number;
let chatPath: string;
let script: Step[];
let paid: number[];
let instructions = '';

const bank = createServer((request, response) => {
  void json(request).then((body) => {
    paid.push((body as { amount: number }).amount);
    return response.writeHead(200, { connection: 'close' }).end();
  });
});

beforeAll(async () => {
  const modules = await installFrameworks();
  symlinkSync(modules, join(folder, 'node_modules'), 'junction');
  cpSync(join(EXAMPLE, 'page.html'), join(folder, 'page.html'));
  await build({
    entryPoints: [join(EXAMPLE, 'server.mjs')],
    alias: { 'mandate-tools': LIBRARY },
    external: ['ai', '@ai-sdk/openai-compatible', 'zod'],
    bundle: true,
    format: 'esm',
    platform: 'node',
    outfile: join(folder, 'server.mjs'),
  });
  world = await CallWorld.start({ rules: readFileSync(join(EXAMPLE, 'mandate.rules.yaml'), 'utf8') });
  model = await startModel((_, request) => {
    const { messages } = JSON.parse(request) as { messages: { content: string }[] };
    instructions = messages[0]?.content ?? '';
    const step = script.shift() ?? say('An unexpected turn.');
    return step(messages.at(-1)?.content ?? '');
  });
  await once(bank.listen(0, '127.0.0.1'), 'listening');
  bankPort = (bank.address() as AddressInfo).port;

  const env = {
    MANDATE_URL: world.url,
    MANDATE_AGENT_KEY: world.key,
    MODEL_URL: `${model.url}/v1`,
    MODEL: 'scripted',
    BANK_URL: `http://127.0.0.1:${bankPort}`,
    PORT: '0',
    POLL_SECONDS: '0.2',
  };
  const node = join(modules, nodePackage(), 'bin', 'node');
  const child = execa(node, ['server.mjs'], { cwd: folder, env, reject: false, all: true });
  child.all.on('data', (data) => (output += String(data)));
  server = child;
  serverUrl = await until('the chat server', () => /^Open (\S+)$/m.exec(output)?.[1]);
});
beforeEach(async () => {
  chatPath = await createChat();
  script = [];
  paid = [];
});
afterAll(async () => {
  server.kill();
  await server;
  model.close();
  bank.close();
  await world.stop();
  rmSync(folder, { recursive: true });
});

async function createChat(): Promise<string> {
  return (await fetch(serverUrl, { redirect: 'manual' })).headers.get('location') ?? '';
}

const request = (init?: RequestInit) => fetch(`${serverUrl}/api${chatPath}`, init);
const loadChat = async () => (await (await request()).json()) as Chat;
const waitForCall = (status: WaitingCall['status']) =>
  until(`a call that is ${status}`, async () => (await loadChat()).waiting?.find((call) => call.status === status));
const approve = (id: string) => castVote(world.client, id, { by: 'ana', verdict: 'approve' });
const readStatus = async (id: string) => (await world.client.draft(id)).status;

/** Sends the customer's message, and returns the stream that the browser receives. */
async function send(text: string, ...steps: Step[]): Promise<string> {
  script.push(...steps);
  return (await request({ method: 'POST', body: JSON.stringify({ text }) })).text();
}

async function askForRefund(amount: number): Promise<string> {
  await send('Refund it.', refund(amount), say('Under review.'));
  return (await waitForCall('pending')).actionId;
}

/** Waits for a transcript of this length, and returns each message's text or outcome. */
function readTranscript(length: number): Promise<string[]> {
  return until(`${length} messages`, async () => {
    const { messages } = await loadChat();
    if (messages.length < length) return undefined;
    return messages.map(({ parts, metadata }) => metadata?.outcome.status ?? parts.map(({ text }) => text).join(''));
  });
}

it.skipIf(inject('headlessShell') === '')('shows a waiting refund after a reload, and then its outcome', async () => {
  const browser = await chromium.launch({ executablePath: inject('headlessShell') });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const waitForText = (text: string) =>
    until(text, async () => {
      const shown = await page.locator('main').innerText();
      return shown.includes(text) && shown;
    });
  script.push(refund(900), say('Under review.'), say('Paid.'));

  await page.goto(serverUrl + chatPath);
  await page.getByLabel('Message').fill('Refund it.');
  await page.getByRole('button', { name: 'Send' }).click();
  await waitForText('Agent: Under review.');
  await page.reload();
  await waitForText('Refund 900 for order A-1: waiting for approval');
  await approve((await waitForCall('pending')).actionId);

  const shown = await waitForText('Agent: Paid.');
  expect(shown).toContain('Refund 900 for order A-1: done');
  expect(shown).not.toContain('waiting');
});

it('pays only the corrected amount, and streams a waiting call as a result', async () => {
  const stream = await send('Refund 900.', refund(900), say('Under review.'));
  expect(stream).toMatch(/"type":"tool-output-available".*"output":\{"status":"waiting"/);
  const [, first = ''] = /\(request ([^)]+)\)/.exec(model.results().join('')) ?? [];

  const withdrawListed = () => withdrawRequest(/"id":"(.*?)"/.exec(instructions)?.[1] ?? '')();
  await send('I meant 90.', withdrawListed, refund(90), say('Corrected.'));
  await readTranscript(5);
  script.push(say('Paid.'));
  await approve((await waitForCall('pending')).actionId);

  expect((await readTranscript(7)).slice(2)).toEqual(['I meant 90.', 'Corrected.', 'withdrawn', 'done', 'Paid.']);
  expect(await readStatus(first)).toBe('cancelled');
  expect(paid).toEqual([90]);
});

it('delivers an outcome once, after the running turn, even if the model fails at first', async () => {
  const id = await askForRefund(900);
  const approveDuringTurn: Step = async () => {
    await approve(id);
    await until('the payment', async () => paid.length > 0 && (await loadChat()).waiting?.length === 0);
    return { text: 'Not yet.' };
  };
  const fail: Step = () => ({ status: 400, body: { error: { message: 'The model is broken.' } } });

  await send('Any news?', approveDuringTurn, fail, repeatLast);

  const reply = expect.stringMatching(/^\[Update\].*"status":"done"/);
  expect((await readTranscript(6)).slice(2)).toEqual(['Any news?', 'Not yet.', 'done', reply]);
  expect(paid).toEqual([900]);
});

it("withdraws a deleted chat's request, which the model of another chat can't", async () => {
  const id = await askForRefund(900);
  const ownPath = chatPath;
  chatPath = await createChat();
  expect(await send('Withdraw it.', withdrawRequest(id), say('I cannot.'))).toContain('tool-output-error');
  expect(await readStatus(id)).toBe('pending');
  chatPath = ownPath;

  expect(await (await request({ method: 'DELETE' })).json()).toEqual({ tooLate: [] });

  await until('the withdrawal', async () => (await readStatus(id)) === 'cancelled');
  await until('the delivery', async () => {
    const { calls } = (await (await world.post('/calls/due', {})).json()) as { calls: unknown[] };
    return calls.length === 0;
  });
  expect((await request()).status).toBe(404);
});

it('keeps the chat and its approval while Mandate, and then the bank, is down', async () => {
  const id = await askForRefund(900);
  await world.stopServer();
  const deletion = request({ method: 'DELETE' });
  await until('a failed pass', () => output.includes('wait for the next pass'));
  expect((await deletion).status).toBe(500);
  expect(await loadChat()).toMatchObject({ messages: { length: 2 }, waiting: null });

  await once(bank.close(), 'close');
  await world.startServer();
  await approve(id);
  await waitForCall('retrying');
  script.push(say('Paid.'));
  bank.listen(bankPort, '127.0.0.1');

  expect((await readTranscript(4)).slice(2)).toEqual(['done', 'Paid.']);
  expect(paid).toEqual([900]);
});
