import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { getCacheFolder } from '../src/config/cache-folder.ts';
import { PINS_FILE } from '../src/contract/dispatch/mcp-server.ts';
import { ensureTemporal } from '../src/dev/temporal-binary.ts';
import { findFreePorts } from '../src/dev/temporal-server.ts';
import { openStore, type Store } from '../src/store/open.ts';
import { built } from '../test/cli/support/built.ts';
import { runHosted } from '../test/cli/support/hosts.ts';
import { pinCrm, RemoteCrm } from '../test/integrations/mcp/runs/crm.ts';
import { createCalls, type Calls } from './calls.ts';
import { configureCrm, CRM_SERVERS } from './customers/plan.ts';
import { createSoakData } from './database.ts';
import { CALL_RULES } from './jobs.ts';
import { LIMITS, RULES } from './limits.ts';
import type { SoakOptions } from './options.ts';
import { createPool, type Pool } from './pool.ts';
import { startReceiver, type Receiver } from './receiver.ts';
import { startMortalTemporal, type MortalTemporal } from './temporal.ts';

/** Everything that is disturbed, and the receivers, which are not. */
export interface Environment {
  readonly folder: string;
  /** The output of all processes. */
  readonly logFile: string;
  readonly client: Client;
  readonly calls: Calls;
  /** Another one after each restore. */
  readonly store: Store;
  /** Receives the webhooks of executors. */
  readonly receiver: Receiver;
  /** Receives the payments of agents. */
  readonly bank: Receiver;
  /** Receives the webhooks of workflow agents. */
  readonly operations: Receiver;
  /** The remote MCP server that remembers its customer. */
  readonly crm: RemoteCrm;
  /** Where nobody listens. */
  readonly deadUrl: string;
  readonly temporal: MortalTemporal;
  readonly workers: Pool;
  readonly executors: Pool;
  readonly servers: Pool;
  readonly serverUrls: readonly string[];
  /** A further server, which is the only one that its application knows. Only `runOutages` disturbs it. */
  readonly soleServer: Pool;
  readonly soleServerUrl: string;
  /** Whether executors and workers that are started from now on have limits. */
  limited: boolean;
  /** Runs a command of Mandate, and returns its JSON. Throws if it fails. */
  run(...args: string[]): Promise<unknown>;
  /** Deletes the database and the data folder, and restores a backup into new ones. */
  restore(backup: string): Promise<void>;
  close(): Promise<void>;
}

// Two of each, so that a second one could repeat an effect.
const CREW = 2;
// A server that comes back must not be waited for longer than it takes to come back.
const RECONNECT_MS = 500;

export async function openEnvironment({ postgres }: SoakOptions, say: (line: string) => void): Promise<Environment> {
  const program = await built();
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-soak-'));
  const closing: (() => Promise<unknown>)[] = [() => rm(folder, { recursive: true, force: true })];
  const closeAll = async (): Promise<void> => {
    for (const end of closing.toReversed()) await end();
  };
  let closed: Promise<void> | undefined;
  // After a signal, the interrupted work asks too.
  const close = (): Promise<void> => (closed ??= closeAll());
  try {
    const binary = await ensureTemporal({
      env: process.env,
      cacheFolder: getCacheFolder(process.env),
      onProgress: say,
    });
    const temporal = await startMortalTemporal(binary.path, path.join(folder, 'temporal.db'));
    closing.push(() => temporal.stop());
    const connection = await Connection.connect({
      address: temporal.address,
      channelArgs: { 'grpc.initial_reconnect_backoff_ms': RECONNECT_MS, 'grpc.max_reconnect_backoff_ms': RECONNECT_MS },
    });
    closing.push(() => connection.close());

    const secret = `whsec_${randomBytes(32).toString('base64')}`;
    const receiver = await startReceiver({ file: path.join(folder, 'arrivals.jsonl'), secret });
    closing.push(() => receiver.close());
    const bank = await startReceiver({ file: path.join(folder, 'payments.jsonl'), secret });
    closing.push(() => bank.close());
    const operations = await startReceiver({ file: path.join(folder, 'operations.jsonl'), secret });
    closing.push(() => operations.close());
    const crm = await new RemoteCrm().listen();
    closing.push(async () => crm.close());
    const [deadAddress, soleAddress = '', ...addresses] = (await findFreePorts(2 + CREW)).map(
      (port) => `127.0.0.1:${port}`,
    );
    const deadUrl = `http://${deadAddress}`;

    let data = await createSoakData(folder, postgres);
    closing.push(() => data.drop());
    let store = await openStore(data.location);
    closing.push(() => store.close());
    await store.migrate();

    const write = async (name: string, text: string): Promise<string> => {
      await writeFile(path.join(folder, name), text);
      return path.join(folder, name);
    };
    const mcp = `mcp: ${JSON.stringify(configureCrm(crm.url))}\n`;
    const [lax, limiting] = [await write('lax.yaml', mcp + RULES), await write('limits.yaml', mcp + LIMITS)];
    await write(PINS_FILE, pinCrm(...CRM_SERVERS));
    const rules = await write('mandate.rules.yaml', CALL_RULES);
    const env = (): Record<string, string> => ({
      ...data.env,
      PATH: process.env['PATH'] ?? '',
      HOME: folder,
      TEMPORAL_ADDRESS: temporal.address,
      MANDATE_TRUST_NAMESPACE: 'yes',
      MANDATE_CONFIG: lax,
      MANDATE_RULES: rules,
    });
    const logFile = path.join(folder, 'processes.log');
    const createWorkers = (role: string, secrets: Record<string, string> = {}): Pool =>
      createPool({
        program,
        logFile,
        commands: Array.from({ length: CREW }, () => ['worker', '--roles', role]),
        ready: 'Worker ready: running',
        env: () => ({ ...env(), ...secrets, MANDATE_CONFIG: environment.limited ? limiting : lax }),
      });
    const createServers = (listening: readonly string[]): Pool => {
      const commands = listening.map((address) => ['serve', '--listen', address, '--json']);
      return createPool({ program, logFile, commands, ready: '"page"', env });
    };
    const environment: Environment = {
      folder,
      logFile,
      client: new Client({ connection }),
      calls: createCalls(connection),
      get store() {
        return store;
      },
      receiver,
      bank,
      operations,
      crm,
      deadUrl,
      temporal,
      workers: createWorkers('worker'),
      executors: createWorkers('executor', {
        MANDATE_DRAFT_KEYS: `soak:${randomBytes(32).toString('hex')}`,
        MANDATE_WEBHOOK_URLS: `${receiver.url},${operations.url},${deadUrl}`,
        MANDATE_WEBHOOK_SECRET: secret,
      }),
      servers: createServers(addresses),
      serverUrls: addresses.map((address) => `http://${address}`),
      soleServer: createServers([soleAddress]),
      soleServerUrl: `http://${soleAddress}`,
      limited: false,
      async run(...args) {
        const { exitCode, stdout, stderr } = await runHosted([...args, '--json'], env(), folder);
        if (exitCode !== 0) throw new Error(`mandate ${args.join(' ')} has ended with ${exitCode}: ${stderr}`);
        return JSON.parse(stdout) as unknown;
      },
      async restore(backup) {
        await store.close();
        await data.drop();
        data = await createSoakData(folder, postgres);
        await environment.run('restore', backup);
        store = await openStore(data.location);
      },
      close,
    };
    const pools = [environment.workers, environment.executors, environment.servers, environment.soleServer];
    closing.push(() => Promise.all(pools.map((pool) => pool.stop())));
    for (const pool of pools) pool.start();
    await Promise.all(pools.map((pool) => pool.complete()));
    return environment;
  } catch (error) {
    await close();
    throw error;
  }
}
