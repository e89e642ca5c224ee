import { randomUUID } from 'node:crypto';
import { sql } from 'kysely';
import { CallError, govern, runApproved } from '../packages/tools/index.ts';
import { createMandate } from '../src/client.ts';
import { getStoreLocation, readConfig } from '../src/config/config.ts';
import { openDatabase } from '../src/store/open.ts';
import { castVote } from '../test/support/cast-vote.ts';
import { openBenchEnvironment, type BenchEnvironment } from './bench-environment.ts';
import { issueKeys, startCallServer } from './call-server.ts';
import { repeatMeasurement } from './repeat-measurement.ts';
import type { Scaled } from './scale.ts';
import { percentile } from './statistics.ts';

export interface DueSize {
  readonly few: number;
  readonly many: number;
  /** The calls that wait for a person, and so are not due. */
  readonly waiting: number;
  readonly passes: number;
}

type Defer = (cleanUp: () => Promise<unknown>) => void;

// The tables with a row for each call, and the column with the id of its action.
const CALL_TABLES = {
  requests: 'id',
  tool_calls: 'id',
  effect_claims: 'draft_id',
  call_log: 'id',
  later_calls: 'action_id',
};
const UNIQUE_COLUMNS = /^(?:id|draft_id|action_id|identity|sole_identity|gist|series)$/;
// One statement must end within the database's timeout.
const COPIES_AT_ONCE = 2_000;

/** Times `runApproved` without due calls, alternately at two servers whose databases have few and many finished calls. */
export async function measureDue(
  environment: BenchEnvironment,
  size: DueSize,
  postgresql: string | undefined,
  progress: (line: string) => void,
): Promise<Scaled[]> {
  const second = await openBenchEnvironment(progress, postgresql);
  const cleanUps = [(): Promise<unknown> => second.close()];
  const defer: Defer = (cleanUp) => cleanUps.push(cleanUp);
  try {
    progress(`Due: storing ${size.few} and ${size.many} finished calls`);
    const timeFew = await preparePass(environment, { finished: size.few, waiting: size.waiting }, defer);
    const timeMany = await preparePass(second, { finished: size.many, waiting: size.waiting }, defer);
    const timeBoth = async () => ({ few: await timeFew(), many: await timeMany() });
    await repeatMeasurement(size.passes, timeBoth);
    const times = await repeatMeasurement(size.passes, timeBoth);
    return [0.5, 0.95].map((share) => ({
      name: `pass of runApproved without due calls, p${share * 100}`,
      unit: 'ms',
      few: percentile(
        times.map(({ few }) => few),
        share,
      ),
      many: percentile(
        times.map(({ many }) => many),
        share,
      ),
    }));
  } finally {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  }
}

/** Fills a database with the calls of one agent. Returns a function that times a pass of that agent. */
async function preparePass(
  environment: BenchEnvironment,
  { finished, waiting }: { readonly finished: number; readonly waiting: number },
  defer: Defer,
): Promise<() => Promise<number>> {
  const [agentKey] = await issueKeys(environment, ['support']);
  const server = await startCallServer(environment);
  defer(() => server.stop());
  const access = { url: server.url, agentKey };
  const tools = (session: string) =>
    govern(({ amount }: { amount: number }) => `Refunded ${amount}.`, {
      name: 'refund',
      session,
      later: true,
      ...access,
    });
  const pass = () => runApproved({ tools, onOutcome: () => undefined, ...access });
  const ask = (): Promise<string> =>
    tools(randomUUID())({ amount: 90 }).catch((error: unknown) => {
      if (error instanceof CallError && error.status === 'waiting') return error.actionId ?? '';
      throw error;
    });

  const worker = await environment.startWorker(environment.variants[1]);
  const sampleId = await ask();
  try {
    await castVote(createMandate(environment.client), sampleId, { by: 'ana', verdict: 'approve' });
    const { delivered } = await pass();
    if (delivered[0]?.status !== 'done') throw new Error(`The approved call ${sampleId} was not executed.`);
    await repeatMeasurement(waiting, ask);
  } finally {
    await worker.stop();
  }
  await copyCall(environment, sampleId, finished - 1);

  return async () => {
    const began = performance.now();
    const { delivered, errors } = await pass();
    const elapsed = performance.now() - began;
    if (delivered.length + errors.length > 0) throw new Error('A call was due, so the pass was not empty.');
    return elapsed;
  };
}

/** Copies the rows of a finished call, without its ledger entries. As many real approvals would take hours. */
async function copyCall({ settings }: BenchEnvironment, id: string, copies: number): Promise<void> {
  const database = await openDatabase(getStoreLocation(readConfig(settings)));
  try {
    const tables = await database.read((db) => db.introspection.getTables());
    for (const [table, key] of Object.entries(CALL_TABLES)) {
      const columns = tables.find(({ name }) => name === table)?.columns.map(({ name }) => name) ?? [];
      const values = columns.map((name) =>
        UNIQUE_COLUMNS.test(name) ? sql`${sql.id(name)} || '/' || n` : sql.id(name),
      );
      for (let first = 1; first <= copies; first += COPIES_AT_ONCE) {
        const last = Math.min(first + COPIES_AT_ONCE - 1, copies);
        await database.write((tx) =>
          sql`
            with recursive numbers (n) as (select ${sql.lit(first)} union all select n + 1 from numbers where n < ${last})
            insert into ${sql.id(table)} (${sql.join(columns.map((name) => sql.id(name)))})
            select ${sql.join(values)} from ${sql.id(table)} cross join numbers where ${sql.id(key)} = ${id}`.execute(
            tx,
          ),
        );
      }
    }
    // PostgreSQL would do this by itself while the calls accumulate.
    if (database.kind === 'postgresql') await database.runSlowSchemaChange((db) => sql`analyze`.execute(db));
  } finally {
    await database.close();
  }
}
