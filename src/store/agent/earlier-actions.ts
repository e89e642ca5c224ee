import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { Action } from '../../contract/action.ts';
import type { EarlierAction } from '../../contract/agent/protocol.ts';
import type { DispatchRequest } from '../../contract/dispatch/dispatch.ts';
import { agentWorkflowId, lostAgentId } from '../../contract/ids.ts';
import type { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import {
  isSurelySameAttempt,
  explainTakenId,
  mayTakeEffect,
  takesPlaceOf,
  type AgentAttempt,
  type PastAction,
} from '../../policy/agent/earlier-actions.ts';
import { findPlainError } from '../../policy/agent/outcome-text.ts';
import { planSearch, recordRepeat, selectDuplicates } from '../../policy/agent/possible-duplicates.ts';
import type { AcceptedAnswer, ProposalAnswer } from '../../policy/agent/proposal.ts';
import { listSharedComments } from '../../policy/approval/comments.ts';
import type { ActionRequest, RequestState } from '../../policy/approval/request-state.ts';
import { currentAction, type DraftState } from '../../policy/dispatch/draft-state.ts';
import { mayHaveRunBeforeRestore } from '../../policy/dispatch/gap.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { redactSecrets } from '../../values/secrets.ts';
import type { Tables } from '../database/tables.ts';
import { readLatestGapEnd } from '../gaps.ts';

// These repeat the conditions of two partial indexes, which spare each step a search of its plan's earlier steps.
export const IS_ASKED_ACTION: RawBuilder<boolean> = sql<boolean>`summary is not null and workflow_id like 'action/%'`;
const HAS_DUPLICATES = sql<boolean>`answer like '%"duplicateOf":["%'`;

export type LostProposal = Pick<Tables['proposals'], 'agentId' | 'name' | 'digest'>;

/** Without its proposal, a recovered action would be unknown to its agent, and to a restart of its stage. */
export async function restoreProposal(db: Kysely<Tables>, lost: LostProposal, draftId: string): Promise<void> {
  const answer: AcceptedAnswer = { outcome: 'accepted', draftId };
  await db
    .insertInto('proposals')
    .values({ ...lost, draftId, answer: JSON.stringify(answer), request: null })
    .onConflict((conflict) => conflict.doNothing())
    .execute();
}

/**
 * Lets a restart of an ended run know the actions that were recovered without their proposals, or that another run of
 * its chain has remembered for it. While a run is open, its agents may propose them again under the same IDs.
 */
export async function restoreLostProposals(db: Kysely<Tables>, run: string, chain: readonly string[]): Promise<void> {
  const rows = await db
    .selectFrom('requests')
    .leftJoin('proposals', 'proposals.draftId', 'requests.id')
    .select(['requests.state', 'proposals.agentId'])
    .where('requests.run', '=', run)
    .where('proposals.request', 'is', null)
    .execute();
  for (const { state, agentId } of rows) {
    const { requestId, draft } = JSON.parse(state) as RequestState;
    // A tool call never has a proposal, and neither has a client's own action. A recovered action has no `origin`.
    if (draft === undefined || draft.call !== undefined || draft.origin !== undefined) continue;
    // An unrelated run may have taken the ID of a lost one, whose actions must stay in their own chain.
    const isWithStandIn = chain.some((other) => other !== run && agentId === lostAgentId(other, draft.request.agent));
    if (agentId !== null && !isWithStandIn) continue;

    const lost = toLostProposal(draft, run);
    const stage = draft.step && draft.request.stage;
    const own = stage === undefined ? lost : { ...lost, agentId: agentWorkflowId(run, stage) };
    await db.deleteFrom('proposals').where('draftId', '=', requestId).execute();
    await restoreProposal(db, own, requestId);
  }
}

/** Files a recovered action where a restart of `run` looks for it, whatever its stage was. */
export function toLostProposal({ request, digests: [digest = ''] }: DraftState, run: string): LostProposal {
  return { agentId: lostAgentId(run, request.agent), name: request.draftId, digest };
}

/** A restore can recover an action without its proposal. Another action must not get its ID, and so its outcome. */
export async function readRecoveredDigest(db: Kysely<Tables>, draftId: string): Promise<string | undefined> {
  const row = await db.selectFrom('requests').select('state').where('id', '=', draftId).executeTakeFirst();
  return row && (JSON.parse(row.state) as RequestState).draft?.digests[0];
}

/** Answers a proposal whose ID belongs to another one. `draftId` is null if that one was refused. */
export async function refuseTakenId(db: Kysely<Tables>, draftId: string | null): Promise<ProposalAnswer> {
  const [earlier] = draftId === null ? [] : await readEarlierActions(db, [draftId]);
  const reason =
    earlier === undefined
      ? 'Another action was already proposed with this id. Use a new id for each proposal.'
      : explainTakenId(earlier);
  return { outcome: 'refused', isNameTaken: true, reason, ...omitUndefined({ earlier }) };
}

/** Adds the actions of earlier attempts that a new proposal may duplicate to its answer. */
export async function markPossibleDuplicate(
  db: Kysely<Tables>,
  id: string,
  action: Action,
  answer: ProposalAnswer,
  attempt: AgentAttempt | undefined,
  changed: AgentLifecycle,
): Promise<ProposalAnswer> {
  if (answer.outcome !== 'accepted' || attempt === undefined) return answer;
  const { agent } = changed;
  const { agentIds, knownSet = '', knownList = '' } = planSearch(id, agent, attempt);
  if (agentIds.length === 0) return answer;
  const rows = await db
    .selectFrom('proposals')
    .select(['agentId', 'name', 'digest', 'draftId', 'answer'])
    .where('agentId', 'in', agentIds)
    .where('draftId', 'is not', null)
    .where('draftId', 'not in', db.selectFrom('known_actions').select('actionId').where('listId', '=', knownSet))
    .where('draftId', 'not in', db.selectFrom('plan_steps').select('actionId').where('listId', '=', knownList))
    .execute();
  const { sender, proposed } = attempt;
  const isKnown = (row: (typeof rows)[number]): boolean => {
    // A program that repeats a proposal gets its outcome, so it knows about that action. In a new run, it doesn't.
    if (sender === undefined) return row.agentId === id && proposed?.get(row.name) === row.digest;
    const other = (JSON.parse(row.answer) as Partial<AcceptedAnswer>).sender;
    return other !== undefined && isSurelySameAttempt(sender, other, agent.workflowTurn?.handled ?? []);
  };
  const draftIds = rows.filter((row) => !isKnown(row)).flatMap(({ draftId }) => draftId ?? []);
  const duplicates = selectDuplicates(action, await readPastActions(db, draftIds), id, agent, attempt);
  recordRepeat(changed, id, duplicates);
  const duplicateOf = duplicates.map(({ actionId }) => actionId);
  return { ...answer, ...omitUndefined({ sender }), ...(duplicateOf.length > 0 && { duplicateOf }) };
}

/** Returns the actions that a draft may duplicate, in their current state. */
export async function readDuplicatedActions(db: Kysely<Tables>, draftId: string): Promise<EarlierAction[]> {
  const row = await db.selectFrom('proposals').select('answer').where('draftId', '=', draftId).executeTakeFirst();
  const answer = row && (JSON.parse(row.answer) as ProposalAnswer);
  return answer?.outcome === 'accepted' ? readPastActions(db, answer.duplicateOf ?? []) : [];
}

/** Returns a run's other proposals that have one of these digests, before or after edits, and ran or may still run. */
export async function readIdenticalActions(
  db: Kysely<Tables>,
  run: string,
  draftId: string,
  digests: readonly string[],
): Promise<EarlierAction[]> {
  if (digests.length === 0) return [];
  const others = selectProposalsOfRun(db, run)
    .select(['proposals.draftId', 'proposals.digest', 'requests.state'])
    .where('proposals.draftId', '!=', draftId);
  // Only the state has an edited action's digest, and only an action with its own request can be edited.
  const mayBeEdited = db
    .selectFrom('requests')
    .innerJoin('proposals', 'proposals.draftId', 'requests.id')
    .select(['proposals.draftId', 'proposals.digest', 'requests.state'])
    .where('requests.run', '=', run)
    .where(IS_ASKED_ACTION)
    .where('requests.id', '!=', draftId)
    .where((eb) => eb.or(digests.map((each) => eb('requests.state', 'like', `%${each}%`))));
  const rows = await others.where('proposals.digest', 'in', digests).unionAll(mayBeEdited).execute();
  const identical = rows.filter(({ digest, state }) => {
    const edited = state === null ? undefined : (JSON.parse(state) as RequestState).question?.approval.digest;
    return digests.some((each) => each === digest || each === edited);
  });
  const actions = await readEarlierActions(
    db,
    identical.flatMap((row) => row.draftId ?? []),
  );
  return actions.filter(({ status }) => mayTakeEffect(status));
}

export async function readProposedInRun(db: Kysely<Tables>, run: string): Promise<ActionRequest[]> {
  const rows = await selectProposalsOfRun(db, run).select('requests.state').execute();
  return rows.flatMap(({ state }) => (state === null ? [] : (JSON.parse(state) as ActionRequest)));
}

function selectProposalsOfRun(db: Kysely<Tables>, run: string) {
  return db
    .selectFrom('proposals')
    .leftJoin('requests', 'requests.id', 'proposals.draftId')
    .where('proposals.agentId', 'in', db.selectFrom('agents').select('id').where('run', '=', run));
}

/** Returns the ID of a possible duplicate that has taken the place of an approved draft. */
export async function readReplacementId(db: Kysely<Tables>, draftId: string): Promise<string | undefined> {
  const proposals = await db
    .selectFrom('proposals')
    .select('answer')
    .where('agentId', '=', db.selectFrom('proposals').select('agentId').where('draftId', '=', draftId))
    .where(HAS_DUPLICATES)
    .where('answer', 'like', `%${draftId}%`)
    .execute();
  const duplicateIds = proposals
    .map(({ answer }) => JSON.parse(answer) as ProposalAnswer)
    .flatMap((answer) =>
      answer.outcome === 'accepted' && answer.duplicateOf?.includes(draftId) ? answer.draftId : [],
    );
  if (duplicateIds.length === 0) return undefined;

  const rows = await db
    .selectFrom('requests')
    .select('state')
    .where('id', 'in', [draftId, ...duplicateIds])
    .execute();
  const states = rows.map(({ state }) => JSON.parse(state) as RequestState);
  const original = states.find(({ requestId }) => requestId === draftId);
  return original && states.find((state) => state !== original && takesPlaceOf(state, original))?.requestId;
}

export async function readEarlierActions(db: Kysely<Tables>, draftIds: readonly string[]): Promise<EarlierAction[]> {
  const rows = await readActionRows(db, draftIds);
  return rows.flatMap((row) => toEarlierAction(row) ?? []);
}

export async function readPastActions(db: Kysely<Tables>, draftIds: readonly string[]): Promise<PastAction[]> {
  const rows = await readActionRows(db, draftIds);
  const isAnyHeld = rows.some(({ state }) => state?.draft?.restoredFrom !== undefined);
  const gapEnd = isAnyHeld ? await readLatestGapEnd(db) : undefined;
  return rows.flatMap((row): PastAction[] => {
    const earlier = toEarlierAction(row);
    if (earlier === undefined) return [];
    const draft = row.state?.draft;
    const { key, gists, edited, request, step } = draft ?? {};
    const isStep = step !== undefined;
    // A step that a restore has held may have run, even if it then expired.
    const isLost = isStep && draft !== undefined && mayHaveRunBeforeRestore(draft, gapEnd);
    const status = isLost ? 'needs_reconciliation' : earlier.status;
    const recoveredDigest = row.request === null ? draft?.digests.at(-1) : undefined;
    const compared = { key, gists, recoveredDigest, proposed: edited && request?.action };
    return [{ ...earlier, status, agentId: row.agentId, isStep, ...compared }];
  });
}

interface ActionRow extends Pick<Tables['proposals'], 'agentId' | 'request'> {
  readonly state: RequestState | undefined;
}

/** Returns the newest first. */
async function readActionRows(db: Kysely<Tables>, draftIds: readonly string[]): Promise<ActionRow[]> {
  if (draftIds.length === 0) return [];
  const rows = await db
    .selectFrom('proposals')
    .leftJoin('requests', 'requests.id', 'proposals.draftId')
    .select(['proposals.agentId', 'proposals.request', 'requests.state'])
    .where('proposals.draftId', 'in', draftIds)
    .orderBy('requests.createdAt', 'desc')
    .execute();
  return rows.map((row) => ({
    ...row,
    state: row.state === null ? undefined : (JSON.parse(row.state) as RequestState),
  }));
}

function toEarlierAction({ request, state }: ActionRow): EarlierAction | undefined {
  const { draft, question } = state ?? {};
  if (draft !== undefined) {
    const reason = findPlainError(draft.errorCause) ?? (draft.error && redactSecrets(draft.error));
    const details = omitUndefined({ receipt: draft.receipt, reason, comments: listSharedComments(question) });
    return { actionId: draft.request.draftId, action: currentAction(draft), status: draft.status, ...details };
  }
  if (request === null) return undefined;
  // The action's workflow hasn't stored its request yet.
  const { draftId, action } = JSON.parse(request) as DispatchRequest;
  return { actionId: draftId, action, status: 'pending' };
}
