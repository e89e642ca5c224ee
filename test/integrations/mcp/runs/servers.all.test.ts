import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseWrittenConfig } from '../../../../src/config/file.ts';
import type { McpKind } from '../../../../src/contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../../src/contract/json.ts';
import { RunServerPool } from '../../../../src/integrations/mcp/runs/servers.ts';
import { until } from '../../../support/until.ts';
import { BANK_COMMAND, declareTools, listBankCalls, pinBank } from './bank.ts';

function openBank(settings: object = {}, credentials: Record<string, string> = {}) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'run-servers-'));
  pinBank(folder);
  const bank = { command: BANK_COMMAND, actions: ['pay'], ...settings };
  const { mcpServers, kinds } = parseWrittenConfig({ mcp: { bank } }, folder);
  const pool = new RunServerPool(mcpServers, credentials, { ...process.env, MODEL_API_KEY: 'of-the-model' });
  onTestFinished(async () => {
    await pool.stop();
    rmSync(folder, { recursive: true });
  });
  const kind = kinds[0] as McpKind;
  return {
    folder,
    pool,
    check: (isApproved = true) => pool.checkTool(kind, isApproved),
    pay: (input: JsonObject, withinMs = 60_000) =>
      pool.callTool(kind, input, { number: 1, beginByMs: Date.now() + withinMs, timeoutSeconds: 60 }),
  };
}

const readText = (result: object) => (result as { happened: { text: string } }).happened.text;

describe("an executor's MCP server", () => {
  it('stays running between calls, and ends with the executor', async () => {
    const { pay, pool } = openBank();
    await pay({ to: 'ana' });
    const [, pid, calls] = /process (\d+) has had (\d+)/.exec(readText(await pay({ fault: 'state' })))!;
    await pool.stop();

    expect(calls).toBe('2');
    expect(() => process.kill(Number(pid), 0)).toThrow('ESRCH');
  });

  it("leaves a call unknown if it dies, doesn't get it again, and is started for the next one", async () => {
    const { pay, folder } = openBank({ returnedError: 'failed' });

    await expect(pay({ to: 'ana', fault: 'die' })).rejects.toThrow('has ended during the call');
    expect(await pay({ to: 'ben' })).toHaveProperty('happened');
    expect(listBankCalls(folder)).toEqual(['pay ana 0', 'pay ben 0']);
  });

  it('is refused when it asks for input', async () => {
    // The bank returns the reply that it got.
    expect(await openBank().pay({ fault: 'ask' })).toMatchObject({ happened: { error: { code: -32_601 } } });
  });

  it("only gets its own credentials, which its results don't reveal", async () => {
    const credentials = { BANK: 'plain words that open it', OTHER_TOKEN: 'of-another-server' };
    const result = await openBank({ credentials: ['BANK'] }, credentials).pay({ fault: 'leak' });

    expect(result).toMatchObject({ happened: { BANK: '[removed]' } });
    expect(JSON.stringify(result)).not.toMatch(/plain words|OTHER_TOKEN|MODEL_API_KEY/);
  });

  it("isn't called once a tool differs from its pin, and the message names the command", async () => {
    const { pay, check, folder } = openBank();
    expect(await check()).toBeUndefined();
    declareTools(folder, { fee: { type: 'number' } });
    await pay({ to: 'ana', fault: 'new tools' });

    expect(await check()).toContain('mandate mcp pin');
    expect(await pay({ to: 'ben' })).toEqual({ failed: expect.stringContaining('has changed'), temporary: false });
    expect(listBankCalls(folder, 'ben')).toEqual([]);
  });

  it("isn't called for a tool that it no longer has", async () => {
    const { check, folder } = openBank({ actions: ['book'] });
    writeFileSync(path.join(folder, 'tools.json'), '[]');

    expect(await check()).toMatch(/no longer has the tool book.*mandate mcp pin/);
  });

  it("is no obstacle while it starts, and gets no call that it wasn't ready for in time", async () => {
    const { pay, check, folder } = openBank({ env: { WAIT_FOR: 'ready' } });

    expect(await check(false)).toBeUndefined();
    expect(await pay({ to: 'ana' }, 50)).toMatchObject({ temporary: true });
    writeFileSync(path.join(folder, 'ready'), '');
    await pay({ to: 'ben' });
    expect(listBankCalls(folder)).toEqual(['pay ben 0']);
  });

  it.each([
    [{ command: ['no-such-mcp-server'] }, 'was not found'],
    [{ credentials: ['BANK_TOKEN'] }, "needs BANK_TOKEN, which isn't set"],
  ])("says why it can't start with %j", async (settings, cause) => {
    const { pool, check } = openBank(settings);
    const troubles: string[] = [];
    pool.start((reason) => troubles.push(reason));

    expect(await until('the warning', () => troubles[0])).toContain(cause);
    expect(await check()).toContain(cause);
  });
});
