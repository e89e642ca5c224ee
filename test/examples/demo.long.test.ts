import { linkSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { execa } from 'execa';
import { chromium } from 'playwright-core';
import { afterEach, beforeAll, beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { built } from '../cli/support/built.ts';
import { HAS_TERMINAL } from '../cli/support/narrow-terminal.ts';
import { isGone } from '../support/processes.ts';
import { RUNS_REPETITIONS } from '../support/repetitions.ts';
import { until } from '../support/until.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const PIPED = ['npm', 'start', '--silent'];
const IN_TERMINAL = ['script', '-qec', 'stty cols 80 rows 24; exec npm start --silent', '/dev/null'];
const PROMPT = '[y/n]';
const PAYMENT = { order: 'order-17', amount: 900 };

let folder: string;
let temporary: string;
beforeAll(() => built());
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'demo-'));
  temporary = join(folder, 'tmp');
  mkdirSync(temporary);
});
afterEach(() => rmSync(folder, { recursive: true }));

async function startDemo([program = '', ...args]: string[]) {
  // The demo must ignore the user's settings.
  const settings = { MANDATE_DATA: join(temporary, 'mandate-user'), MANDATE_URL: '?', TEMPORAL_ADDRESS: '?' };
  const child = execa(program, args, { cwd: ROOT, env: { ...settings, TMPDIR: temporary }, all: true, reject: false });
  onTestFinished(() => void child.kill());
  let printed = '';
  child.all.on('data', (part: Buffer) => (printed += part.toString()));

  // A carriage return overwrites a line of progress.
  const readScreen = () => stripVTControlCharacters(printed.replaceAll('\r\n', '\n').replaceAll(/.*\r/g, ''));
  async function waitFor(text: string): Promise<void> {
    await until(text, () => readScreen().includes(text) || child.exitCode !== null, 180);
    expect(readScreen()).toContain(text);
  }

  await waitFor('1. ');
  // The link keeps the bank's file after the demo has deleted its folder.
  linkSync(join(temporary, listFiles()[0] ?? '', 'bank.jsonl'), join(folder, 'bank.jsonl'));
  return { child, readScreen, waitFor };
}

function readPayments(): unknown[] {
  const lines = readFileSync(join(folder, 'bank.jsonl'), 'utf8').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line));
}

function listFiles(): string[] {
  return readdirSync(temporary).filter((name) => name.startsWith('mandate-'));
}

/** Returns the processes whose arguments or environment mention this test's folder. */
async function listProcesses(): Promise<string[]> {
  const { stdout } = await execa('ps', ['axeww']);
  return stdout.split('\n').filter((line) => line.includes(folder));
}

async function expectNothingLeft(): Promise<void> {
  await until('all processes to exit', async () => (await listProcesses()).length === 0);
  expect(listFiles()).toEqual([]);
}

/** Returns the README's transcript as a pattern, in which `…` stands for the rest of a value. */
function readTranscript(): RegExp {
  const [, transcript = 'missing'] = /^```text\n(.*?)^```/ms.exec(readFileSync(join(ROOT, 'README.md'), 'utf8')) ?? [];
  return new RegExp(transcript.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&').replaceAll('…', '\\S+'));
}

describe('npm start', { timeout: 300_000 }, () => {
  it.runIf(HAS_TERMINAL)('pays once although it kills the worker twice, as the README shows', async () => {
    const { child, readScreen, waitFor } = await startDemo(IN_TERMINAL);
    await waitFor(PROMPT);
    const [first, second] = [...readScreen().matchAll(/process (\d+)/g)].map(([, pid]) => Number(pid));
    expect([isGone(first!), isGone(second!)]).toEqual([true, false]);
    expect(readPayments()).toEqual([]);

    child.stdin.write('y\r');
    await waitFor('5. ');
    expect(isGone(second!)).toBe(true);
    const { exitCode } = await child;

    expect(readScreen()).toMatch(readTranscript());
    expect(readScreen()).toMatch(/(\(request \S+\)).*\1/s);
    expect({ exitCode, payments: readPayments() }).toMatchObject({ exitCode: 0, payments: [PAYMENT] });
    await expectNothingLeft();
  });

  it.runIf(HAS_TERMINAL)('leaves nothing behind after Ctrl-C, not even the agent', async () => {
    const { child, readScreen, waitFor } = await startDemo(IN_TERMINAL);
    await waitFor(PROMPT);
    await until('the restarted agent', async () => (await listProcesses()).join().includes('demo/agent.mjs'));

    child.stdin.write('\u0003');
    await child;

    await expectNothingLeft();
    expect(readScreen()).not.toContain('failed');
    expect(readPayments()).toEqual([]);
  });

  it.runIf(RUNS_REPETITIONS && HAS_TERMINAL && inject('chromium'))('accepts an approval in the web UI', async () => {
    const browser = await chromium.launch({ executablePath: inject('chromium'), args: ['--no-sandbox'] });
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    const { child, readScreen, waitFor } = await startDemo(IN_TERMINAL);
    await waitFor(PROMPT);

    await page.goto(/http:\S+/.exec(readScreen())?.[0] ?? '');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('link', { name: 'Refund 900' }).click();
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.getByLabel('To approve, type approve').fill('approve');
    await page.getByRole('button', { name: /^Approve/ }).click();
    await page.getByText('You approved').first().waitFor();
    const { exitCode } = await child;

    expect({ exitCode, payments: readPayments() }).toMatchObject({ exitCode: 0, payments: [PAYMENT] });
  });

  it.runIf(RUNS_REPETITIONS).each([
    { name: 'an approval', input: 'approve\n', says: 'completed', payments: [PAYMENT] },
    { name: 'a typo and a rejection', input: 'yse\nn\n', says: 'Please answer', payments: [] },
    { name: 'no answer', input: '', says: 'echo y | npm start', payments: [] },
  ])('follows a pipe with $name', async ({ input, says, payments }) => {
    const { child } = await startDemo(PIPED);

    child.stdin.end(input);
    const { exitCode, all } = await child;

    expect(all).toContain(says);
    expect(all).toContain(`${payments.length} payment`);
    expect(all).not.toContain('\u001b');
    expect({ exitCode, payments: readPayments() }).toMatchObject({ exitCode: 0, payments });
    await expectNothingLeft();
  });

  it.runIf(RUNS_REPETITIONS)('rejects the refund if a pipe stays silent', async () => {
    const { child } = await startDemo(PIPED);

    expect(await child).toMatchObject({ exitCode: 0, all: expect.stringMatching(/run: +rejected\n/) });
    expect(readPayments()).toEqual([]);
  });

  it.runIf(RUNS_REPETITIONS)('leaves nothing behind if npm is killed', async () => {
    const { child, readScreen } = await startDemo(PIPED);

    child.kill('SIGKILL');
    await child;

    await expectNothingLeft();
    expect(readScreen()).not.toContain('failed');
  });
});
