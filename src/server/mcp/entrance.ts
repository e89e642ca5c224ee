import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { getMcpPath, saveAddress } from '../../config/mcp/files.ts';
import { digestOwnSecrets } from '../../config/mcp/environment.ts';
import { errorMessage } from '../../contract/text.ts';
import type { Greeting } from '../../integrations/mcp/gate.ts';
import type { McpOptions } from './session.ts';
import type { McpSessions } from './sessions.ts';

// The limit of macOS, which is the lowest.
const MAX_SOCKET_PATH = 103;

/** Accepts MCP sessions. Loads their code with the first one, because the SDK takes time and memory. */
export interface McpEntrance {
  load(): Promise<McpSessions>;
  /** Accepts the pipes of this machine, on a socket that only this user can open. */
  listen(isRestartable: boolean): Promise<void>;
  close(): Promise<void>;
}

export function createMcpEntrance(options: McpOptions): McpEntrance {
  let sessions: Promise<McpSessions> | undefined;
  let temporary: string | undefined;
  const load = (): Promise<McpSessions> =>
    (sessions ??= import('./sessions.ts').then(({ createMcpSessions }) => createMcpSessions(options)));
  const greeted = async (socket: Socket): Promise<void> => {
    const [greeting, loaded] = [await readGreeting(socket), await load()];
    if (server.listening && !socket.destroyed) loaded.serve(socket, greeting);
    else socket.destroy();
  };
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    greeted(socket).catch((error: unknown) => {
      options.log({ level: 'WARN', message: 'an MCP session failed to start', error: errorMessage(error) });
      socket.destroy();
    });
  });

  return {
    load,

    async listen(isRestartable) {
      let socket = getMcpPath(options.dataFolder, 'socket');
      mkdirSync(dirname(socket), { recursive: true, mode: 0o700 });
      // A killed server leaves its socket behind.
      rmSync(socket, { force: true });
      if (process.platform === 'win32') socket = `\\\\.\\pipe\\mandate-${randomUUID()}`;
      else if (Buffer.byteLength(socket) > MAX_SOCKET_PATH) {
        temporary = mkdtempSync(join(tmpdir(), 'mandate-'));
        socket = join(temporary, 'socket');
      }
      await once(server.listen(socket), 'listening');
      saveAddress(options.dataFolder, { socket, isRestartable, secrets: digestOwnSecrets(options.env) });
    },

    async close() {
      server.close();
      await (await sessions)?.close();
      if (temporary !== undefined) rmSync(temporary, { recursive: true, force: true });
    },
  };
}

/** Reads the first line, and leaves the socket paused before the second. */
function readGreeting(socket: Socket): Promise<Greeting> {
  return new Promise<string>((resolve) => {
    let received = Buffer.alloc(0);
    socket.on('data', function collect(part: Buffer) {
      received = Buffer.concat([received, part]);
      const end = received.indexOf('\n');
      if (end === -1) return;
      socket
        .off('data', collect)
        .pause()
        .unshift(received.subarray(end + 1));
      resolve(received.toString('utf8', 0, end));
    });
  }).then((line) => JSON.parse(line) as Greeting);
}
