import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startTestMandate } from '../../src/testing.ts';
import { BANK_COMMAND, listBankCalls, pinBank } from '../integrations/mcp/runs/bank.ts';
import { aDispatch, dispatchApproved } from '../support/dispatches.ts';

it("calls an MCP tool with the test's credentials", async () => {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'testing-mcp-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const config = path.join(folder, 'mandate.yaml');
  const bank = { command: BANK_COMMAND, credentials: ['BANK_TOKEN'], read: ['hold'], actions: ['pay'] };
  writeFileSync(config, JSON.stringify({ mcp: { bank } }));
  pinBank(folder);
  const mandate = await startTestMandate({ config, rules: { text: 'version: 2' }, env: { BANK_TOKEN: 'of the test' } });
  onTestFinished(() => mandate.close());

  const action = { kind: 'bank/pay', target: {}, payload: { to: 'ana', amount: 5 } };
  const outcome = await (await dispatchApproved(mandate.client, aDispatch('', { action }))).result();

  expect(outcome).toMatchObject({ status: 'completed', receipt: { text: 'pay ana 5 done' } });
  expect(listBankCalls(folder)).toEqual(['pay ana 5']);
});
