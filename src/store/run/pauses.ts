import { sql, type Kysely, type Transaction } from 'kysely';
import type { InboxRow } from '../../contract/approval/inbox-row.ts';
import { GlobalStopStep } from '../../contract/global-stop.ts';
import type { LedgerEntryType, LedgerFact } from '../../contract/ledger.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { PauseView } from '../../contract/pause.ts';
import {
  appendNewReasonWithinLimit,
  describeOverdueHold,
  showRequestCommand,
  pauseKey,
  parsePauseKey,
  resumeCommand,
  type CallsTarget,
  type Pause,
  type PartTarget,
} from '../../policy/pause.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';
import { createHeldWork } from './held-work.ts';
import { readRunningWork, type UnfinishedWork } from './activity.ts';
import { findBlockingRequests, findProgramStop } from './stops.ts';

/** An operator's order. `time` is ISO 8601 in UTC. */
export interface PauseOrder {
  readonly by: string;
  readonly reason: string;
  readonly time: string;
}

export type ResumeOrder = Omit<PauseOrder, 'reason'> & Partial<Pick<PauseOrder, 'reason'>>;

export interface Paused {
  readonly first: boolean;
  readonly pause: Pause;
}

/** Operators' pauses of runs, agents, tools and executors. */
export type Pauses = ReturnType<typeof createPauses>;

export function createPauses(database: Database) {
  const pauseInTransaction = async (
    tx: Transaction<Tables>,
    target: PartTarget,
    order: PauseOrder,
  ): Promise<Paused> => {
    const { isPauseChanged, ...paused } = await addPause(tx, pauseKey(target), order);
    if (isPauseChanged) await appendFacts(database, tx, [createPauseFact(target, 'paused', order)]);
    // Also if nothing changed: a restored database may have a pause that was lifted after its backup.
    await recordPause(database, tx, target, order);
    return paused;
  };
  return {
    held: createHeldWork(database),

    /**
     * Pauses a target immediately in all processes. An existing pause keeps its author and gets the new reason added.
     * `first` is then false.
     */
    pause: (target: CallsTarget, order: PauseOrder): Promise<Paused> =>
      database.write((tx) => pauseInTransaction(tx, target, order)),

    /** Pauses a run, which its workflow resumes. Returns undefined if the run does not exist or has ended. */
    pauseRun: (run: string, order: PauseOrder): Promise<Paused | undefined> =>
      database.write(async (tx) =>
        (await lockOpenRun(database, tx, run)) ? pauseInTransaction(tx, { scope: 'run', run }, order) : undefined,
      ),

    /**
     * Ends this pause and returns it, or undefined if it does not exist. Other pauses stay, even if they cover the same
     * target.
     */
    resume: (target: CallsTarget, order: ResumeOrder): Promise<Pause | undefined> =>
      database.write(async (tx) => {
        const [ended] = await tx
          .deleteFrom('pauses')
          .where('what', '=', pauseKey(target))
          .returning(['by', 'reason', 'since'])
          .execute();
        if (ended === undefined) return undefined;
        await appendFacts(database, tx, [createPauseFact(target, 'resumed', order)]);
        await recordPause(database, tx, target, order, true);
        return ended;
      }),

    /** Lists all pauses, the oldest first, each with programs and effects that are still running. */
    list: (): Promise<PauseView[]> => database.read(listPauses),

    /** Also lists the runs that wait until an overdue request is decided. */
    listWithOverdueRequests: (): Promise<PauseView[]> =>
      database.read(async (db) => [...(await listPauses(db)), ...(await listOverdueRequests(db))]),

    /** Returns whether an agent's program must end or halt. */
    findProgramStop: (agent: {
      readonly run: string;
      readonly agent: string;
    }): Promise<'revoked' | 'halted' | undefined> => database.read((db) => findProgramStop(db, agent)),
  };
}

function recordPause(
  database: Database,
  tx: Transaction<Tables>,
  target: PartTarget,
  { by, reason, time }: ResumeOrder,
  isLifted = false,
): Promise<void> {
  return database.recordRestriction(tx, { subject: { kind: 'pause', target }, isLifted, by, reason, time });
}

/** Saves a pause, or adds a reason to it. `isPauseChanged` is false if nothing changed. */
export async function addPause(
  tx: Transaction<Tables>,
  key: string,
  { by, reason, time }: PauseOrder,
): Promise<Paused & { readonly isPauseChanged: boolean }> {
  const pause = { by, reason, since: time };
  const added = await tx
    .insertInto('pauses')
    .values({ what: key, ...pause })
    .onConflict((conflict) => conflict.column('what').doNothing())
    .returning('what')
    .execute();
  if (added.length > 0) return { first: true, isPauseChanged: true, pause };
  const existing = await tx
    .selectFrom('pauses')
    .select(['by', 'reason', 'since'])
    .where('what', '=', key)
    .executeTakeFirstOrThrow();
  const whole = appendNewReasonWithinLimit(existing, pause);
  if (whole !== undefined) await tx.updateTable('pauses').set({ reason: whole }).where('what', '=', key).execute();
  // If the response to a commit was lost, the repeated transaction finds the pause that it added.
  const first = existing.by === by && existing.reason === reason && existing.since === time;
  return { first, isPauseChanged: whole !== undefined, pause: { ...existing, reason: whole ?? existing.reason } };
}

async function listPauses(db: Kysely<Tables>): Promise<PauseView[]> {
  const rows = await readResumablePauses(db);
  if (rows.length === 0) return [];
  const activity = await readRunningWork(db);
  return rows.flatMap((row) => toPauseView(row, rows, activity) ?? []);
}

async function listOverdueRequests(db: Kysely<Tables>): Promise<PauseView[]> {
  const overdue = await db
    .selectFrom('requests')
    .select(['id', 'run', 'summary'])
    // A literal condition, because databases do not use a partial index for parameters.
    .where(sql<boolean>`ended = 0`)
    .where('status', '=', 'suspended')
    .orderBy('id')
    .execute();
  const runs = [...new Set(overdue.flatMap(({ run }) => run ?? []))];
  if (runs.length === 0) return [];
  const holding = await findBlockingRequests(db, runs);
  return overdue.flatMap(({ id, run, summary }) => {
    if (run === null || holding.get(run) !== id) return [];
    const { deadline } = JSON.parse(summary ?? '') as InboxRow;
    const reason = describeOverdueHold(`request ${id}`);
    return [{ scope: 'run', run, by: 'mandate', reason, since: deadline, resume: showRequestCommand(id), goesOn: [] }];
  });
}

/** Omits the pauses of revoked or cancelled runs, which stay paused until they end. */
async function readResumablePauses(db: Kysely<Tables>): Promise<Tables['pauses'][]> {
  const rows = await db.selectFrom('pauses').selectAll().orderBy('since').orderBy('what').execute();
  const ids = rows.flatMap(({ what }) => {
    const target = parsePauseKey(what);
    return target?.scope === 'run' ? [target.run] : [];
  });
  if (ids.length === 0) return rows;
  const runs = await db.selectFrom('runs').select(['id', 'state']).where('id', 'in', ids).execute();
  const ending = runs
    .filter(({ state }) => (JSON.parse(state) as Pick<RunRecord, 'stopping'>).stopping !== undefined)
    .map(({ id }) => pauseKey({ scope: 'run', run: id }));
  return rows.filter(({ what }) => !ending.includes(what));
}

/**
 * Locks the run as its workflow does, so that no stage starts during the pause. Returns false if the run has ended or
 * does not exist.
 */
async function lockOpenRun(database: Database, tx: Transaction<Tables>, id: string): Promise<boolean> {
  const run = await tx
    .selectFrom('runs')
    .select('endedAt')
    .where('id', '=', id)
    .$if(database.kind === 'postgresql', (query) => query.forUpdate())
    .executeTakeFirst();
  return run?.endedAt === null;
}

const ENTRY_TYPES = {
  run: { paused: 'run.paused', resumed: 'run.resumed' },
  tool: { paused: 'limits.paused', resumed: 'limits.resumed' },
  agent: { paused: 'limits.paused', resumed: 'limits.resumed' },
  executors: { paused: 'executor.stopped', resumed: 'executor.started' },
} as const satisfies Record<PartTarget['scope'], Record<'paused' | 'resumed', LedgerEntryType>>;

function createPauseFact(
  target: PartTarget,
  change: 'paused' | 'resumed',
  { by, reason, time }: ResumeOrder,
): LedgerFact {
  const type = ENTRY_TYPES[target.scope][change];
  const { run = target.scope === 'executors' ? 'executor' : 'limits', agent = null, tool } = omitScope(target);
  const body = { by, ...omitUndefined({ reason, tool }) };
  return { entryId: `pause/${pauseKey(target)}/${change}/${time}/${by}`, run, agent, type, time, body };
}

function omitScope(target: PartTarget): { run?: string; tool?: string; agent?: string } {
  const { scope: _scope, ...names } = target;
  return omitUndefined(names);
}

function toPauseView(
  { what, ...pause }: Tables['pauses'],
  rows: readonly Tables['pauses'][],
  activity: UnfinishedWork,
): PauseView | undefined {
  const target = parsePauseKey(what);
  if (target !== undefined) {
    return {
      scope: target.scope,
      ...omitScope(target),
      ...pause,
      resume: resumeCommand(target),
      goesOn: activity.describeWorkNotYetStopped(target),
    };
  }
  // The global stop has a pause for each step. It is shown once, with the last step that resumes.
  if (what !== 'runs') return undefined;
  const still = GlobalStopStep.options.filter((step) => rows.some((row) => row.what === step));
  const everything = { scope: 'everything' } as const;
  return {
    ...everything,
    ...pause,
    still,
    resume: resumeCommand(everything),
    goesOn: activity.describeWorkNotYetStopped(everything),
  };
}
