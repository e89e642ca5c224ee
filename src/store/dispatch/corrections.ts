import { isAgentClosed, type AgentRecord } from '../../policy/agent/record.ts';
import { createEmptyChanges, type ActionRequest } from '../../policy/approval/request-state.ts';
import { toComparedAction, type ComparedAction } from '../../policy/dispatch/corrected-repeat.ts';
import { correctDraft, isCorrectable, type OperatorFinding } from '../../policy/dispatch/correction.ts';
import type { DraftState } from '../../policy/dispatch/draft-state.ts';
import { emptyDraft } from '../../policy/erasure/draft.ts';
import { NO_REASON } from '../../policy/pause.ts';
import { findCurrentStep } from '../../policy/plan/progress.ts';
import { findUnapprovedList, setUnapprovedList } from '../../policy/plan/replan.ts';
import type { RecordedRestriction } from '../../policy/restriction.ts';
import { REMOVED } from '../../policy/retention.ts';
import { createAgents } from '../agent/agents.ts';
import { markFailedAction } from '../run/run-failures.ts';
import { createCaller } from '../approval/create-caller.ts';
import { createRequests } from '../approval/requests.ts';
import type { Database } from '../database/database.ts';
import type { Notifications } from '../notification/notifications.ts';
import { findRestriction, withoutCopies } from '../restrictions.ts';
import { toSettlementColumns } from './claim.ts';
import { readCorrected, saveCorrectedKeys } from './corrected-keys.ts';

/** A correction is a restriction whose subject is its action. */
export interface CorrectedAction {
  readonly id: string;
  readonly run: string;
}

export function createCorrections(database: Database, notices: Notifications) {
  return {
    /** Returns false if the action isn't completed. Safe to repeat. */
    correct: (action: CorrectedAction, finding: OperatorFinding): Promise<boolean> =>
      correctAction(database, notices, action, finding),

    /** Returns corrected actions that one of these may repeat, and that no other action has repeated yet. */
    listUnrepeated: (actions: readonly ComparedAction[]): Promise<ActionRequest[]> =>
      database.read((db) => readCorrected(db, actions)),

    /** Returns the actions of the steps that are due in plans which a correction has stopped. */
    async listStoppedSteps(run: string): Promise<string[]> {
      const agents = await readOpenAgents(database, run);
      const stopped = agents.filter(({ agent }) => agent.planProgress?.correctedId !== undefined);
      return stopped.flatMap(({ agent }) => findCurrentStep(agent)?.actionId ?? []);
    },

    /** A restore brings a correction back before the outcome that it corrects, so that outcome has to look for it. */
    async correctRecovered(id: string): Promise<void> {
      const run = (await createRequests(database, notices).get(id))?.state.draft?.request.run;
      if (run === undefined) return;
      const restriction = await database.read((db) => findRestriction(db, { kind: 'correction', id, run }));
      if (restriction !== undefined) await restoreCorrection(database, notices, { id, run }, restriction);
    },
  };
}

export async function restoreCorrection(
  database: Database,
  notices: Notifications,
  action: CorrectedAction,
  { by, reason = NO_REASON, time }: RecordedRestriction,
): Promise<void> {
  await correctAction(withoutCopies(database), notices, action, { by: by ?? 'mandate', reason, time });
}

async function correctAction(
  database: Database,
  notices: Notifications,
  { id, run }: CorrectedAction,
  finding: OperatorFinding,
): Promise<boolean> {
  // The plans come first, so that a crash never leaves one running on a corrected action.
  const agents = await readOpenAgents(database, run);
  for (const each of agents) await markPlan(database, each.id, id);

  const requests = createRequests(database, notices);
  const isCorrected = await requests.updateRequest(createCaller(id), (current) => {
    const before = current?.state.draft;
    if (current === undefined || before === undefined || !isCorrectable(before))
      return { createCallerAnswer: () => false };
    const changes = createEmptyChanges();
    const draft = keepErased(correctDraft(before, finding, changes));
    return {
      state: { ...current.state, draft },
      changes,
      async saveRelated(tx) {
        const { by, time } = finding;
        const settlement = toSettlementColumns({ outcome: 'completed_with_error', receipt: before.receipt, by, time });
        await tx.updateTable('effect_claims').set(settlement).where('draftId', '=', id).execute();
        await saveCorrectedKeys(tx, id, toComparedAction(before));
        await database.recordRestriction(tx, { subject: { kind: 'correction', id, run }, ...finding });
      },
      createCallerAnswer: () => true,
    };
  });

  // A stage that is still open reports its failed actions when it ends.
  const { correction, request } = (await requests.get(id))?.state.draft ?? {};
  const isStageOpen = agents.some(({ agent }) => agent.spec.stage.name === request?.stage);
  if (correction !== undefined && request?.stage !== undefined && !isStageOpen)
    await database.write((tx) => markFailedAction(tx, run));
  return isCorrected;
}

/** Any plan of the run may rest on the action, as when a later stage deletes what this one has backed up. */
async function markPlan(database: Database, agentId: string, correctedId: string): Promise<void> {
  await createAgents(database).update(agentId, (changing) => {
    const { agent } = changing;
    const waiting = findUnapprovedList(agent);
    if (waiting !== undefined) changing.agent = setUnapprovedList(agent, { correctedId, ...waiting });
    else if (agent.planProgress !== undefined && findCurrentStep(agent) !== undefined)
      changing.agent = { ...agent, planProgress: { correctedId, ...agent.planProgress } };
  });
}

async function readOpenAgents(database: Database, run: string): Promise<{ id: string; agent: AgentRecord }[]> {
  const rows = await database.read((db) =>
    db.selectFrom('agents').select(['id', 'state']).where('run', '=', run).execute(),
  );
  const agents = rows.map(({ id, state }) => ({ id, agent: JSON.parse(state) as AgentRecord }));
  return agents.filter(({ agent }) => !isAgentClosed(agent));
}

/** Retention only visits a request once. */
function keepErased(draft: DraftState): DraftState {
  return draft.request.title === REMOVED ? emptyDraft(draft) : draft;
}
