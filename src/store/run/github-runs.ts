import { sql } from 'kysely';
import type { Kysely } from 'kysely';
import type { RunStatus } from '../../contract/run/run.ts';
import { advanceSubject, explainOutdated } from '../../policy/github/subject.ts';
import type { SubjectState } from '../../policy/github/subject.ts';
import type { Database } from '../database/database.ts';
import { omitNull } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

type Row = Tables['github_runs'];

interface NewGithubRun extends Pick<Row, 'run' | 'repo' | 'subject' | 'sha' | 'context' | 'page' | 'createdAt'> {
  readonly authors: readonly string[];
}

export interface GithubRun extends NewGithubRun, Pick<Row, 'cancelReason' | 'reported' | 'refusal'> {
  /** Null until a worker has opened the run. */
  readonly status: RunStatus | null;
}

/** The runs of events on GitHub, and what GitHub knows of them. */
export interface GithubRuns {
  /** Applies an event to its subject, and marks the runs that are outdated then. */
  updateSubject(told: SubjectState): Promise<void>;
  /** Saves a run that is about to start. Returns the reason instead if the run is already outdated. */
  add(run: NewGithubRun): Promise<string | undefined>;
  /** Lets a run that continues another one take its place. */
  copyToRun(runs: { readonly from: string; readonly to: string }, createdAt: string): Promise<void>;
  get(run: string): Promise<GithubRun | undefined>;
  /** Returns the runs that share a commit status, the newest first. */
  listForStatus(status: {
    readonly repo: string;
    readonly sha: string;
    readonly context: string;
  }): Promise<GithubRun[]>;
  listForSubject(subject: string): Promise<GithubRun[]>;
  /** Returns runs that are outdated and have not ended. */
  listOutdated(): Promise<GithubRun[]>;
  /** Returns runs whose status is not reported, and runs created before a time that no worker has opened. */
  listUnreported(createdBefore: string): Promise<GithubRun[]>;
  /** Returns runs of the last 30 days whose status GitHub refused, the newest first. */
  listRefused(): Promise<GithubRun[]>;
  /** Records that a status needs no more reporting. Null means that the run never started. */
  saveReported(run: string, status: RunStatus | null, refusal?: string): Promise<void>;
  /** Lets workers report a status again if GitHub refused it. */
  retryRefused(run: string): Promise<void>;
}

// A literal condition, because databases do not use a partial index for parameters.
const WATCHED = sql<boolean>`github_runs.is_watched = 1`;
const REFUSALS_KEPT_MS = 30 * 86_400_000;
const UNREPORTED = { cancelReason: null, reported: null, refusal: null, isWatched: 1 };

export function createGithubRuns(database: Database): GithubRuns {
  type Query = ReturnType<typeof selectRuns>;
  const list = async (narrow: (query: Query) => Query): Promise<GithubRun[]> => {
    const rows = await database.read((db) => narrow(selectRuns(db)).execute());
    return rows.map(({ isWatched: _isWatched, ...row }) => ({ ...row, authors: JSON.parse(row.authors) as string[] }));
  };
  return {
    updateSubject: (told) =>
      database.write(async (tx) => {
        // Events about one subject may arrive at several servers at once.
        await database.lockLedger(tx);
        const subject = advanceSubject(await findSubject(tx, told.id), told);
        const { id, sha = null, previousSha = null, changedAt = null } = subject;
        const columns = { isClosed: subject.isClosed ? 1 : 0, sha, previousSha, changedAt };
        await tx
          .insertInto('github_subjects')
          .values({ id, ...columns })
          .onConflict((conflict) => conflict.column('id').doUpdateSet(columns))
          .execute();
        const open = selectRuns(tx).where('subject', '=', id).where('cancelReason', 'is', null).where(WATCHED);
        for (const { run, sha: runSha } of await open.execute()) {
          const cancelReason = explainOutdated(subject, runSha);
          if (cancelReason !== undefined)
            await tx.updateTable('github_runs').set({ cancelReason }).where('run', '=', run).execute();
        }
      }),

    add: (run) =>
      database.write(async (tx) => {
        await database.lockLedger(tx);
        const subject = run.subject === null ? undefined : await findSubject(tx, run.subject);
        const outdated = subject && explainOutdated(subject, run.sha);
        if (outdated !== undefined) return outdated;
        const row = { ...run, ...UNREPORTED, authors: JSON.stringify(run.authors) };
        await tx
          .insertInto('github_runs')
          .values(row)
          .onConflict((conflict) => conflict.column('run').doUpdateSet(row))
          .execute();
        return undefined;
      }),

    copyToRun: ({ from, to }, createdAt) =>
      database.write(async (tx) => {
        const earlier = await tx.selectFrom('github_runs').selectAll().where('run', '=', from).executeTakeFirst();
        if (earlier === undefined) return;
        await tx
          .insertInto('github_runs')
          .values({ ...earlier, ...UNREPORTED, run: to, createdAt })
          .onConflict((conflict) => conflict.column('run').doNothing())
          .execute();
      }),

    get: async (run) => (await list((query) => query.where('run', '=', run)))[0],

    listForStatus: ({ repo, sha, context }) =>
      list((query) =>
        query
          .where('sha', '=', sha)
          .where('repo', '=', repo)
          .where('context', '=', context)
          .orderBy('createdAt', 'desc')
          .orderBy('run', 'desc'),
      ),

    listForSubject: (subject) => list((query) => query.where('subject', '=', subject)),

    listOutdated: () =>
      list((query) => query.where(WATCHED).where('cancelReason', 'is not', null).where('status', '=', 'running')),

    listUnreported: (createdBefore) =>
      list((query) =>
        query.where(WATCHED).where(sql<boolean>`case when runs.id is null then created_at < ${createdBefore}
          else runs.status <> coalesce(reported, '') end`),
      ),

    listRefused() {
      const since = new Date(Date.now() - REFUSALS_KEPT_MS).toISOString();
      return list((query) =>
        query.where('refusal', 'is not', null).where('createdAt', '>', since).orderBy('createdAt', 'desc'),
      );
    },

    async saveReported(run, reported, refusal) {
      const columns = { reported, refusal: refusal ?? null, isWatched: reported === 'running' ? 1 : 0 };
      await database.write((tx) => tx.updateTable('github_runs').set(columns).where('run', '=', run).execute());
    },

    async retryRefused(run) {
      await database.write((tx) =>
        tx
          .updateTable('github_runs')
          .set({ reported: null, refusal: null, isWatched: 1 })
          .where('run', '=', run)
          .where('refusal', 'is not', null)
          .execute(),
      );
    },
  };
}

function selectRuns(db: Kysely<Tables>) {
  return db
    .selectFrom('github_runs')
    .leftJoin('runs', 'runs.id', 'github_runs.run')
    .selectAll('github_runs')
    .select('runs.status');
}

async function findSubject(db: Kysely<Tables>, id: string): Promise<SubjectState | undefined> {
  const row = await db.selectFrom('github_subjects').selectAll().where('id', '=', id).executeTakeFirst();
  return row && { ...omitNull(row), isClosed: row.isClosed === 1 };
}
