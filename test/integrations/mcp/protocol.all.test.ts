import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { SocketGate } from '../../../src/cli/mcp/socket-gate.ts';
import { saveAddress } from '../../../src/config/mcp/files.ts';
import { PROTOCOL } from '../../../src/contract/protocol.ts';
import { onEachLine, RPC_CODES, type Rpc } from '../../../src/integrations/mcp/message.ts';
import type { SessionGate } from '../../../src/server/mcp/decide.ts';
import { servePipe } from '../../../src/server/mcp/pipes.ts';

const CALL = { client: 'claude', attempt: 'a1', name: 'refund', input: {} };
const REPORT = {
  outcome: 'happened',
  permit: { agent: 'claude', key: 'k1', id: 'r1', attempt: 'a0' },
  isDelivered: true,
} as const;

async function listen(serve: (socket: Socket) => void): Promise<{ dataFolder: string; path: string }> {
  const dataFolder = mkdtempSync(join(tmpdir(), 'mandate-'));
  const path = join(dataFolder, 'mcp.sock');
  const server = createServer((socket) => {
    sockets.push(socket);
    serve(socket);
  });
  const sockets: Socket[] = [];
  await once(server.listen(path), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
    rmSync(dataFolder, { recursive: true, force: true });
  });
  return { dataFolder, path };
}

it.each([
  [PROTOCOL - 1, 'Upgrade Mandate on this machine'],
  [PROTOCOL + 1, 'Upgrade the server'],
])('refuses the call of a pipe of version %i', async (protocol, advice) => {
  const ask = vi.fn<SessionGate['ask']>();
  const { path } = await listen((socket) => void servePipe(socket, { ask } as unknown as SessionGate, () => false));
  const socket = connect(path);
  socket.write(`${JSON.stringify({ id: 1, method: `ask@${protocol}`, params: { ...CALL, canFetch: true } })}\n`);

  expect(JSON.parse(String(await once(socket, 'data')))).toMatchObject({
    protocol: PROTOCOL,
    error: { message: expect.stringContaining(advice) },
  });
  expect(ask).not.toHaveBeenCalled();
});

it.each([
  ['without the check', undefined, 'mandate dev --stop'],
  ['that is newer', PROTOCOL + 1, 'restart the client'],
])('starts no call on a Mandate %s, but still reports to it', async (_, protocol, advice) => {
  const done: string[] = [];
  const { dataFolder, path } = await listen((socket) =>
    onEachLine(socket, (line = '{}') => {
      const { id, method = '' } = JSON.parse(line) as Rpc;
      if (id === undefined) return;
      const isKnown = ['ask', 'report', 'giveBack'].includes(method);
      if (isKnown) done.push(method);
      const answer = isKnown ? { result: null } : { error: { code: RPC_CODES.internal, message: 'No.' } };
      socket.write(`${JSON.stringify({ id, protocol, ...answer })}\n`);
    }),
  );
  saveAddress(dataFolder, { socket: path, isRestartable: false });
  const gate = new SocketGate({ session: 's1', folder: dataFolder }, { dataFolder, mayStart: false });

  await expect(gate.ask(CALL, { signal: new AbortController().signal })).rejects.toThrow(advice);
  await gate.report(REPORT);
  expect(done).toEqual(['giveBack', 'report']);
});
