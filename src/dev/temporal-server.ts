import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SearchAttributeTypes } from '../temporal/registration.ts';
import { spawnProcessEndingWithParent, type ServerProcess } from './temporal-process.ts';

const IP = '127.0.0.1';
// A server usually starts within a second. Slow or busy machines need longer.
const START_TIMEOUT_MS = 30_000;
const POLL_MS = 25;

export interface TemporalServerOptions {
  /** The path of the `temporal` program. */
  readonly binary: string;
  /**
   * The server's database, created if it is missing. Default: none, so that workflows are lost when the server stops.
   */
  readonly dataFile?: string | undefined;
  /** Whether each commit to `dataFile` waits for the disk. Default: false. */
  readonly isDurable?: boolean;
  /** Namespaces in addition to `default`, which always exists. */
  readonly namespaces?: readonly string[] | undefined;
  /** Default: a free port. */
  readonly port?: number | undefined;
  /** The port of Temporal's web interface, or null for none. Default: a free port. */
  readonly uiPort?: number | null | undefined;
  /** The port of the server's Prometheus metrics. Default: a free port. */
  readonly metricsPort?: number | undefined;
  /** Registered in every namespace. Default: none. */
  readonly searchAttributes?: SearchAttributeTypes | undefined;
  /** Further values of the server's dynamic configuration, as `name=value`. */
  readonly settings?: readonly string[];
  /** Receives the server's output. Default: a temporary file, removed when the server stops. */
  readonly logFile?: string | undefined;
  /** Default: the environment of this process. */
  readonly env?: NodeJS.ProcessEnv;
}

/** A server that was started, but may not answer yet. */
export interface TemporalServer {
  /** host:port for clients and workers. */
  readonly address: string;
  /** The URL of Temporal's web interface. Missing if `uiPort` is null. */
  readonly uiAddress?: string;
  readonly pid: number;
  hasEnded(): boolean;
  waitForEnd(): Promise<unknown>;
  /** Replaces the process with a new one at the same address. Returns false after `stop`. */
  restart(): Promise<boolean>;
  /**
   * Calls `connect` until it succeeds, and returns its result. Throws if the server ends or does not answer within 30
   * seconds.
   */
  connectWhenReady<Connection>(connect: () => Promise<Connection>): Promise<Connection>;
  /** Stops the server. The next server with the same `dataFile` resumes its workflows. */
  stop(): Promise<void>;
}

/**
 * Starts a Temporal development server on 127.0.0.1, which may not answer yet. The server ends with this process, even
 * if this process is killed.
 */
export async function spawnTemporalServer(options: TemporalServerOptions): Promise<TemporalServer> {
  if (options.dataFile) await mkdir(dirname(options.dataFile), { recursive: true });
  const [freePort = 0, freeUiPort = 0] = await findFreePorts(2);
  const { port = freePort, uiPort = freeUiPort } = options;
  // Without USER, Temporal fails under an ID that isn't in /etc/passwd, as in `docker run --user`.
  const env = { USER: 'mandate', ...(options.env ?? process.env) };
  const spawn = (): Promise<ServerProcess> =>
    spawnProcessEndingWithParent(options.binary, createServerArguments(options, port, uiPort), { ...options, env });
  let server = await spawn();
  let restarting: Promise<unknown> | undefined;
  let isStopped = false;
  const address = `${IP}:${port}`;
  return {
    address,
    ...(uiPort !== null && { uiAddress: `http://${IP}:${uiPort}` }),
    get pid() {
      return server.pid;
    },
    hasEnded: () => server.hasEnded(),
    waitForEnd: () => server.ended,
    async restart() {
      if (isStopped) return false;
      restarting = server.stop().then(async () => (server = await spawn()));
      await restarting;
      return !isStopped;
    },
    connectWhenReady: (connect) =>
      connectWhenReady(server, address, `The Temporal server (${options.binary})`, connect),
    async stop() {
      isStopped = true;
      await restarting?.catch(() => undefined);
      await server.stop();
    },
  };
}

/**
 * Waits until a new server answers, and connects to it.
 * @throws if the server ends or does not answer within 30 seconds, with the last lines of its log.
 */
export async function connectWhenReady<Connected>(
  server: ServerProcess,
  address: string,
  subject: string,
  connect: () => Promise<Connected>,
): Promise<Connected> {
  const giveUpAt = Date.now() + START_TIMEOUT_MS;
  let cause: unknown;
  while (Date.now() < giveUpAt) {
    if (server.hasEnded()) throw await createStartError(`${subject} exited during startup`, server, cause);
    if (await acceptsConnections(address)) {
      try {
        return await connect();
      } catch (error) {
        // The server accepts connections before it answers requests. If it never answers, this error says why.
        cause = error;
      }
    }
    await sleep(POLL_MS);
  }
  throw await createStartError(
    `${subject} didn't respond at ${address} within ${START_TIMEOUT_MS / 1000} s`,
    server,
    cause,
  );
}

async function acceptsConnections(address: string): Promise<boolean> {
  const { hostname, port } = new URL(`tcp://${address}`);
  const socket = connect(Number(port), hostname);
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

async function createStartError(fact: string, server: ServerProcess, cause: unknown): Promise<Error> {
  const log = await server.lastLines();
  const error = new Error(`${fact}. Its log ends with:\n${log}`, { cause });
  // Temporal has no exit code for this.
  return log.includes('address already in use') ? Object.assign(error, { code: 'EADDRINUSE' }) : error;
}

/**
 * Returns different TCP ports that are free on 127.0.0.1. For a while, the system does not assign them to other
 * programs.
 */
export async function findFreePorts(count: number): Promise<number[]> {
  const servers = await Promise.all(Array.from({ length: count }, () => listenOnPort()));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map(closeHoldingPort));
  return ports;
}

/** Returns whether no program listens on this port of 127.0.0.1. */
export async function isFreePort(port: number): Promise<boolean> {
  try {
    const server = await listenOnPort(port);
    server.close();
    await once(server, 'close');
    return true;
  } catch {
    return false;
  }
}

function createServerArguments(options: TemporalServerOptions, port: number, uiPort: number | null): string[] {
  const args = ['server', 'start-dev', '--ip', IP, '--port', String(port), '--log-level', 'warn'];
  if (uiPort === null) args.push('--headless');
  else args.push('--ui-port', String(uiPort));
  if (options.metricsPort !== undefined) args.push('--metrics-port', String(options.metricsPort));
  // Mandate reads lists and sends notifications with standalone activities.
  args.push('--dynamic-config-value', 'activity.enableStandalone=true');
  // The version check would send requests to the internet.
  args.push('--dynamic-config-value', 'frontend.enableServerVersionCheck=false');
  // The default of 20 polls per second delays each message between workflows by up to 50 ms.
  args.push('--dynamic-config-value', 'history.transferProcessorMaxPollRPS=1000');
  // A worker gets the activities of its own workflows with the answer to their task. Effects never start this way.
  args.push('--dynamic-config-value', 'system.enableActivityEagerExecution=true');
  // Workers cannot answer an update above 2 MiB. With the server's default of 20 MiB, such an update would be retried
  // forever and block all decisions about its request.
  args.push('--dynamic-config-value', 'history.maxInFlightUpdatePayloads=1572864');
  // No worker polls the queue of calls, so each of its extra partitions would keep forwarding tasks to the first one,
  // ten times a second. This option can't name a single queue. All four partitions are still read, because an existing
  // database may have tasks in any of them.
  args.push('--dynamic-config-value', 'matching.numTaskqueueWritePartitions=1');
  for (const setting of options.settings ?? []) args.push('--dynamic-config-value', setting);
  if (options.dataFile) {
    // NORMAL doubles the throughput, but if the whole machine crashes, the last transactions may be lost.
    const syncing = options.isDurable ? ['synchronous=FULL', 'fullfsync=ON'] : ['synchronous=NORMAL'];
    args.push('--db-filename', options.dataFile);
    for (const pragma of ['journal_mode=WAL', ...syncing]) args.push('--sqlite-pragma', pragma);
  }
  for (const namespace of options.namespaces ?? []) args.push('--namespace', namespace);
  for (const [name, type] of Object.entries(options.searchAttributes ?? {})) {
    args.push('--search-attribute', `${name}=${type}`);
  }
  return args;
}

async function listenOnPort(port = 0): Promise<Server> {
  const server = createServer((socket) => socket.end());
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

// If the listening side closes a connection, the port stays in TIME_WAIT. Programs can still bind it by number, but the
// kernel does not assign it to programs that ask for any free port.
async function closeHoldingPort(server: Server): Promise<void> {
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  client.resume();
  await once(client, 'close');
  server.close();
  await once(server, 'close');
}
