import { linkSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { execa } from 'execa';
import { chromium, type Page } from 'playwright-core';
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
const FIRST_PLAN = ['order-17 900 card', 'order-18 45 card'];
const SECOND_PLAN = ['order-19 120 transfer', 'order-20 60 card'];
const ALL_PAYMENTS = [...FIRST_PLAN, ...SECOND_PLAN];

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

  async function waitForQuestion(number: number): Promise<void> {
    const countQuestions = () => readScreen().split(PROMPT).length - 1;
    await until(`question ${number}`, () => countQuestions() >= number || child.exitCode !== null, 180);
    expect(countQuestions()).toBe(number);
  }

  await waitFor('1. ');
  // The link keeps the bank's file after the demo has deleted its folder.
  linkSync(join(temporary, listFiles()[0] ?? '', 'bank.jsonl'), join(folder, 'bank.jsonl'));
  return { child, readScreen, waitFor, waitForQuestion };
}

function readPayments(): string[] {
  const lines = readFileSync(join(folder, 'bank.jsonl'), 'utf8').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line)).map(({ order, amount, method }) => `${order} ${amount} ${method}`);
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

/** Returns the README's transcript as a pattern, in which `…` stands for a value or, alone on a line, for lines. */
function readTranscript(): RegExp {
  const [, transcript = 'missing'] = /^```text\n(.*?)^```/ms.exec(readFileSync(join(ROOT, 'README.md'), 'utf8')) ?? [];
  const escaped = transcript.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
  return new RegExp(escaped.replaceAll(/^…\n/gm, '(?:.*\n)+').replaceAll('…', '\\S+'));
}

async function openBrowser(): Promise<Page> {
  const browser = await chromium.launch({ executablePath: inject('chromium'), args: ['--no-sandbox'] });
  onTestFinished(() => browser.close());
  return browser.newPage();
}

/** Opens the waiting plan with the last link on the screen. */
async function openPlan(page: Page, screen: string): Promise<void> {
  await page.goto(screen.match(/http:\S+/g)?.at(-1) ?? '');
  if (page.url().includes('/sign-in')) await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByRole('link', { name: 'Refund the returned orders' }).first().click();
}

async function approveWithout(page: Page, orders: string[]): Promise<void> {
  for (const name of orders) await page.getByRole('checkbox', { name }).uncheck();
  await page.getByRole('button', { name: /^Approve/ }).click();
  await page.getByLabel('To approve, type').fill('approve');
  await page.getByRole('button', { name: /^Approve/ }).click();
  await page.waitForURL('**/runs/**');
}

describe('npm start', { timeout: 300_000 }, () => {
  it.runIf(HAS_TERMINAL)('pays each refund once despite two kills and a decline, as the README shows', async () => {
    const { child, readScreen, waitForQuestion } = await startDemo(IN_TERMINAL);
    await waitForQuestion(1);
    const [first, second] = [...readScreen().matchAll(/(\d+)\)/g)].map(([, pid]) => Number(pid));
    expect(isGone(first!)).toBe(true);
    expect(isGone(second!)).toBe(false);
    expect(readPayments()).toEqual([]);

    child.stdin.write('y\r');
    await waitForQuestion(2);
    expect(isGone(second!)).toBe(true);
    expect(readPayments()).toEqual(FIRST_PLAN);

    child.stdin.write('y\r');
    const { exitCode } = await child;

    expect(readScreen()).toMatch(readTranscript());
    expect({ exitCode, payments: readPayments() }).toEqual({ exitCode: 0, payments: ALL_PAYMENTS });
    await expectNothingLeft();
  });

  it.runIf(HAS_TERMINAL)('ignores an early yes, asks again after a typo, and leaves nothing after Ctrl-C', async () => {
    const { child, readScreen, waitFor } = await startDemo(IN_TERMINAL);
    child.stdin.write('y\r');
    await waitFor(PROMPT);
    child.stdin.write('yse\r');
    await waitFor('Please answer');

    child.stdin.write('\u0003');
    await child;

    await expectNothingLeft();
    expect(readScreen()).not.toContain('The demo failed');
    expect(readPayments()).toEqual([]);
  });

  describe.runIf(RUNS_REPETITIONS && HAS_TERMINAL && inject('chromium'))('with decisions in the web UI', () => {
    it.each([
      {
        name: 'crash or be declined',
        plans: [['order-17', 'order-19']],
        paid: ['order-18 45 card', 'order-20 60 card'],
      },
      { name: 'be paid in the first plan', plans: [['order-17', 'order-18'], []], paid: SECOND_PLAN },
      {
        name: 'replace the declined one',
        plans: [[], ['order-19']],
        paid: [...FIRST_PLAN, 'order-20 60 card'],
        fails: true,
      },
    ])('finishes without the unticked steps that would $name', async ({ plans, paid, fails }) => {
      const page = await openBrowser();
      const { child, readScreen, waitForQuestion } = await startDemo(IN_TERMINAL);

      for (const [index, unticked] of plans.entries()) {
        await waitForQuestion(index + 1);
        await openPlan(page, readScreen());
        await approveWithout(page, unticked);
      }
      const { exitCode } = await child;

      expect({ exitCode, payments: readPayments() }).toEqual({ exitCode: 0, payments: paid });
      expect(readScreen().match(/(?<=Unticked:.*)order-\d+/g)).toEqual(plans.flat());
      expect(readScreen().match(/paid: /gi)).toHaveLength(paid.length);
      expect(readScreen().match(/SIGKILL/g)).toHaveLength(2);
      // Nothing has made up for the declined refund.
      expect(readScreen()).toMatch(fails ? /Run: +failed/ : `${paid.length} of 4 orders are refunded."\n   Bank`);
    });

    it('asks again after a request for changes', async () => {
      const page = await openBrowser();
      const { child, readScreen, waitForQuestion } = await startDemo(IN_TERMINAL);
      await waitForQuestion(1);

      await openPlan(page, readScreen());
      await page.getByRole('button', { name: 'Request changes' }).click();
      await page.getByLabel('What should the agent change?').fill('Pay less.');
      await page.getByRole('button', { name: 'Send to the agent' }).click();
      await waitForQuestion(2);
      child.stdin.write('n\r');
      const { exitCode } = await child;

      expect({ exitCode, payments: readPayments() }).toEqual({ exitCode: 0, payments: [] });
    });
  });

  it.runIf(RUNS_REPETITIONS).each([
    { name: 'two approvals', input: 'approve\ny\n', says: 'completed', payments: ALL_PAYMENTS },
    { name: 'only one answer', input: 'y\n', says: 'yes | npm start', payments: FIRST_PLAN },
    { name: 'a no to the first plan', input: 'n\ny\n', says: 'is rejected', payments: [] },
    { name: 'a no to the second plan', input: 'y\nn\n', says: 'is rejected', payments: FIRST_PLAN },
    { name: "a typo before the second plan's yes", input: 'yse\ny\n', says: 'yes | npm start', payments: [] },
    { name: 'no answer', input: '', says: 'yes | npm start', payments: [] },
  ])('follows a pipe with $name', async ({ input, says, payments }) => {
    const { child } = await startDemo(PIPED);

    child.stdin.end(input);
    const { exitCode, all } = await child;

    expect(all).toContain(says);
    expect(all).toContain(`${payments.length} payment`);
    expect(all).not.toContain('\u001b');
    expect({ exitCode, payments: readPayments() }).toEqual({ exitCode: 0, payments });
    await expectNothingLeft();
  });

  it.runIf(RUNS_REPETITIONS)('rejects the plan if a pipe stays silent', async () => {
    const { child } = await startDemo(PIPED);

    expect(await child).toMatchObject({ exitCode: 0, all: expect.stringMatching(/Run: .*rejected/) });
    expect(readPayments()).toEqual([]);
  });

  it.runIf(RUNS_REPETITIONS)('leaves nothing behind if npm is killed', async () => {
    const { child, readScreen } = await startDemo(PIPED);

    child.kill('SIGKILL');
    await child;

    await expectNothingLeft();
    expect(readScreen()).not.toContain('The demo failed');
  });
});
