import type { Transaction } from 'kysely';
import type { LedgerFact } from '../../contract/ledger.ts';
import { isQuestionAction } from '../../contract/approval/question.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { listReplacedDigests } from '../../policy/plan/corrections.ts';
import { listUntickedDigests } from '../../policy/plan/unticked.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';

/** The digest of a rejected action, and the request in which people rejected it. */
export interface RejectedAction {
  readonly digest: string;
  readonly request: RequestState;
}

/** The rejected actions of each run, and the rejections that did not count. */
export function createRejectionStore(database: Database) {
  return {
    /** Returns the requests of a run in which these actions were rejected, the newest first. */
    async findRejections(run: string, digests: readonly string[]): Promise<readonly RejectedAction[]> {
      if (digests.length === 0) return [];
      const rows = await database.read((db) =>
        db
          .selectFrom('rejections')
          .innerJoin('requests', 'requests.id', 'rejections.requestId')
          .select(['rejections.digest', 'requests.state'])
          .where('rejections.run', '=', run)
          .where('rejections.digest', 'in', digests)
          .orderBy('requests.createdAt', 'desc')
          .execute(),
      );
      return rows.map(({ digest, state }) => ({ digest, request: JSON.parse(state) as RequestState }));
    },

    /** Returns the requests whose rejections apply to a run, the newest first. */
    async listRequests(run: string): Promise<RequestState[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('requests')
          .select('state')
          .where('id', 'in', db.selectFrom('rejections').select('requestId').where('run', '=', run))
          .orderBy('createdAt', 'desc')
          .execute(),
      );
      return rows.map(({ state }) => JSON.parse(state) as RequestState);
    },

    async listDigests(run: string, requestId: string): Promise<string[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('rejections')
          .select('digest')
          .where('run', '=', run)
          .where('requestId', '=', requestId)
          .execute(),
      );
      return rows.map(({ digest }) => digest);
    },

    /** Copies the rejections of a run to the run that continues it. */
    copyToRun: ({ from, to }: { from: string; to: string }): Promise<void> =>
      database.write(async (tx) => {
        const rows = await tx.selectFrom('rejections').selectAll().where('run', '=', from).execute();
        await insertRejections(
          tx,
          rows.map((row) => ({ ...row, run: to })),
        );
      }),

    async listObjectors(run: string): Promise<string[]> {
      const rows = await database.read((db) =>
        db.selectFrom('objections').select('person').where('run', '=', run).orderBy('person').execute(),
      );
      return rows.map(({ person }) => person);
    },

    addObjectors: (run: string, people: readonly string[]): Promise<void> =>
      database.write((tx) => saveObjectors(tx, run, people)),

    /** Removes the rejections of these requests and appends `fact` to the ledger. */
    removeRejections: (requestIds: readonly string[], fact: LedgerFact): Promise<void> =>
      database.write(async (tx) => {
        await tx.deleteFrom('rejections').where('requestId', 'in', requestIds).execute();
        await appendFacts(database, tx, [fact]);
      }),
  };
}

/**
 * Saves a rejection in the transaction that closes its request. A request that was rejected because of an earlier
 * rejection adds none. An approved plan rejects its unticked steps, and any decided one the old versions of corrected steps.
 */
export async function saveRejections(
  tx: Transaction<Tables>,
  { requestId, question, draft }: RequestState,
  before: RequestState | undefined,
): Promise<void> {
  const run = question?.subject.run ?? draft?.request.run;
  if (question === undefined || question.rejectedIn !== undefined || run === undefined) return;
  const { approval } = question;
  // Whoever stops at a question refuses no action, so a restart may ask it again.
  if (before?.question?.approval.status === approval.status || isQuestionAction(approval.action)) return;
  const digests = approval.status === 'rejected' ? [...new Set(approval.digests)] : listUntickedDigests(approval);
  await insertRejections(
    tx,
    [...digests, ...listReplacedDigests(approval)].map((digest) => ({ run, digest, requestId })),
  );
}

export async function saveObjectors(
  tx: Transaction<Tables>,
  run: string | undefined,
  people: readonly string[],
): Promise<void> {
  if (run === undefined || people.length === 0) return;
  await tx
    .insertInto('objections')
    .values([...new Set(people)].map((person) => ({ run, person })))
    .onConflict((conflict) => conflict.doNothing())
    .execute();
}

async function insertRejections(tx: Transaction<Tables>, rows: readonly Tables['rejections'][]): Promise<void> {
  if (rows.length === 0) return;
  await tx
    .insertInto('rejections')
    .values(rows)
    .onConflict((conflict) => conflict.doNothing())
    .execute();
}
