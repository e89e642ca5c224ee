import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

export interface SqlTraffic {
  /** These include `begin` and `commit`. */
  readonly statements: number;
  /** In both directions. */
  readonly bytes: number;
}

export interface SqlMeter {
  /** The database's URL through the meter. */
  readonly url: string;
  /** Returns the totals since the start. */
  read(): SqlTraffic;
  close(): void;
}

// PostgreSQL's messages Query and Execute.
const STATEMENT_TYPES = new Set(Buffer.from('QE'));
const LENGTH_BYTES = 4;

/** Starts a proxy that counts what passes between PostgreSQL and its clients. They mustn't use TLS. */
export async function startSqlMeter(databaseUrl: string): Promise<SqlMeter> {
  const url = new URL(databaseUrl);
  const target = { host: url.hostname, port: Number(url.port || 5432), noDelay: true };
  const total = { statements: 0, bytes: 0 };
  const sockets = new Set<Socket>();
  const forward = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on('data', (data) => (total.bytes += data.length)).pipe(to);
    from.on('error', () => {});
    from.on('close', () => {
      sockets.delete(from);
      to.destroy();
    });
  };
  const server = createServer({ noDelay: true }, (client) => {
    const database = connect(target);
    watchMessages(client, (type) => {
      if (STATEMENT_TYPES.has(type)) total.statements += 1;
    });
    forward(client, database);
    forward(database, client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url: url.href,
    read: () => ({ ...total }),
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

export function subtractTraffic(later: SqlTraffic, earlier: SqlTraffic): SqlTraffic {
  return { statements: later.statements - earlier.statements, bytes: later.bytes - earlier.bytes };
}

/** A message has a byte for its type, and then its length. Only a connection's first message has no type. */
function watchMessages(client: Socket, onMessage: (type: number) => void): void {
  let unread = Buffer.of(0);
  client.on('data', (data: Buffer) => {
    unread = Buffer.concat([unread, data]);
    while (unread.length > LENGTH_BYTES && unread.length > unread.readUInt32BE(1)) {
      onMessage(unread.readUInt8(0));
      unread = unread.subarray(1 + unread.readUInt32BE(1));
    }
  });
}
