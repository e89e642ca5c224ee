import type { Kysely } from 'kysely';
import {
  GlobalStopStep as Steps,
  type GlobalStop,
  type GlobalStopStep,
  type GlobalStopView,
} from '../../contract/global-stop.ts';
import { tryParseJson, type JsonObject } from '../../contract/json.ts';
import type { LedgerFact } from '../../contract/ledger.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { readGap } from '../gaps.ts';
import { appendFacts, isRecorded, isOverruled } from '../ledger.ts';
import { groupByKey } from '../../values/group-by.ts';
import { readRunningWork } from './activity.ts';
import { addPause } from './pauses.ts';

export interface RecordedOrder {
  readonly orderId: string;
  readonly by: string;
  readonly reason: string;
  readonly time: string;
}

// Global orders are entries of this run in the ledger.
const EVERYTHING_RUN = 'everything';
const MOST_RUNS = 1_000;

/** The global stop and its remaining steps. */
export function createGlobalStops(database: Database) {
  return {
    getGlobalStop: (): Promise<GlobalStop | undefined> => database.read(readGlobalStop),

    /** Stops decisions, effects and runs together. Repeated stops add their reason to the first. */
    stopEverything: (order: RecordedOrder): Promise<void> =>
      database.write(async (tx) => {
        const { orderId, by, reason, time } = order;
        await database.lockLedger(tx);
        if (await isRecorded(tx, toOrderEntryId(orderId))) return;
        for (const step of Steps.options) await addPause(tx, step, { by, reason, time });
        await appendFacts(database, tx, [createOrderFact('everything.stopped', order)]);
        await database.recordRestriction(tx, { subject: { kind: 'stop' }, by, reason, time });
      }),

    /**
     * Resumes the next step and returns it, or undefined if nothing is stopped, or if everything was stopped after the
     * order. A repeated order changes nothing and returns the same step.
     */
    resumeNextStep: (order: RecordedOrder): Promise<GlobalStopStep | undefined> =>
      database.write(async (tx) => {
        const { orderId, by, reason, time } = order;
        await database.lockLedger(tx);
        const done = await tx
          .selectFrom('ledger')
          .select('body')
          .where('entryId', '=', toOrderEntryId(orderId))
          .executeTakeFirst();
        if (done !== undefined)
          return Steps.safeParse((tryParseJson(done.body) as JsonObject | undefined)?.['step']).data;
        const next = (await readGlobalStop(tx))?.still[0];
        if (next === undefined || (await isOverruled(tx, { run: EVERYTHING_RUN, type: 'everything.stopped', time })))
          return undefined;
        await tx.deleteFrom('pauses').where('what', '=', next).execute();
        await appendFacts(database, tx, [createOrderFact('everything.started', order, { step: next })]);
        if (next === 'runs')
          await database.recordRestriction(tx, { subject: { kind: 'stop' }, isLifted: true, by, reason, time });
        return next;
      }),

    /** Records whether an agent's program is running or halted, or that it has ended (`undefined`). */
    recordProgramState: (
      agentRun: string,
      program: { readonly where: string; readonly isHalted: boolean } | undefined,
    ): Promise<void> =>
      database.write(async (tx) => {
        const its = { program: program?.where ?? null, isHalted: program?.isHalted === true ? 1 : 0 };
        await tx.updateTable('agents').set(its).where('id', '=', agentRun).execute();
      }),

    readGlobalStopView: (): Promise<GlobalStopView> =>
      database.read(async (db) => {
        const globalStop = await readGlobalStop(db);
        const gap = await readGap(db);
        const runs = await db
          .selectFrom('runs')
          .select(['id', 'pipeline'])
          .where('endedAt', 'is', null)
          .orderBy('startedAt', 'desc')
          .limit(MOST_RUNS)
          .execute();
        const { working, begun } = await readRunningWork(db);
        const workingIn = groupByKey(working, ({ run }) => run);
        const begunIn = groupByKey(begun, ({ run }) => run);
        return {
          ...(globalStop !== undefined && { standstill: globalStop }),
          ...(gap !== undefined && { gap }),
          runs: runs.map(({ id, pipeline }) => ({
            runId: id,
            pipeline,
            working: (workingIn.get(id) ?? []).map(({ agent, where }) => ({ agent, where })),
            begun: (begunIn.get(id) ?? []).map(({ draftId, kind }) => ({ draftId, kind })),
          })),
        };
      }),
  };
}

/** Each stopped step has a pause with its name. */
export async function readGlobalStop(db: Kysely<Tables>): Promise<GlobalStop | undefined> {
  const rows = await db.selectFrom('pauses').selectAll().where('what', 'in', Steps.options).execute();
  const runs = rows.find(({ what }) => what === 'runs');
  if (runs === undefined) return undefined;
  const { by, reason, since } = runs;
  const still = Steps.options.filter((step) => rows.some(({ what }) => what === step));
  return { by, reason, since, still };
}

function toOrderEntryId(orderId: string): string {
  return `${EVERYTHING_RUN}/${orderId}`;
}

function createOrderFact(
  type: 'everything.stopped' | 'everything.started',
  { orderId, by, reason, time }: RecordedOrder,
  more: { readonly step?: GlobalStopStep } = {},
): LedgerFact {
  const body = { by, reason, ...more };
  return { entryId: toOrderEntryId(orderId), run: EVERYTHING_RUN, agent: null, type, time, body };
}
