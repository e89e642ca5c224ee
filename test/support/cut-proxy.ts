import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

export interface CutProxy {
  readonly address: string;
  /** Closes all connections and rejects new ones until `mend`. */
  cut(): void;
  mend(): void;
  /** Keeps back what connected clients send, until the returned function is called. Answers still reach them. */
  hold(): () => void;
  /** Leaves the present connections open, but passes on none of their answers. */
  mute(): void;
  close(): Promise<void>;
}

/** Starts a proxy between a client and the server at an address. */
export async function startCutProxy(target: string): Promise<CutProxy> {
  const { hostname, port } = new URL(`tcp://${target}`);
  const open = new Set<Socket>();
  const upstreams = new WeakSet<Socket>();
  let isCut = false;
  const server = createServer((client) => {
    if (isCut) return client.destroy();
    const upstream = connect(Number(port), hostname);
    upstreams.add(upstream);
    for (const [one, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      open.add(one);
      one.on('error', () => undefined);
      one.on('close', () => {
        open.delete(one);
        other.destroy();
      });
      one.pipe(other);
    }
    return undefined;
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const cut = (): void => {
    isCut = true;
    for (const socket of open) socket.destroy();
  };
  const own = server.address();
  return {
    address: `127.0.0.1:${typeof own === 'object' && own !== null ? own.port : 0}`,
    cut,
    mend: () => void (isCut = false),
    hold() {
      const held = [...open].filter((socket) => upstreams.has(socket));
      for (const socket of held) socket.cork();
      return () => {
        for (const socket of held) socket.uncork();
      };
    },
    mute() {
      for (const socket of open) if (upstreams.has(socket)) socket.unpipe();
    },
    async close() {
      cut();
      server.close();
      await once(server, 'close');
    },
  };
}
