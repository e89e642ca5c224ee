import { sql, type Kysely, type Transaction } from 'kysely';
import { CHANGE_OUTPUTS } from '../../contract/agent/change.ts';
import { toInboxRow } from '../../contract/approval/inbox-row.ts';
import { approvalWorkflowId } from '../../contract/ids.ts';
import type { RunInput } from '../../contract/run/run.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { emptyAgent } from '../../policy/erasure/agent.ts';
import { emptyRequest } from '../../policy/erasure/request.ts';
import { emptyRunInput, emptyRunState } from '../../policy/erasure/run.ts';
import type { RetentionPeriod } from '../../policy/retention.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import { saveRequestKeys } from '../approval/request-keys.ts';
import { eraseReadsOfRequests, eraseReadsOfRuns } from '../agent/kept-reads.ts';
import { removeTurnList } from '../agent/turn-list-rows.ts';
import type { Tables } from '../database/tables.ts';
import { toRequestSearchColumn } from '../search/request-text.ts';
import { parseSearchedRun, toRunSearchColumn } from '../search/run-text.ts';
import { PAGE } from './pages.ts';
import { emptyProposals } from './prune-answers.ts';
import { emptyWaitingNotifications, eraseCopies } from './prune-copies.ts';

export interface PruneCursor {
  readonly id: string;
  readonly time: string;
}

export interface DueRequest extends PruneCursor {
  /** Null if the request belongs to no run, for example to a session. */
  readonly run: string | null;
}

const START: PruneCursor = { id: '', time: '' };
const NO_ANSWER = { lastAnswer: 'null' };

/** Returns ended requests whose decision and outcome are due, unless their run is open. */
export async function listDueRequests(
  db: Kysely<Tables>,
  { from, before }: RetentionPeriod,
  after = START,
): Promise<DueRequest[]> {
  // Literal conditions, because databases do not use a partial index for parameters.
  const { rows } = await sql<DueRequest>`
    select id, created_at as time, (select runs.id from runs where runs.id = requests.run) as run from requests
    where ended = 1 and pruned_at is null and created_at >= ${from} and created_at < ${before}
      and (created_at, id) > (${after.time}, ${after.id}) and coalesce(decided_at, '') < ${before}
      and coalesce((select settled_at from effect_claims where draft_id = requests.id), '') < ${before}
      and coalesce((select coalesce(ended_at, ${before}) from runs where id = requests.run), '') < ${before}
    order by created_at, id limit ${PAGE}`.execute(db);
  return rows;
}

/** Returns the plans among these requests that have a step that isn't due, such as one that was reconciled late. */
export async function findPlansInUse(
  db: Kysely<Tables>,
  ids: readonly string[],
  { before }: RetentionPeriod,
): Promise<Set<string>> {
  const { rows } = await sql<{ state: string }>`
    select state from requests
    where run in (select run from requests where id in (${sql.join(ids)}) and workflow_id = ${approvalWorkflowId('')} || id)
      and (ended = 0 or created_at >= ${before} or decided_at >= ${before}
        or (select settled_at from effect_claims where draft_id = requests.id) >= ${before})`.execute(db);
  return new Set(rows.flatMap(({ state }) => (JSON.parse(state) as RequestState).draft?.step?.planId ?? []));
}

export async function listDueRuns(
  db: Kysely<Tables>,
  { from, before }: RetentionPeriod,
  after = START,
): Promise<PruneCursor[]> {
  const { rows } = await sql<PruneCursor>`
    select id, ended_at as time from runs
    where ended_at is not null and pruned_at is null and ended_at < ${before} and started_at >= ${from}
      and (ended_at, id) > (${after.time}, ${after.id})
    order by ended_at, id limit ${PAGE}`.execute(db);
  return rows;
}

/** Returns the runs with an open request, an unknown outcome, or work in a clone that was not pushed. */
export async function findUnfinishedRuns(db: Kysely<Tables>, runs: readonly string[]): Promise<Set<string>> {
  if (runs.length === 0) return new Set();
  const open = await db.selectFrom('requests').select('run').where('run', 'in', runs).where('ended', '=', 0).execute();
  const unfinished = new Set(open.map(({ run }) => run ?? ''));
  const agents = await db.selectFrom('agents').select('state').where('run', 'in', runs).execute();
  for (const agent of agents.map(({ state }) => JSON.parse(state) as AgentRecord))
    if (agent.coding !== undefined && !(await isDelivered(db, agent))) unfinished.add(agent.spec.runId);
  // The database lacks what the agents of a run did if its end was restored from Temporal.
  const restored = await db
    .selectFrom('runs')
    .select(['id', 'state'])
    .where('id', 'in', runs)
    .where('callId', 'like', 'restore/%')
    .execute();
  for (const { id, state } of restored)
    if ((JSON.parse(state) as Pick<RunRecord, 'stages'>).stages.some(({ kind }) => kind !== 'gate')) unfinished.add(id);
  return unfinished;
}

async function isDelivered(db: Kysely<Tables>, { spec: { runId, stage }, status }: AgentRecord): Promise<boolean> {
  const bundle = await db
    .selectFrom('outputs')
    .select('artifactDigest')
    .where('run', '=', runId)
    .where('stage', '=', stage.name)
    .where('name', '=', CHANGE_OUTPUTS.bundle)
    .orderBy('sequence', 'desc')
    .executeTakeFirst();
  // An agent that did not complete may have left changes that Mandate never committed.
  if (bundle === undefined) return status === 'COMPLETED';
  const claims = await db
    .selectFrom('effect_claims')
    .select(['kind', 'outcome', 'draft'])
    .where('run', '=', runId)
    .execute();
  return claims.some(
    ({ kind, outcome, draft }) =>
      kind === 'git_push' && outcome === 'completed' && draft.includes(`"bundle":"${bundle.artifactDigest}"`),
  );
}

/** Keeps the rows, which prevent that an id is used again. */
export async function emptyRequests(tx: Transaction<Tables>, ids: readonly string[], prunedAt: string): Promise<void> {
  for (const row of await tx.selectFrom('requests').select(['id', 'state']).where('id', 'in', ids).execute()) {
    const before = JSON.parse(row.state) as RequestState;
    const state = emptyRequest(before);
    const summary = state.question && JSON.stringify(toInboxRow(toInboxItem(state, state.question)));
    const columns = { ...NO_ANSWER, lastCall: '', prunedAt, state: JSON.stringify(state), summary: summary ?? null };
    await tx
      .updateTable('requests')
      .set({ ...columns, ...toRequestSearchColumn(state) })
      .where('id', '=', row.id)
      .execute();
    await saveRequestKeys(tx, state, before);
  }
  await eraseCopies(tx, ids);
  await eraseReadsOfRequests(tx, ids);
  await tx.deleteFrom('plan_approvals').where('requestId', 'in', ids).execute();
  await tx.deleteFrom('ledger_contents').where('requestId', 'in', ids).execute();
  const messages = tx.selectFrom('mails').select('messageId').where('requestId', 'in', ids);
  await tx.deleteFrom('mail_answers').where('messageId', 'in', messages).execute();
  for (const table of ['mails', 'mail_decisions', 'passed_decisions'] as const)
    await tx.deleteFrom(table).where('requestId', 'in', ids).execute();
}

/** Releases the artifacts of the runs. A process that can write their folder deletes the files later. */
export async function emptyRuns(tx: Transaction<Tables>, ids: readonly string[], prunedAt: string): Promise<void> {
  for (const row of await tx.selectFrom('runs').select(['id', 'request', 'state']).where('id', 'in', ids).execute()) {
    const request = JSON.stringify(emptyRunInput(JSON.parse(row.request) as RunInput));
    const state = JSON.stringify(emptyRunState(JSON.parse(row.state) as Partial<RunRecord>));
    const searched = toRunSearchColumn(parseSearchedRun({ id: row.id, request, state }));
    await tx
      .updateTable('runs')
      .set({ ...NO_ANSWER, ...searched, callId: '', prunedAt, request, state })
      .where('id', '=', row.id)
      .execute();
  }
  for (const row of await tx.selectFrom('agents').select(['id', 'state']).where('run', 'in', ids).execute()) {
    const agent = JSON.parse(row.state) as AgentRecord;
    const state = JSON.stringify(emptyAgent(agent));
    await tx.updateTable('agents').set({ state }).where('id', '=', row.id).execute();
    // A run can end without its agent, for example if their workflows are terminated.
    if (agent.workflowTurn?.list !== undefined) await removeTurnList(tx, row.id);
    // An agent that ends in PLAN leaves its steps' facts under the ID of a request that was never opened.
    await sql`delete from call_facts where request_id = ${agent.requestId}
      and not exists (select 1 from requests where id = call_facts.request_id)`.execute(tx);
  }
  await emptyProposals(tx, ids);
  await eraseReadsOfRuns(tx, ids);
  for (const table of ['plan_steps', 'known_actions'] as const)
    await tx.deleteFrom(table).where('run', 'in', ids).execute();
  const agents = tx.selectFrom('agents').select('id').where('run', 'in', ids);
  // A lock on a lost machine expires, but keeps the name of its task.
  await tx.deleteFrom('locks').where('holder', 'in', agents).where('until', '<', prunedAt).execute();
  await tx.deleteFrom('agent_logs').where('id', 'in', agents).execute();
  // A request that is due later takes its own entries with it.
  await sql`delete from ledger_contents where position in (select position from ledger where run in (${sql.join(ids)}))
    and not exists (select 1 from requests where id = ledger_contents.request_id and pruned_at is null)`.execute(tx);
  await emptyWaitingNotifications(tx, ids);
  await tx.updateTable('tracked_items').set({ note: null }).where('run', 'in', ids).execute();
  await sql`insert into released_artifacts (digest)
    select distinct artifact_digest from outputs where run in (${sql.join(ids)}) and coalesce(artifact_digest, '') <> ''
    on conflict do nothing`.execute(tx);
  await tx.deleteFrom('outputs').where('run', 'in', ids).execute();
}

/** Returns the artifacts that only due runs have. One of several runs counts for the run with the lowest id. */
export async function listOwnArtifacts(
  db: Kysely<Tables>,
  runs: readonly string[],
  period: RetentionPeriod,
): Promise<string[]> {
  const { rows } = await sql<{ digest: string }>`
    select distinct artifact_digest as digest from outputs as own
    where run in (${sql.join(runs)}) and coalesce(artifact_digest, '') <> '' and not exists (
      select 1 from outputs as other left join runs on runs.id = other.run
      where other.artifact_digest = own.artifact_digest and (other.run < own.run
        or coalesce(runs.ended_at, ${period.before}) >= ${period.before} or runs.started_at < ${period.from}))`.execute(
    db,
  );
  return rows.map(({ digest }) => digest);
}
