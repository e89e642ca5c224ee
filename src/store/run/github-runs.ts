import { sql, type Kysely } from 'kysely';
import type { RunStatus } from '../../contract/run/run.ts';
import { advanceSubject, explainOutdated, type SubjectState } from '../../policy/github/subject.ts';
import type { Database } from '../database/database.ts';
import { omitNull } from '../database/rows.ts';
import type { Tables } from '../database/tables.ts';

type Row = Tables['github_runs'];

export interface NewGithubRun extends Pick<Row, 'run' | 'repo' | 'subject' | 'sha' | 'context' | 'page' | 'createdAt'> {
  readonly authors: readonly string[];
}

export interface GithubRun extends NewGithubRun, Pick<Row, 'cancelReason' | 'reported' | 'refusal'> {
  /** Null until a worker has opened the run. */
  readonly status: RunStatus | null;
}

// A literal condition, because databases do not use a partial index for parameters.
const WATCHED = sql<boolean>`github_runs.is_watched = 1`;
const REFUSALS_KEPT_MS = 30 * 86_400_000;
const UNREPORTED = { cancelReason: null, reported: null, refusal: null, isWatched: 1 };

/** The runs of events on GitHub, and what GitHub knows of them. */
export function createGithubRuns(database: Database) {
  type Query = ReturnType<typeof selectRuns>;
  const list = async (narrow: (query: Query) => Query): Promise<GithubRun[]> => {
    const rows = await database.read((db) => narrow(selectRuns(db)).execute());
    return rows.map(({ isWatched: _isWatched, ...row }) => ({ ...row, authors: JSON.parse(row.authors) as string[] }));
  };
  return {
    /** Applies an event to its subject, and marks the runs that are outdated then. */
    updateSubject: (told: SubjectState): Promise<void> =>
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

    /** Saves a run that is about to start. Returns the reason instead if the run is already outdated. */
    add: (run: NewGithubRun): Promise<string | undefined> =>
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

    /** Lets a run that continues another one take its place. */
    copyToRun: ({ from, to }: { from: string; to: string }, createdAt: string): Promise<void> =>
      database.write(async (tx) => {
        const earlier = await tx.selectFrom('github_runs').selectAll().where('run', '=', from).executeTakeFirst();
        if (earlier === undefined) return;
        await tx
          .insertInto('github_runs')
          .values({ ...earlier, ...UNREPORTED, run: to, createdAt })
          .onConflict((conflict) => conflict.column('run').doNothing())
          .execute();
      }),

    get: async (run: string): Promise<GithubRun | undefined> =>
      (await list((query) => query.where('run', '=', run)))[0],

    /** Returns the runs that share a commit status, the newest first. */
    listForStatus: ({ repo, sha, context }: { repo: string; sha: string; context: string }): Promise<GithubRun[]> =>
      list((query) =>
        query
          .where('sha', '=', sha)
          .where('repo', '=', repo)
          .where('context', '=', context)
          .orderBy('createdAt', 'desc')
          .orderBy('run', 'desc'),
      ),

    listForSubject: (subject: string): Promise<GithubRun[]> => list((query) => query.where('subject', '=', subject)),

    /** Returns runs that are outdated and have not ended. */
    listOutdated: (): Promise<GithubRun[]> =>
      list((query) => query.where(WATCHED).where('cancelReason', 'is not', null).where('status', '=', 'running')),

    /** Returns runs whose status is not reported, and runs created before a time that no worker has opened. */
    listUnreported: (createdBefore: string): Promise<GithubRun[]> =>
      list((query) =>
        query.where(WATCHED).where(sql<boolean>`case when runs.id is null then created_at < ${createdBefore}
          else runs.status <> coalesce(reported, '') end`),
      ),

    /** Returns runs of the last 30 days whose status GitHub refused, the newest first. */
    listRefused(): Promise<GithubRun[]> {
      const since = new Date(Date.now() - REFUSALS_KEPT_MS).toISOString();
      return list((query) =>
        query.where('refusal', 'is not', null).where('createdAt', '>', since).orderBy('createdAt', 'desc'),
      );
    },

    /** Records that a status needs no more reporting. Null means that the run never started. */
    async saveReported(run: string, reported: RunStatus | null, refusal?: string): Promise<void> {
      const columns = { reported, refusal: refusal ?? null, isWatched: reported === 'running' ? 1 : 0 };
      await database.write((tx) => tx.updateTable('github_runs').set(columns).where('run', '=', run).execute());
    },

    /** Lets workers report a status again if GitHub refused it. */
    async retryRefused(run: string): Promise<void> {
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
