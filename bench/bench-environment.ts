import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client, Connection } from '@temporalio/client';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import { getCacheFolder } from '../src/config/cache-folder.ts';
import { ensureTemporal } from '../src/dev/temporal-binary.ts';
import { findFreePorts } from '../src/dev/temporal-server.ts';
import { startTemporalServer } from '../test/support/temporal-server.ts';
import { bundleWorkflows } from '../src/worker/workflow-bundle.ts';
import { SEARCH_ATTRIBUTES } from '../src/contract/ids.ts';
import { createDatabase } from './postgresql.ts';
import { startReceiver, type Receiver } from './receiver.ts';
import { bareVariant, mandateVariant, type Variant } from './variant.ts';
import { startWorkerChild, type WorkerChild } from './worker-child.ts';

/** One Temporal server and one receiver for both variants. */
export interface BenchEnvironment {
  readonly client: Client;
  readonly connection: Connection;
  readonly binaryPath: string;
  /** Where Temporal's server publishes its metrics. */
  readonly metricsUrl: string;
  readonly folder: string;
  /** The name of Mandate's database system. Temporal's server always uses SQLite. */
  readonly database: string;
  /** The environment with which a command uses the same Temporal server and database. */
  readonly settings: Readonly<Record<string, string>>;
  readonly receiver: Receiver;
  readonly variants: readonly [bare: Variant, mandate: Variant];
  /** Starts the workers of a variant; on the default cache when no size is given, and with no agents' programs. */
  readonly startWorker: (variant: Variant, maxCachedWorkflows?: number, withAgents?: boolean) => Promise<WorkerChild>;
  close(): Promise<void>;
}

const ALLOWS_WEBHOOKS = 'approvals: { rules: { irreversible: { allowNone: true } } }';

/** `postgresql` is the URL of a server, on which a temporary database is created. Default: SQLite. */
export async function openBenchEnvironment(
  onProgress: (line: string) => void,
  postgresql?: string,
): Promise<BenchEnvironment> {
  const database = postgresql === undefined ? undefined : await createDatabase(postgresql);
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-bench-'));
  const binary = await ensureTemporal({
    env: process.env,
    cacheFolder: getCacheFolder(process.env),
    onProgress,
  });
  const [metricsPort] = await findFreePorts(1);
  const server = await startTemporalServer({
    binary: binary.path,
    dataFile: path.join(folder, 'temporal.db'),
    uiPort: null,
    metricsPort,
    searchAttributes: SEARCH_ATTRIBUTES,
  });
  const connection = await Connection.connect({ address: server.address });
  const client = new Client({ connection });
  const receiver = await startReceiver();
  const bundles = await writeBundles(folder);
  const config = path.join(folder, 'mandate.yaml');
  await writeFile(config, ALLOWS_WEBHOOKS);
  const env = {
    ...(database && { DATABASE_URL: database.url }),
    MANDATE_CONFIG: config,
    MANDATE_DATA: path.join(folder, 'data'),
    MANDATE_TRUST_NAMESPACE: 'yes',
    MANDATE_WEBHOOK_URLS: receiver.url,
    MANDATE_WEBHOOK_SECRET: `whsec_${randomBytes(32).toString('base64')}`,
  };
  return {
    client,
    connection,
    binaryPath: binary.path,
    metricsUrl: `http://127.0.0.1:${metricsPort}/metrics`,
    folder,
    database: database?.name ?? 'SQLite',
    settings: { ...env, TEMPORAL_ADDRESS: server.address },
    receiver,
    variants: [bareVariant(client, receiver.url), mandateVariant(client, receiver.url)],
    startWorker: ({ name }, maxCachedWorkflows, withAgents = false) =>
      startWorkerChild({
        variant: name,
        address: server.address,
        bundlePath: bundles[name],
        env,
        withAgents,
        ...(maxCachedWorkflows === undefined ? {} : { maxCachedWorkflows }),
      }),
    async close() {
      await receiver.close();
      await connection.close();
      await server.stop();
      await database?.drop();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

async function writeBundles(folder: string): Promise<Record<Variant['name'], string>> {
  const bare = await bundleWorkflowCode({
    workflowsPath: fileURLToPath(new URL('./bare-workflow.ts', import.meta.url)),
    logger: new DefaultLogger('ERROR'),
  });
  const mandate = await bundleWorkflows();
  const paths = { bare: path.join(folder, 'bare.bundle.js'), mandate: path.join(folder, 'mandate.bundle.js') };
  await writeFile(paths.bare, bare.code);
  await writeFile(paths.mandate, mandate.code);
  return paths;
}
