import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseWrittenConfig } from '../../../../src/config/file.ts';
import type { McpKind } from '../../../../src/contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../../src/contract/json.ts';
import { RunServerPool } from '../../../../src/integrations/mcp/runs/servers.ts';
import { MissingWorker } from '../../../../src/kinds/kind.ts';
import type { ToolSession } from '../../../../src/kinds/tool-servers.ts';
import { until } from '../../../support/until.ts';
import { listenForTest } from '../support/conformant.ts';
import { BANK_COMMAND, declareTools, listBankCalls, pinBank } from './bank.ts';

const SECRET = 'plain words that open it';

function openBank(settings: object = {}, credentials: Record<string, string> = {}) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'run-servers-'));
  pinBank(folder);
  const bank = { command: BANK_COMMAND, actions: ['pay'], stateless: true, ...settings };
  const { mcpServers, kinds } = parseWrittenConfig({ mcp: { bank } }, folder);
  const env = { ...process.env, MODEL_API_KEY: 'of-the-model' };
  const pool = new RunServerPool(mcpServers, {
    executorId: 'one',
    maxSessions: 1,
    credentials,
    env,
    dataFolder: folder,
  });
  onTestFinished(async () => {
    await pool.stop();
    rmSync(folder, { recursive: true });
  });
  const kind = kinds[0] as McpKind;
  const join = async () => (await pool.joinShared('bank', false)) as ToolSession;
  return {
    folder,
    pool,
    check: async () => (await (await join()).findObstacle(kind.tool, {}))?.reason,
    checkBriefly: () => pool.checkTool(kind, {}),
    read: async (input: JsonObject) => {
      const session = await join();
      await session.findObstacle('note', {});
      return session.read('note', input);
    },
    pay: async (input: JsonObject, withinMs = 60_000) =>
      (await join()).callTool(kind, input, { number: 1, beginByMs: Date.now() + withinMs, timeoutSeconds: 60 }),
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

  it.each(['elicitation/create', 'sampling/createMessage'])('is refused when it sends %s', async (method) => {
    // The bank returns the reply that it got.
    expect(await openBank().pay({ fault: 'ask', method })).toMatchObject({ happened: { error: { code: -32_601 } } });
  });

  it("doesn't get the placeholder of a secret written back", async () => {
    const { pay, read, folder } = openBank({ credentials: ['BANK'], read: ['note'] }, { BANK: SECRET });
    const { text } = (await read({ says: `password=${SECRET}` })) as { text: string };

    expect(await pay({ to: 'ana', says: text })).toEqual({
      failed: expect.stringContaining('[redacted BANK] stands for a secret'),
    });
    expect(listBankCalls(folder, 'ana')).toEqual([]);
  });

  it("doesn't reveal the password of an address, or a secret at the edge of its last output", async () => {
    const database = openBank({ env: { DB: '${DB}' } }, { DB: 'postgres://app:Hunter2abc@db/x' });
    const crash = `console.error(process.env.BANK, 'y'.repeat(378)); process.exit(1)`;
    const broken = openBank({ command: [process.execPath, '-e', crash], credentials: ['BANK'] }, { BANK: SECRET });

    await expect(database.pay({ error: 'wrong: Hunter2abc' })).rejects.toThrow('wrong: [redacted password]');
    expect(await broken.check()).toContain('Its last output: [redacted BANK] y');
  });

  it("doesn't quote the output of a server that has had a call", async () => {
    const { read } = openBank({ read: ['note'] });
    await read({ fault: 'chatter' });

    const answer = JSON.stringify(await read({ fault: 'die' }));
    expect(answer).toContain('exit code 1');
    expect(answer).not.toContain('Connected');
  });

  it('returns a file that looks like an error to a read', async () => {
    const says = '{"error":"Not found"}';

    expect(await openBank({ read: ['note'] }).read({ says })).toEqual({ outcome: 'read', text: says });
  });

  it("only gets its own credentials, which its results don't reveal", async () => {
    const credentials = { BANK: SECRET, OTHER_TOKEN: 'of-another-server' };
    const result = await openBank({ credentials: ['BANK'] }, credentials).pay({ fault: 'leak' });

    expect(result).toMatchObject({ happened: { BANK: '[redacted BANK]' } });
    expect(JSON.stringify(result)).not.toMatch(/plain words|OTHER_TOKEN|MODEL_API_KEY/);
  });

  it("isn't called once a tool differs from its pin, and the message names the command", async () => {
    const { pay, check, folder } = openBank();
    expect(await check()).toBeUndefined();
    declareTools(folder, { amount: { type: 'string' } });
    await pay({ to: 'ana', fault: 'new tools' });

    expect(await check()).toContain('mandate mcp pin');
    expect(await pay({ to: 'ben' })).toEqual({ failed: expect.stringContaining('has changed') });
    expect(listBankCalls(folder, 'ben')).toEqual([]);
  });

  it('is still called after a rewording, unless the call passes the reworded number', async () => {
    const { pay, folder } = openBank();
    declareTools(folder, { amount: { type: 'number', description: 'In euros' }, fee: { type: 'number' } });

    expect(await pay({ to: 'ana' })).toHaveProperty('happened');
    expect(await pay({ to: 'ben', amount: 5 })).toEqual({ failed: expect.stringContaining('reworded amount of pay') });
    expect(listBankCalls(folder)).toEqual(['pay ana 0']);
  });

  it("isn't called for a tool that has become a task", async () => {
    const { check, folder } = openBank();
    const tools = declareTools(folder).map((each) => ({ ...each, execution: { taskSupport: 'required' } }));
    writeFileSync(path.join(folder, 'tools.json'), JSON.stringify(tools));

    expect(await check()).toContain('only runs pay as a task');
  });

  it("isn't called for a tool that it no longer has", async () => {
    const { check, folder } = openBank({ actions: ['book'] });
    writeFileSync(path.join(folder, 'tools.json'), '[]');

    expect(await check()).toMatch(/no longer has the tool book.*mandate mcp pin/);
  });

  it("is no obstacle while it starts, and gets no call that it wasn't ready for in time", async () => {
    const { pay, checkBriefly, folder } = openBank({ env: { WAIT_FOR: 'ready' } });

    expect(await checkBriefly()).toBeUndefined();
    await expect(pay({ to: 'ana' }, 50)).rejects.toThrow(MissingWorker);
    writeFileSync(path.join(folder, 'ready'), '');
    await pay({ to: 'ben' });
    expect(listBankCalls(folder)).toEqual(['pay ben 0']);
  });

  it.each([
    [{ command: ['no-such-mcp-server'] }, 'was not found'],
    [{ credentials: ['BANK_TOKEN'] }, "needs BANK_TOKEN, which isn't set"],
    [{ command: [...BANK_COMMAND, '${BOOKS}'] }, "gets a folder through BOOKS, where the rules can't see it"],
  ])("says why it can't start with %j", async (settings, cause) => {
    const { pool, check } = openBank(settings, { BOOKS: os.tmpdir() });
    const troubles: string[] = [];
    pool.start((reason) => troubles.push(reason));

    expect(await until('the warning', () => troubles[0])).toContain(cause);
    expect(await check()).toContain(cause);
  });
});

describe('a remote server', () => {
  async function openRemoteBank() {
    const state = { session: 'first', calls: 0, isLocked: false, changesAfterListing: false };
    const { url } = await listenForTest((request, response) => {
      if (request.method !== 'POST') return void response.writeHead(405).end();
      void json(request).then((message) => {
        const { id, method } = message as { id?: string; method: string };
        const send = (result: object, ...more: object[]) =>
          response
            .writeHead(200, { 'Content-Type': 'text/event-stream', 'Mcp-Session-Id': state.session })
            .end([{ jsonrpc: '2.0', id, result }, ...more].map((each) => `data: ${JSON.stringify(each)}\n\n`).join(''));
        if (method === 'initialize') return send({ protocolVersion: '2025-03-26', capabilities: {} });
        if (request.headers['mcp-session-id'] !== state.session) return response.writeHead(404).end();
        if (id === undefined) return response.writeHead(202).end();
        if (state.isLocked) return response.writeHead(401).end(`${'x'.repeat(280)} ${SECRET}`);
        if (method === 'tools/call') return send({ structuredContent: { [SECRET]: ++state.calls } });
        const changed = { jsonrpc: '2.0', method: 'notifications/tools/list_changed' };
        return send({ tools: tools.list }, ...(state.changesAfterListing ? [changed] : []));
      });
    });
    const bank = openBank({ command: undefined, url, headers: { 'X-Bank': '${BANK}' } }, { BANK: SECRET });
    const tools = { list: declareTools(bank.folder) };
    return {
      ...bank,
      state,
      changeTools: () => (tools.list = declareTools(bank.folder, { amount: { type: 'string' } })),
    };
  }

  it("doesn't get a call in a new session before its tools are checked again", async () => {
    const { check, pay, state, changeTools } = await openRemoteBank();
    await check();
    state.session = 'second';
    changeTools();

    await expect(pay({})).rejects.toThrow(MissingWorker);
    expect(await pay({})).toEqual({ failed: expect.stringContaining('has changed') });
    expect(state.calls).toBe(0);
  });

  it('is asked again if it announces a change right after its list', async () => {
    const { check, state, changeTools } = await openRemoteBank();
    state.changesAfterListing = true;
    await check();
    changeTools();

    expect(await check()).toContain('has changed');
  });

  it("doesn't reveal its secret as a field's name, or in an error that is cut off", async () => {
    const { pay, state } = await openRemoteBank();

    expect(await pay({})).toEqual({ happened: { '[redacted BANK]': 1 } });
    state.isLocked = true;
    expect(await pay({})).toMatchObject({ failed: expect.stringContaining('x [redacted BANK]') });
  });
});
