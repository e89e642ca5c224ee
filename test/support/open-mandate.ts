import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { NativeConnection } from '@temporalio/worker';
import { readConfig, type Config } from '../../src/config/config.ts';
import { TASK_QUEUES } from '../../src/contract/ids.ts';
import { LARGE_ANSWERS } from '../../src/dev/connect.ts';
import { MinimumApprovalRules } from '../../src/policy/approval/approval-rules.ts';
import { auditDatabase, type Audit } from '../../src/server/record/audit.ts';
import { openStore, type Store } from '../../src/store/open.ts';
import { loadExtensions } from '../../src/temporal/extensions.ts';
import { installQuietRuntime } from '../../src/testing/runtime.ts';
import { ROLES, type WorkerRole } from '../../src/worker/required-settings.ts';
import { createWorkers } from '../../src/worker/create-workers.ts';
import { describeHost } from '../../src/worker/host.ts';
import { waitForPoll } from './first-poll.ts';
import { writeMigratedSqlite } from './migrated-sqlite.ts';

const SENT = 'notification.sent';

// When Mandate has last stopped, by address and namespace.
const STOPPED = new Map<string, Date>();

export interface Mandate {
  readonly client: Client;
  readonly store: Store;
  readonly config: Config;
  readonly address: string;
  readonly namespace: string;
  readonly folder: string;
  /** Stops workers of this process, by default all. `work` starts them again. */
  rest(roles?: readonly WorkerRole[]): Promise<void>;
  /** Starts workers, with other workflows if `bundle` is set, and waits until they ask Temporal for work. */
  work(roles?: readonly WorkerRole[], bundle?: string): Promise<void>;
  /** Verifies the whole ledger, its signatures and the report. */
  verifyLedger(): Promise<Audit>;
  /** Returns the types of a run's ledger entries, in order. */
  recorded(run: string): Promise<string[]>;
  /** The same for sent notifications, which `recorded` leaves out, because they are recorded at any time. */
  notified(run: string): Promise<string[]>;
  stop(): Promise<void>;
}

/** A Temporal server and the workflow bundle. */
export interface Where {
  readonly address: string;
  readonly namespace: string;
  readonly bundle: string;
}

export interface MandateOptions {
  /** Default: the configuration file's rules, or rules that allow everything. */
  readonly approvalRules?: Config['approvalRules'];
  readonly env?: Record<string, string>;
  /** As on the embedded server of `mandate start`. Needs MANDATE_PAYLOAD_KEYS, and a bundle with the guard. */
  readonly requiresEncryption?: boolean;
  /** The content of the SQLite file to start with. Default: an empty database. */
  readonly database?: Buffer;
  /** Roles to start immediately. Default: all. */
  readonly roles?: readonly WorkerRole[];
}

// Most tests are not about approval rules.
export const LAX_RULES = { irreversible: { allowNone: true, veto: false } };
const LAX = MinimumApprovalRules.parse(LAX_RULES);

/** Starts Mandate in this process with its own store and data folder. */
export async function openMandate(where: Where, options: MandateOptions = {}): Promise<Mandate> {
  installQuietRuntime();
  const { address, namespace, bundle } = where;
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-test-data-'));
  const read = readConfig({ MANDATE_DATA: folder, MANDATE_TRUST_NAMESPACE: 'yes', ...options.env });
  const config = {
    ...read,
    ...(options.requiresEncryption && { encryptedSinceMs: 0 }),
    approvalRules: options.approvalRules ?? (options.env?.['MANDATE_CONFIG'] ? read.approvalRules : LAX),
  };
  const file = path.join(folder, 'mandate.db');
  if (options.database !== undefined) await writeFile(file, options.database);
  else if (config.databaseUrl === undefined) await writeMigratedSqlite(file);
  const store = await openStore(
    config.databaseUrl === undefined ? { file } : { url: config.databaseUrl },
    config.notifications.approvals.notify,
    config.notifications.routes,
  );
  await store.migrate();
  const connection = await Connection.connect({ address, channelArgs: LARGE_ANSWERS });
  const client = new Client({ connection, namespace, ...(await loadExtensions(config)).options });
  const nativeConnection = await NativeConnection.connect({ address });
  const place = `${address}/${namespace}`;
  const atWork = new Map<WorkerRole, () => Promise<void>>();

  const mandate: Mandate = {
    client,
    store,
    config,
    address,
    namespace,
    folder,
    async work(roles = ROLES, codePath = bundle) {
      const firstPolls: (() => Promise<unknown>)[] = [];
      for (const role of roles.filter((each) => !atWork.has(each))) {
        const [worker] = await createWorkers({
          host: describeHost(process.env, process.cwd()),
          connection: nativeConnection,
          namespace,
          config,
          store,
          roles: [role],
          makeDraftKey: true,
          bundle: { codePath },
        });
        if (worker === undefined) continue;
        const startedAtMs = Date.now();
        const running = worker.run();
        if (role !== 'mail') firstPolls.push(() => waitForPoll(client, TASK_QUEUES[role], startedAtMs));
        atWork.set(role, () => {
          worker.shutdown();
          return running;
        });
      }
      for (const wait of firstPolls) await wait();
    },
    async rest(roles = ROLES) {
      await Promise.all(
        roles.map(async (role) => {
          const stopWork = atWork.get(role);
          atWork.delete(role);
          await stopWork?.();
        }),
      );
    },
    verifyLedger: () => auditDatabase(store),
    recorded: async (run) =>
      (await store.ledger.listEntries({ run })).map(({ type }) => type).filter((type) => type !== SENT),
    notified: async (run) => (await store.ledger.listEntries({ run, type: SENT })).map(({ type }) => type),
    async stop() {
      await terminateOpen(client);
      await mandate.rest();
      // Includes workflows that the workers started in the meantime, and those that were listed late.
      STOPPED.set(place, new Date());
      await terminateOpen(client);
      await nativeConnection.close();
      await connection.close();
      await store.close();
      await rm(folder, { recursive: true, force: true });
    },
  };
  // A busy server may list a workflow only after that stop.
  if (STOPPED.has(place)) await terminateOpen(client, STOPPED.get(place));
  await mandate.work(options.roles);
  return mandate;
}

/** Terminates open workflows, so that the workers of the next file do not continue them. */
async function terminateOpen(client: Client, startedBy?: Date): Promise<void> {
  for await (const open of client.workflow.list({ query: 'ExecutionStatus = "Running"' })) {
    if (startedBy !== undefined && open.startTime > startedBy) continue;
    await client.workflow
      .getHandle(open.workflowId, open.runId)
      .terminate('the test is over')
      .catch(() => undefined);
  }
}
