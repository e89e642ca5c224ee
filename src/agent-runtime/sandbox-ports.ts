import { once } from 'node:events';
import { readdir, readlink } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import path from 'node:path';
import { readOptionalText } from '../files/read-file.ts';
import { HOOK_FOLDER } from '../files/hook/folder.ts';
import { LOCAL_NAMES, parseHost } from '../policy/sandbox-access.ts';

/** Where Mandate, its Temporal server and its database listen. */
export interface OwnAddresses {
  readonly dataFolder: string;
  /** Each with a port, or else Temporal's usual one applies. */
  readonly ownHosts?: readonly string[];
}

// The proxy listens on these inside the sandbox.
const PROXY_PORTS = [3128, 1080];
const TEMPORAL_PORT = 7233;
const CONNECT_MS = 5_000;

/** Returns `host:port` of a PostgreSQL address. */
export function listDatabaseHosts(url: string | undefined, env: NodeJS.ProcessEnv): string[] {
  if (url === undefined || !URL.canParse(url)) return [];
  const { hostname, port, searchParams } = new URL(url);
  return [`${hostname || 'localhost'}:${searchParams.get('port') ?? (port || env['PGPORT'] || 5432)}`];
}

/** Returns the addresses that no program in the sandbox may reach, local ones under each of their names. */
export function listOwnHosts({ dataFolder, ownHosts = [] }: OwnAddresses): string[] {
  const reserved = readOptionalText(path.join(dataFolder, 'ports.json')).match(/(?<=:)\d+/g) ?? [];
  // `mandate serve` announces its page here.
  const page = /^url = "\w+:\/\/([^/"]+)/m.exec(readOptionalText(path.join(dataFolder, HOOK_FOLDER, 'server.conf')));
  const hosts = [...ownHosts, ...reserved.map((port) => `localhost:${port}`), ...(page?.slice(1) ?? [])];
  return hosts.flatMap((host) => {
    const { name, port = TEMPORAL_PORT, isLocal } = parseHost(host);
    return name === '' ? [] : (isLocal ? LOCAL_NAMES : [name]).map((each) => `${each}:${port}`);
  });
}

/** Returns why the sandbox may not or cannot reach one of these hosts. */
export async function findPortFault(hosts: readonly string[], own: OwnAddresses): Promise<string | undefined> {
  const named = hosts.map((host) => ({ host, ...parseHost(host) })).filter(({ port }) => port !== undefined);
  const closed = listOwnHosts(own);
  for (const { host, name, port = 0, isLocal } of named) {
    if (
      closed.includes(`${isLocal ? 'localhost' : name}:${port}`) ||
      (isLocal && (await listTemporalPorts(closed)).includes(port))
    )
      return `${host} belongs to Mandate, its Temporal server or its database, so the agent could approve its own work there. Run the server for the tests on another port.`;
    if (isLocal && !(await isListening(name, port)))
      return `Nothing is listening on ${host}. Start that server first, or leave the host out: tests can start servers of their own without it.`;
  }
  return undefined;
}

async function isListening(name: string, port: number): Promise<boolean> {
  const socket = connectTo(name, port);
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

function connectTo(name: string, port: number): Socket {
  return connect({ host: name.replaceAll(/[[\]]/g, ''), port, noDelay: true, allowHalfOpen: true });
}

/** Returns all ports of a local Temporal server that listens on one of these hosts. It chooses most of them itself. */
async function listTemporalPorts(hosts: readonly string[]): Promise<number[]> {
  const table = readOptionalText('/proc/net/tcp') + readOptionalText('/proc/net/tcp6');
  const rows = table.split('\n').map((line) => line.trim().split(/\s+/));
  const listening = new Map(
    rows
      .filter((row) => row[3] === '0A')
      .map((row) => [`socket:[${row[9]}]`, Number.parseInt(row[1]?.split(':')[1] ?? '', 16)]),
  );
  const pids = (await readdir('/proc').catch(() => [])).filter((name) => /^\d+$/.test(name));
  const programs = await Promise.all(pids.map((pid) => readlink(`/proc/${pid}/exe`).catch(() => '')));
  for (const pid of pids.filter((_, index) => path.basename(programs[index] ?? '').startsWith('temporal'))) {
    const names = await readdir(`/proc/${pid}/fd`).catch(() => []);
    const links = await Promise.all(names.map((name) => readlink(`/proc/${pid}/fd/${name}`).catch(() => '')));
    const ports = links.flatMap((link) => listening.get(link) ?? []);
    if (ports.some((port) => hosts.includes(`localhost:${port}`))) return ports;
  }
  return [];
}

/** Returns whether a host is a local port that every client can reach through a relay, and not only one of the proxy. */
export function isRelayable(host: string): boolean {
  const { port = 0, isLocal } = parseHost(host);
  return process.platform === 'linux' && isLocal && port >= 1024 && !PROXY_PORTS.includes(port);
}

interface PortRelays {
  /** Shell commands that open the ports inside the sandbox, and wait until they and the proxy listen. */
  readonly script: string;
  close(): void;
}

/** Relays local ports into the sandbox, which has a network of its own, through sockets in `folder`. */
export async function relayPorts(hosts: readonly string[], folder: string): Promise<PortRelays> {
  const ports = new Map(hosts.map(parseHost).map(({ name, port = 0 }) => [port, name]));
  const open = new Set<Socket>();
  const servers = [...ports].map(([port, name]) =>
    createServer({ allowHalfOpen: true }, (inside) => {
      const outside = connectTo(name, port);
      for (const [from, to] of [[inside, outside] as const, [outside, inside] as const]) {
        open.add(from);
        from.on('error', () => to.destroy()).on('close', () => open.delete(from));
        from.pipe(to);
      }
    }).listen(path.join(folder, `port-${port}`)),
  );
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const commands = [...ports].map(([port, name]) => {
    const listen = name === '[::1]' ? `TCP6-LISTEN:${port},bind=[::1]` : `TCP4-LISTEN:${port},bind=${bindOf(name)}`;
    // A subshell keeps the relay from being a job of the program.
    return `(cd "$box"; socat -t 60 '${listen},fork,reuseaddr,nodelay,backlog=511' UNIX-CONNECT:port-${port} </dev/null >/dev/null 2>&1 &
${waitForPort(port)})\n`;
  });
  // The runtime starts its proxy's relays and the program at once, so a quick download would be refused.
  const waits = process.platform === 'linux' ? PROXY_PORTS.map((port) => `(${waitForPort(port)})\n`) : [];
  return {
    script: [...commands, ...waits].join(''),
    close() {
      for (const server of servers) server.close();
      for (const socket of open) socket.destroy();
    },
  };
}

/** Returns shell commands that wait until a port listens. They give up after about ten seconds, in case it never does. */
function waitForPort(port: number): string {
  const entry = `:${port.toString(16).toUpperCase().padStart(4, '0')} 0*:0000 0A`;
  return `tries=0; until grep -qs '${entry}' /proc/net/tcp /proc/net/tcp6 || [ $((tries += 1)) -gt 1000 ]; do sleep 0.01; done`;
}

function bindOf(name: string): string {
  return /^127\.[\d.]+$/.test(name) ? name : '127.0.0.1';
}
