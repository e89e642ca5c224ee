// Two indexes find what is identical to an action. `action_digests` has each action without a key that is open or has
// completed, and changes in the same transaction as its request. `listed_steps` has the latest list of each agent that
// hasn't ended. Only warnings depend on that one.

import { isDeepStrictEqual } from 'node:util';
import { sql, type Kysely, type RawBuilder, type SqlBool, type Transaction } from 'kysely';
import { mayTakeEffect } from '../../policy/agent/earlier-actions.ts';
import { isAgentClosed, type AgentRecord } from '../../policy/agent/record.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import { currentDigest, type DraftState } from '../../policy/dispatch/draft-state.ts';
import {
  identifyValues,
  isFromElsewhere,
  toIdenticalAction,
  type ActionValuesId,
  type IdenticalAction,
} from '../../policy/dispatch/identical.ts';
import { isUnfinished } from '../../policy/plan/items.ts';
import { readPlaces, type StepRowId } from '../agent/plan-steps.ts';
import { findContinuation } from '../../policy/run/continuation.ts';
import { citeOtherAction } from '../../policy/run/same-job.ts';
import { IS_ASKED_ACTION } from '../agent/earlier-actions.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import type { Ledger } from '../ledger.ts';
import type { Jobs, JobView } from '../run/jobs.ts';

// Sorts after every time.
const OPEN = '9999';

/** An action or a step, with its values. */
export interface IdentifiedAction extends ActionValuesId {
  readonly actionId: string;
}

export function createIdenticalActions(database: Database, ledger: Ledger, jobs: Jobs) {
  /** Returns when a run started, or the first run that it continues. If the ledger has lost that, any time counts. */
  async function readFirstStart(run: string): Promise<string> {
    const start = await ledger.findRunStart(run);
    if (start === undefined) return '';
    const earlier = findContinuation([start])?.of;
    return earlier === undefined ? start.time : readFirstStart(earlier);
  }

  /** Returns the identical actions from elsewhere that overlap with an agent's run, by the ID of each given action. */
  async function map(
    actions: readonly IdentifiedAction[],
    agent: AgentRecord,
  ): Promise<Map<string, IdenticalAction[]>> {
    if (actions.length === 0 || !(await database.read((db) => hasAlike(db, actions))))
      return new Map(actions.map(({ actionId }) => [actionId, []]));
    const since = await readFirstStart(agent.spec.runId);
    const [requests, steps] = await database.read((db) =>
      Promise.all([readRequests(db, actions, since), readSteps(db, actions)]),
    );
    const view = jobs.view({ run: agent.spec.runId });
    const found = new Map<string, IdenticalAction[]>();
    for (const action of actions) {
      const proposed = selectIdentical(action, requests);
      const proposedIds = proposed.map(({ requestId }) => requestId);
      const listed = selectIdentical(action, steps).filter(({ actionId }) => !proposedIds.includes(actionId));
      const others = await Promise.all([
        ...proposed.map((request) => describeRequest(request, view)),
        ...listed.map(async (step) => ((await view.includesRun(step.run)) ? addRunStart(step, view) : step)),
      ]);
      found.set(
        action.actionId,
        others.filter((other) => isFromElsewhere(other, agent)),
      );
    }
    return found;
  }

  return {
    readFirstStart,
    map,

    /** Like `map`, for the steps of an agent's latest list. It needs no kinds, so any process can ask. */
    async mapForList(agentId: string, agent: AgentRecord): Promise<Map<string, IdenticalAction[]>> {
      const rows = await database.read((db) =>
        db.selectFrom('listed_steps').selectAll().where('agentId', '=', agentId).execute(),
      );
      const steps = new Map<string, IdentifiedAction>();
      for (const { actionId, digest, inputs } of rows)
        steps.set(actionId, { actionId, inputs, digests: [...(steps.get(actionId)?.digests ?? []), digest] });
      return map([...steps.values()], agent);
    },

    /** Returns the steps of a list before a number on whose own requests approvers have decided. */
    async listDecidedSteps(run: string, listId: string, before: number): Promise<ActionRequest[]> {
      const rows = await database.read((db) => {
        const step = db
          .selectFrom('plan_steps')
          .select('number')
          .where(sql<boolean>`action_id = requests.id`);
        return db
          .selectFrom('requests')
          .select('state')
          .where('run', '=', run)
          .where(IS_ASKED_ACTION)
          .where('decidedAt', 'is not', null)
          .where((builder) => builder.exists(step.where('listId', '=', listId).where('number', '<', before)))
          .execute();
      });
      return rows.map(({ state }) => JSON.parse(state) as ActionRequest);
    },

    /** Replaces an agent's list. Of two agents that save theirs and then look for the other's, at least one finds it. */
    saveList: (agentId: string, steps: readonly IdentifiedAction[]): Promise<void> =>
      database.write(async (tx) => {
        await removeListedSteps(tx, agentId);
        const rows = steps.flatMap(({ actionId, digests, inputs }) =>
          digests.map((digest) => ({ agentId, actionId, digest, inputs })),
        );
        if (rows.length === 0) return;
        const insert = tx.insertInto('listed_steps').values(rows);
        await insert.onConflict((conflict) => conflict.doNothing()).execute();
      }),
  };
}

async function describeRequest(request: ActionRequest, view: JobView): Promise<IdenticalAction> {
  const mentioned = await view.mention(request);
  const other = { ...toIdenticalAction(request), actionId: mentioned.id };
  return mentioned.isSameJob ? addRunStart(other, view) : { ...other, citation: citeOtherAction(mentioned) };
}

async function addRunStart(other: IdenticalAction, view: JobView): Promise<IdenticalAction> {
  const run = await view.getRun(other.run);
  if (run === undefined) return other;
  const { pipeline, requester } = run.request;
  return { ...other, runStart: { pipeline: pipeline.name, requester, time: run.startedAt } };
}

/** Returns the other actions with these values that are open, or have completed since a time. */
export async function readIdenticalRequests(
  db: Kysely<Tables>,
  action: IdentifiedAction,
  since: string,
): Promise<ActionRequest[]> {
  return selectIdentical(action, await readRequests(db, [action], since));
}

export async function saveActionDigests(
  tx: Transaction<Tables>,
  draft: DraftState,
  before: DraftState | undefined,
): Promise<void> {
  const requestId = draft.request.draftId;
  const [old, current] = [identifyIndexed(before), identifyIndexed(draft)];
  const hasCompleted = draft.status === 'completed' && before?.status !== 'completed';
  const until = draft.status === 'completed' ? new Date().toISOString() : OPEN;
  if (isDeepStrictEqual(old, current)) {
    if (hasCompleted && current !== undefined)
      await send(tx, tx.updateTable('action_digests').set({ until }).where('requestId', '=', requestId));
    return;
  }
  if (before !== undefined) await send(tx, tx.deleteFrom('action_digests').where('requestId', '=', requestId));
  if (current === undefined) return;
  const rows = current.digests.map((digest) => ({ requestId, digest, inputs: current.inputs, until }));
  await send(tx, tx.insertInto('action_digests').values(rows));
}

export async function removeListedSteps(tx: Transaction<Tables>, agentId: string): Promise<void> {
  await send(tx, tx.deleteFrom('listed_steps').where('agentId', '=', agentId));
}

function identifyIndexed(draft: DraftState | undefined): ActionValuesId | undefined {
  if (draft === undefined || draft.key !== undefined || !mayTakeEffect(draft.status)) return undefined;
  return identifyValues(currentDigest(draft), draft.parsedDigest, draft);
}

interface Match<Found> {
  readonly actionId: string;
  readonly digest: string;
  readonly inputs: string | null;
  readonly found: Found;
}

function selectIdentical<Found>(action: IdentifiedAction, matches: readonly Match<Found>[]): Found[] {
  const identical = matches.filter(
    ({ digest, inputs }) =>
      action.digests.includes(digest) && (inputs === null || action.inputs === null || inputs === action.inputs),
  );
  return [...new Map(identical.map(({ actionId, found }) => [actionId, found])).values()];
}

/** Most actions are like no other, which one statement can tell. */
async function hasAlike(db: Kysely<Tables>, actions: readonly IdentifiedAction[]): Promise<boolean> {
  const ownIds = sql.join(listIds(actions));
  const { rows } = await sql`
    select 1 from action_digests where ${isAlike(actions)} and request_id not in (${ownIds})
    union all select 1 from listed_steps where ${isAlike(actions)} and action_id not in (${ownIds})
    limit 1`.execute(db);
  return rows.length > 0;
}

async function readRequests(
  db: Kysely<Tables>,
  actions: readonly IdentifiedAction[],
  since: string,
): Promise<Match<ActionRequest>[]> {
  const rows = await db
    .selectFrom('action_digests')
    .innerJoin('requests', 'requests.id', 'action_digests.requestId')
    .select(['requestId as actionId', 'digest', 'inputs', 'state'])
    .where(isAlike(actions))
    .where('until', '>=', since)
    .where('requestId', 'not in', listIds(actions))
    .execute();
  return rows.map(({ state, ...row }) => ({ found: JSON.parse(state) as ActionRequest, ...row }));
}

async function readSteps(db: Kysely<Tables>, actions: readonly IdentifiedAction[]): Promise<Match<IdenticalAction>[]> {
  const rows = await db
    .selectFrom('listed_steps')
    .selectAll()
    .where(isAlike(actions))
    .where('actionId', 'not in', listIds(actions))
    .execute();
  if (rows.length === 0) return [];
  const agents = await db
    .selectFrom('agents')
    .select(['id', 'state'])
    .where('id', 'in', [...new Set(rows.map(({ agentId }) => agentId))])
    .execute();
  const matches: Match<IdenticalAction>[] = [];
  for (const { id, state } of agents) {
    const agent = JSON.parse(state) as AgentRecord;
    const own = rows.filter(({ agentId }) => agentId === id);
    const places = new Map((await readPlaces(db, agent, listIds(own))).map((place) => [place.actionId, place]));
    for (const row of own) {
      const found = describeStep(row.actionId, places.get(row.actionId), agent);
      if (found !== undefined) matches.push({ found, ...row });
    }
  }
  return matches;
}

/** Returns undefined for a step that can no longer run. A list that the record lacks is about to be saved there. */
function describeStep(actionId: string, place: StepRowId | undefined, agent: AgentRecord): IdenticalAction | undefined {
  const { spec, stepList, planProgress } = agent;
  if (isAgentClosed(agent)) return undefined;
  const step = { actionId, run: spec.runId, stage: spec.stage.name };
  if (planProgress === undefined || place === undefined) return { ...step, status: 'pending' };
  const isDue =
    planProgress.stop === undefined && place.listId === stepList?.id && isUnfinished(planProgress, place.number);
  return isDue ? { ...step, status: 'approved' } : undefined;
}

/** Many runs can have the same action with other inputs, so the query leaves those out. */
function isAlike(actions: readonly IdentifiedAction[]): RawBuilder<SqlBool> {
  const digests = sql.join(actions.flatMap((action) => action.digests));
  const inputs = new Set(actions.map((action) => action.inputs));
  if (inputs.has(null)) return sql`digest in (${digests})`;
  return sql`digest in (${digests}) and (inputs is null or inputs in (${sql.join([...inputs])}))`;
}

function listIds(actions: readonly { readonly actionId: string }[]): string[] {
  return actions.map(({ actionId }) => actionId);
}
