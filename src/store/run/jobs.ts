import { isDeepStrictEqual } from 'node:util';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import { findReadableJob, getJob, hideActionId, type Job, type MentionedAction } from '../../policy/run/same-job.ts';
import type { Database } from '../database/database.ts';
import type { Ledger } from '../ledger.ts';
import { findContinuedRun } from './continued-run.ts';

/** An agent's run, or whoever has sent an action of their own. Such an action can name any run, so that doesn't count. */
export type JobReader = { readonly run: string } | { readonly provenRequester: string | undefined };

/** Tells a reader's own job from others. It reads each run once. */
export interface JobView {
  readonly includesRun: (run: string) => Promise<boolean>;
  readonly getRun: (run: string) => Promise<RunRecord | undefined>;
  readonly mention: (request: ActionRequest) => Promise<MentionedAction>;
}

export type Jobs = ReturnType<typeof createJobs>;

export function createJobs(database: Database, ledger: Ledger, runs: { readonly get: JobView['getRun'] }) {
  async function listChain(run: string): Promise<string[]> {
    const earlier = await findContinuedRun(run, { ledger });
    return earlier === undefined ? [run] : [run, ...(await listChain(earlier))];
  }

  async function readOwn(reader: JobReader): Promise<{ chain: readonly string[]; job: Job | undefined }> {
    if (!('run' in reader)) {
      const requester = reader.provenRequester;
      return { chain: [], job: requester === undefined ? undefined : { requester } };
    }
    const run = await runs.get(reader.run);
    return { chain: await listChain(reader.run), job: run && findReadableJob(run) };
  }

  /** Mandate derives the ID of an agent's action from a secret. */
  async function isProposed(id: string): Promise<boolean> {
    const row = await database.read((db) =>
      db.selectFrom('proposals').select('draftId').where('draftId', '=', id).executeTakeFirst(),
    );
    return row !== undefined;
  }

  function view(reader: JobReader): JobView {
    const records = new Map<string, Promise<RunRecord | undefined>>();
    let own: ReturnType<typeof readOwn> | undefined;

    function getRun(run: string): Promise<RunRecord | undefined> {
      if (!records.has(run)) records.set(run, runs.get(run));
      return Promise.resolve(records.get(run));
    }

    async function includes(run: string, jobOutsideRuns?: Job): Promise<boolean> {
      const { chain, job } = await (own ??= readOwn(reader));
      if (chain.includes(run)) return true;
      const record = await getRun(run);
      return job !== undefined && isDeepStrictEqual(job, record === undefined ? jobOutsideRuns : getJob(record));
    }

    async function mention(request: ActionRequest): Promise<MentionedAction> {
      const { requestId } = request;
      const { run, requester } = request.draft.request;
      const isOfAgent = await isProposed(requestId);
      const isSameJob = await includes(run, isOfAgent ? undefined : { requester });
      return { request, isSameJob, id: isSameJob || isOfAgent ? requestId : hideActionId(requestId) };
    }

    return { includesRun: (run) => includes(run), getRun, mention };
  }

  return {
    view,

    /** Returns what a reader's warnings may say about each of these actions. */
    mention(reader: JobReader, requests: readonly ActionRequest[]): Promise<MentionedAction[]> {
      return Promise.all(requests.map(view(reader).mention));
    },
  };
}
