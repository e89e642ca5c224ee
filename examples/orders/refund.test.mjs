import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startTestMandate } from 'mandate/testing';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';

const { pipeline } = JSON.parse(readFileSync('input.json', 'utf8'));
const folder = mkdtempSync(join(tmpdir(), 'bank-'));
const account = join(folder, 'bank.txt');

let mandate;
beforeAll(async () => {
  mandate = await startTestMandate({ config: 'mandate.yaml', people: ['lea'], env: { BANK_ACCOUNT: account } });
});
beforeEach(() => writeFileSync(account, ''));
afterAll(async () => {
  await mandate?.close();
  rmSync(folder, { recursive: true });
});

it('pays once after Lea has approved', async () => {
  const run = await mandate.start({ pipeline, runId: 'order-1' });
  const request = await run.waitForRequest();

  await request.approve('lea');

  expect(await run.result()).toMatchObject({ status: 'completed' });
  expect(readFileSync(account, 'utf8')).toBe('Paid 250 for order-1\n');
});

it('pays nothing if Lea does not decide within a day', async () => {
  const run = await mandate.start({ pipeline, runId: 'order-2' });
  const request = await run.waitForRequest();

  await request.skipTime('24h');

  expect(await run.result()).toMatchObject({ approvals: [{ status: 'expired' }] });
  expect(readFileSync(account, 'utf8')).toBe('');
});
