// The steps of an agent's lists. The rows of a list never change, so they can be read without a lock on its agent.
import type { Kysely, Transaction } from 'kysely';
import type { AgentLifecycle } from '../../policy/agent/agent-lifecycle.ts';
import type { AgentRecord, PlannedAgent } from '../../policy/agent/record.ts';
import { findDueNumber } from '../../policy/plan/progress.ts';
import type { ListedStep, ListHead, SavedList } from '../../policy/plan/state.ts';
import type { Database } from '../database/database.ts';
import { send } from '../database/pipeline.ts';
import type { Tables } from '../database/tables.ts';
import { findUnapprovedList } from '../../policy/plan/replan.ts';
import { createPlanWorkQueries } from './plan-work.ts';
import { PAGE } from '../operations/pages.ts';

export interface StepRowId {
  readonly listId: string;
  readonly number: number;
  readonly actionId: string;
}

export function createPlanStepQueries(database: Database) {
  const listSteps = (listId: string): Promise<ListedStep[]> => database.read((db) => readSteps(db, listId));
  const addSteps = async (head: ListHead | undefined): Promise<SavedList | undefined> =>
    head && { ...head, steps: await listSteps(head.id) };

  return {
    ...createPlanWorkQueries(database),
    listSteps,

    getUnapprovedList: (agent: AgentRecord): Promise<SavedList | undefined> => addSteps(findUnapprovedList(agent)),

    /** Reads whole lists, so it isn't for anything that happens at each step. */
    async withSteps(agent: AgentRecord): Promise<PlannedAgent> {
      return { ...agent, stepList: await addSteps(agent.stepList), nextList: await addSteps(agent.nextList) };
    },

    /** Returns those of these actions that are steps of the stage's latest plan, or of an earlier one. */
    async findSteps(agent: AgentRecord, actionIds: readonly string[]): Promise<StepRowId[]> {
      return actionIds.length === 0 ? [] : database.read((db) => readPlaces(db, agent, actionIds));
    },
  };
}

async function readSteps(db: Kysely<Tables>, listId: string): Promise<ListedStep[]> {
  const rows = await selectList(db, listId).select('content').orderBy('number').execute();
  return rows.map(({ content }) => JSON.parse(content) as ListedStep);
}

export async function readPlaces(
  db: Kysely<Tables>,
  { earlierPlans = [], stepList }: AgentRecord,
  actionIds: readonly string[],
): Promise<StepRowId[]> {
  if (stepList === undefined) return [];
  return db
    .selectFrom('plan_steps')
    .select(['listId', 'number', 'actionId'])
    .where('actionId', 'in', actionIds)
    .where('listId', 'in', [...earlierPlans.map(({ listId }) => listId), stepList.id])
    .execute();
}

function selectList(db: Kysely<Tables>, listId: string) {
  return db.selectFrom('plan_steps').where('listId', '=', listId);
}

/** Writes the lists that a change has made. Returns its record with a copy of the step that is due now. */
export async function saveSteps(tx: Transaction<Tables>, { agent, lists }: AgentLifecycle): Promise<AgentRecord> {
  for (const { id: listId, steps, knownIds = [] } of lists) {
    const rows = steps.map((listed, index) => ({
      listId,
      number: index + 1,
      run: agent.spec.runId,
      actionId: listed.actionId,
      content: JSON.stringify(listed),
    }));
    if (rows.length > 0) await send(tx, tx.insertInto('plan_steps').values(rows));
    // A statement has a limit of parameters, and a run may continue many long ones.
    for (let start = 0; start < knownIds.length; start += PAGE) {
      const known = knownIds
        .slice(start, start + PAGE)
        .map((actionId) => ({ listId, actionId, run: agent.spec.runId }));
      await send(tx, tx.insertInto('known_actions').values(known));
    }
  }

  const { stepList, planProgress } = agent;
  const number = findDueNumber(agent);
  if (stepList === undefined || planProgress === undefined || planProgress.due?.number === number) return agent;
  const { due: _due, ...progress } = planProgress;
  if (number === undefined) return { ...agent, planProgress: progress };
  const row = selectList(tx, stepList.id).select('content').where('number', '=', number);
  const listed = JSON.parse((await row.executeTakeFirstOrThrow()).content) as ListedStep;
  return { ...agent, planProgress: { ...progress, due: { ...listed, number } } };
}
