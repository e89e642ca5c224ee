import { randomUUID } from 'node:crypto';
import type { Kysely, Transaction } from 'kysely';
import type { EarlierAction, ProposalEvent } from '../../contract/agent/protocol.ts';
import type { AgentTrust } from '../../contract/agent/trust.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { DispatchRequest } from '../../contract/dispatch/dispatch.ts';
import { updateTurnClock } from '../../policy/agent/workflow-turn.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import type { AgentAttempt } from '../../policy/agent/earlier-actions.ts';
import { markWaitingForOutcome } from '../../policy/agent/program.ts';
import type { JudgedProposal, ProposalAnswer } from '../../policy/agent/proposal.ts';
import { hasAgentEnded, type AgentRecord, type ProposedDraft } from '../../policy/agent/record.ts';
import type { ActionRequest, RequestState } from '../../policy/approval/request-state.ts';
import type { ProposalResult } from '../../policy/enforcement/repetition.ts';
import { hasDroppedList } from '../../policy/plan/turn-list.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import { removeListedSteps } from '../dispatch/identical-actions.ts';
import { appendFacts } from '../ledger.ts';
import { addToTally, tallyAgentChange } from '../overview/tallies.ts';
import { createAgentActionQueries } from './actions.ts';
import {
  markPossibleDuplicate,
  readDuplicatedActions,
  readIdenticalActions,
  readProposedInRun,
  readRecoveredDigest,
  readReplacementId,
  refuseTakenId,
  restoreProposal,
} from './earlier-actions.ts';
import { releaseNonExpiringLocks, ENDED_STATUSES } from './locks.ts';
import { readTrust } from './trust.ts';
import { removeTurnList } from './turn-list-rows.ts';
import { createWorkflowTurnQueries } from './workflow-turns.ts';
import { createPlanStepQueries, saveSteps } from './plan-steps.ts';

/** The agents of runs, by workflow id. Each change is saved with its ledger facts in one transaction. */
export type Agents = ReturnType<typeof createAgents>;

export function createAgents(database: Database) {
  return {
    ...createAgentActionQueries(database),
    ...createPlanStepQueries(database),
    ...createWorkflowTurnQueries(database),

    /**
     * Returns the record of an agent, or creates it. `createAgent` receives the agent's records from other stages of the
     * run, and its tier and revocation.
     */
    getOrCreate: (
      id: string,
      { run, agent }: { run: string; agent: string },
      createAgent: (others: readonly AgentRecord[], trust: AgentTrust) => AgentLifecycle,
    ): Promise<AgentRecord> =>
      database.write(async (tx) => {
        const current = await lockAgentRow(database, tx, id);
        if (current !== undefined) return current.agent;
        const others = await tx
          .selectFrom('agents')
          .select('state')
          .where('run', '=', run)
          .where('agent', '=', agent)
          .execute();
        const records = others.map(({ state }) => JSON.parse(state) as AgentRecord);
        const created = createAgent(records, await readTrust(tx, agent));
        const { stage } = created.agent.spec;
        const row = { id, run, agent, stage: stage.name, startedAt: new Date().toISOString(), isHalted: 0 };
        // Another call may have created the record in the meantime.
        const { numInsertedOrUpdatedRows } = await tx
          .insertInto('agents')
          .values({ ...row, version: 1, changeId: '', ...toAgentColumns(created.agent) })
          .onConflict((conflict) => conflict.column('id').doNothing())
          .executeTakeFirst();
        if (numInsertedOrUpdatedRows === 0n) return (await requireAgentRow(database, tx, id)).agent;
        await appendAgentFacts(database, tx, id, 1, created);
        return created.agent;
      }),

    /** Changes an agent. `updateAgent` may run more than once, so it must not have side effects. */
    update(id: string, updateAgent: (changing: AgentLifecycle) => void): Promise<AgentRecord> {
      // Detects that the transaction is repeated after a successful commit whose response was lost.
      const changeId = randomUUID();
      return database.write(async (tx) => {
        const current = await requireAgentRow(database, tx, id);
        if (current.changeId === changeId) return current.agent;
        const changing = new AgentLifecycle(current.agent);
        updateAgent(changing);
        return saveAgent(database, tx, id, current, changing, changeId);
      });
    },

    /**
     * Judges a proposal and saves the answer. A repeated proposal id gets the saved answer. `judgeProposal` may run more
     * than once, so it must not have side effects. With `attempt`, the proposal is compared with earlier attempts.
     */
    judgeProposalOnce: (
      id: string,
      proposal: ProposalEvent,
      judgeProposal: (
        agent: AgentRecord,
        earlierProposals: number,
        trust: AgentTrust,
      ) => JudgedProposal & { readonly changed?: AgentLifecycle },
      attempt?: AgentAttempt,
    ): Promise<ProposalAnswer> =>
      database.write(async (tx) => {
        const current = await requireAgentRow(database, tx, id);
        const digest = digestOf(proposal.action);
        const [existing, before, trust] = await Promise.all([
          tx
            .selectFrom('proposals')
            .select(['digest', 'answer', 'draftId'])
            .where('agentId', '=', id)
            .where('name', '=', proposal.id)
            .executeTakeFirst(),
          attempt?.isStep ? 0 : countProposals(tx, id, current.agent),
          readTrust(tx, current.agent.spec.stage.agent.id),
        ]);
        if (existing !== undefined) {
          const answer =
            existing.digest === digest
              ? (JSON.parse(existing.answer) as ProposalAnswer)
              : await refuseTakenId(tx, existing.draftId);
          await saveAgent(database, tx, id, current, markAwaitingOutcome(new AgentLifecycle(current.agent), answer));
          return answer;
        }
        const { answer: judged, request, changed } = judgeProposal(current.agent, before, trust);
        if (changed === undefined) return judged;
        const lost = request && attempt && (await readRecoveredDigest(tx, request.draftId));
        if (request !== undefined && lost !== undefined && lost !== digest) {
          await restoreProposal(tx, { agentId: id, name: proposal.id, digest: lost }, request.draftId);
          return refuseTakenId(tx, request.draftId);
        }
        const answer = await markPossibleDuplicate(tx, id, proposal.action, judged, attempt, changed);
        await send(
          tx,
          tx.insertInto('proposals').values({
            agentId: id,
            name: proposal.id,
            digest,
            answer: JSON.stringify(answer),
            draftId: request?.draftId ?? null,
            request: request === undefined ? null : JSON.stringify(request),
          }),
        );
        await saveAgent(database, tx, id, current, markAwaitingOutcome(changed, answer));
        return answer;
      }),

    listDuplicatedActions: (draftId: string): Promise<EarlierAction[]> =>
      database.read((db) => readDuplicatedActions(db, draftId)),

    listIdenticalActions: (run: string, draftId: string, digests: readonly string[]): Promise<EarlierAction[]> =>
      database.read((db) => readIdenticalActions(db, run, draftId, digests)),

    listProposedInRun: (run: string): Promise<ActionRequest[]> => database.read((db) => readProposedInRun(db, run)),

    findReplacementId: (draftId: string): Promise<string | undefined> =>
      database.read((db) => readReplacementId(db, draftId)),

    async get(id: string): Promise<AgentRecord | undefined> {
      const row = await database.read((db) =>
        db.selectFrom('agents').select('state').where('id', '=', id).executeTakeFirst(),
      );
      return row && (JSON.parse(row.state) as AgentRecord);
    },

    /** Returns what an agent asked for in an accepted proposal, and that agent. */
    async findAcceptedProposal(
      draftId: string,
    ): Promise<{ readonly request: DispatchRequest; readonly proposer: AgentRecord } | undefined> {
      const row = await database.read((db) =>
        selectProposal(db, draftId).select(['proposals.request', 'agents.state']).executeTakeFirst(),
      );
      if (row === undefined || row.request === null) return undefined;
      return { request: JSON.parse(row.request) as DispatchRequest, proposer: JSON.parse(row.state) as AgentRecord };
    },

    /** Returns the agent that proposed a draft, or undefined if the draft did not come from an agent. */
    async findProposingAgent(draftId: string): Promise<AgentRecord | undefined> {
      const row = await database.read((db) => selectProposal(db, draftId).select('agents.state').executeTakeFirst());
      return row && (JSON.parse(row.state) as AgentRecord);
    },

    /** Returns the results of all proposals, or only of those with this action digest, in no particular order. */
    async listProposalResults(id: string, digest?: string): Promise<ProposalResult[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('proposals')
          .leftJoin('requests', 'requests.id', 'proposals.draftId')
          .select(['name', 'answer', 'requests.state'])
          .where('agentId', '=', id)
          .$if(digest !== undefined, (query) => query.where('digest', '=', digest ?? ''))
          .execute(),
      );
      return rows.map(({ name, answer, state }) => {
        const given = JSON.parse(answer) as ProposalAnswer;
        const draft = state === null ? undefined : (JSON.parse(state) as RequestState).draft;
        const error = given.outcome === 'refused' ? given.reason : draft?.error;
        return { name, status: draft?.status ?? given.outcome, ...omitUndefined({ receipt: draft?.receipt, error }) };
      });
    },

    /** Returns the workflows of an agent that have not ended. */
    async listActiveStageWorkflowIds(agent: string): Promise<string[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('agents')
          .select('id')
          .where('agent', '=', agent)
          .where('status', 'not in', ENDED_STATUSES)
          .execute(),
      );
      return rows.map(({ id }) => id);
    },

    /** Returns the status of all accepted drafts. A draft without a request counts as cancelled. */
    async listProposedDrafts(id: string): Promise<ProposedDraft[]> {
      const rows = await database.read((db) =>
        db
          .selectFrom('proposals')
          .leftJoin('requests', 'requests.id', 'proposals.draftId')
          .select(['proposals.draftId', 'requests.status'])
          .where('proposals.agentId', '=', id)
          .where('proposals.draftId', 'is not', null)
          .execute(),
      );
      return rows.map(({ draftId, status }) => ({ draftId: draftId ?? '', status: status ?? 'cancelled' }));
    },
  };
}

function selectProposal(db: Kysely<Tables>, draftId: string) {
  return db
    .selectFrom('proposals')
    .innerJoin('agents', 'agents.id', 'proposals.agentId')
    .where('proposals.draftId', '=', draftId);
}

/** Leaves out the steps of exact plans. Only Mandate names the proposals of such a stage. */
async function countProposals(db: Kysely<Tables>, id: string, { spec }: AgentRecord): Promise<number> {
  const { count } = await db
    .selectFrom('proposals')
    .select(({ fn }) => fn.countAll().as('count'))
    .where('agentId', '=', id)
    .$if(spec.stage.plan?.exact === true, (query) => query.where('name', 'not like', 'plan%'))
    .executeTakeFirstOrThrow();
  return Number(count);
}

/** Saved in the proposal's transaction, so that the awaited draft is known even if the agent's program dies. */
function markAwaitingOutcome(lifecycle: AgentLifecycle, answer: ProposalAnswer): AgentLifecycle {
  if (answer.outcome === 'accepted')
    lifecycle.agent = updateTurnClock(markWaitingForOutcome(lifecycle.agent, answer.draftId), Date.now());
  return lifecycle;
}

interface StoredAgent {
  readonly agent: AgentRecord;
  readonly version: number;
  readonly changeId: string;
}

async function lockAgentRow(database: Database, tx: Transaction<Tables>, id: string): Promise<StoredAgent | undefined> {
  const row = await tx
    .selectFrom('agents')
    .select(['state', 'version', 'changeId'])
    .where('id', '=', id)
    // SQLite needs no lock, because this transaction is the only writer.
    .$if(database.kind === 'postgresql', (query) => query.forUpdate())
    .executeTakeFirst();
  return row && { agent: JSON.parse(row.state) as AgentRecord, version: row.version, changeId: row.changeId };
}

export async function requireAgentRow(database: Database, tx: Transaction<Tables>, id: string): Promise<StoredAgent> {
  const held = await lockAgentRow(database, tx, id);
  if (held === undefined)
    throw new Error(
      `Agent ${id} is not in the database, probably because a backup was restored. Check this with: mandate restored`,
    );
  return held;
}

/** Saves an agent, and releases its lock if it has ended. */
export async function saveAgent(
  database: Database,
  tx: Transaction<Tables>,
  id: string,
  current: StoredAgent,
  changed: AgentLifecycle,
  changeId = '',
): Promise<AgentRecord> {
  if (changed.agent === current.agent && changed.facts.length === 0) return current.agent;
  changed.agent = await saveSteps(tx, changed);
  const version = current.version + 1;
  const columns = { version, changeId, ...toAgentColumns(changed.agent) };
  await send(tx, tx.updateTable('agents').set(columns).where('id', '=', id));
  if (changed.agent.spec.stage.plan?.exact === true && hasAgentEnded(changed.agent)) await removeListedSteps(tx, id);
  if (hasDroppedList(current.agent, changed.agent)) await removeTurnList(tx, id);
  await appendAgentFacts(database, tx, id, version, changed);
  const { revocation, spec } = changed.agent;
  if (revocation !== undefined && current.agent.revocation === undefined) {
    const subject = {
      kind: 'agentInRun',
      run: spec.runId,
      agent: spec.stage.agent.id,
      stage: spec.stage.name,
    } as const;
    const { by, reason } = revocation;
    await database.recordRestriction(tx, { subject, by, reason, time: new Date().toISOString() });
  }
  if (changed.agent.spec.stage.task !== undefined && hasAgentEnded(changed.agent))
    await releaseNonExpiringLocks(tx, id);
  const tally = tallyAgentChange(current.agent.usage, changed.agent.usage, spec.dryRun ? [] : changed.facts);
  await addToTally(tx, new Date().toISOString(), tally);
  return changed.agent;
}

function toAgentColumns(agent: AgentRecord) {
  const { phase, status, usage } = agent;
  return { phase, status, state: JSON.stringify(agent), usage: usage === undefined ? null : JSON.stringify(usage) };
}

async function appendAgentFacts(
  database: Database,
  tx: Transaction<Tables>,
  id: string,
  version: number,
  { facts }: AgentLifecycle,
): Promise<void> {
  const time = new Date().toISOString();
  const entries = facts.map((fact, index) => ({ ...fact, time, entryId: `${id}/${version}/${index}` }));
  await appendFacts(database, tx, entries);
}
