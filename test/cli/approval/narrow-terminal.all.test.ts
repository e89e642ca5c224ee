import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../support/until.ts';
import { temporalSettings } from '../support/built.ts';
import { runHosted } from '../support/hosts.ts';
import { HAS_TERMINAL, openTerminal } from '../support/narrow-terminal.ts';

const RULES = `version: 2
ask:
  - tool: refund
    title: Refund {{ input.amount }} for order {{ input.order }}
`;

it.runIf(HAS_TERMINAL)('shows a waiting call with one title and one clock in a terminal', async () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-terminal-')));
  const shop = join(root, 'shop');
  mkdirSync(shop);
  writeFileSync(join(shop, 'mandate.rules.yaml'), RULES);
  const own = { PATH: process.env['PATH'], HOME: root, MANDATE_DATA: join(root, 'data'), NO_COLOR: '1' };
  const env = { ...own, ...temporalSettings() };
  const mandate = async (...args: string[]) => (await runHosted(args, env, shop)).stdout;
  onTestFinished(async () => {
    await mandate('dev', '--stop');
    rmSync(root, { recursive: true });
  });
  const { page } = JSON.parse(await mandate('dev', '--detach', '--json'));
  const { key } = JSON.parse(await mandate('keys', 'create', 'support', '--json'));
  const call = { session: 'chat-1', tool: 'refund', input: { order: 'A-3', amount: 250 } };
  const ask = async (more: object): Promise<string> => {
    const response = await fetch(`${page}/api/calls`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${key}` },
      body: JSON.stringify({ ...call, ...more }),
    });
    return ((await response.json()) as { status: string }).status;
  };
  expect(await ask({ attempt: randomUUID() })).toBe('waiting');
  const outcome = until('the decision', async () => {
    const status = await ask({ waitSeconds: 50, totalWaitSeconds: 600 });
    return status !== 'waiting' && status;
  });
  const { requestId } = await until('the waiting call', async () =>
    (JSON.parse(await mandate('inbox', '--json')) as Record<string, string>[]).find((row) => row['waitsUntil']),
  );
  const inTerminal = await openTerminal(shop, env);

  const [list, request, session] = ['inbox', `inbox -- ${requestId}`, 'show support/chat-1'].map(inTerminal);
  const piped = await mandate('inbox', '--', `${requestId}`);
  await mandate('approve', '--', `${requestId}`);

  expect(await outcome).toBe('ready');
  expect(list).toMatch(/Refund 250 for order A-3 .* \d+ min left/);
  expect(request).toMatch(/^call +Refund 250 for order A-3\r\n[^]*The agent waits until .* \(in \d+ min/);
  expect(session).toMatch(/^time +result +rule +call/m);
  expect(piped).not.toContain('The agent waits');
});
