import { sql, type Kysely, type Migration } from 'kysely';
import { tryParseJson } from '../../../contract/json.ts';
import { readPages } from '../../operations/pages.ts';

interface Row {
  readonly id: string;
  readonly run: string;
  readonly state: string;
}

interface Step {
  readonly title: string;
  readonly action: { readonly kind: string };
}

interface Listed {
  readonly step: Step;
  readonly actionId: string;
}

interface Progress {
  readonly requestId: string;
  readonly skip: readonly number[];
  readonly lastDone: number;
  readonly passedOver?: readonly number[];
  readonly stop?: { readonly step: number };
}

interface EarlierPlan extends Progress {
  readonly actionIds: readonly string[];
  readonly unredacted?: Readonly<Record<number, Step['action']>>;
}

interface StoredList {
  readonly steps: readonly Listed[];
  readonly knownIds?: readonly string[];
}

const LISTS = ['stepList', 'nextList', 'revisedList'] as const;

interface StoredAgent extends Partial<Record<(typeof LISTS)[number], StoredList>> {
  readonly planProgress?: Progress;
  readonly earlierPlans?: readonly EarlierPlan[];
}

interface StoredRequest {
  readonly question?: { readonly approval: { readonly action: { readonly payload: { readonly steps?: Step[] } } } };
}

const SCHEMA = [
  sql`create table plan_steps (
    list_id text not null, number bigint not null, run text not null, action_id text not null, content text not null,
    primary key (list_id, number)
  )`,
  sql`create index plan_steps_by_action on plan_steps (action_id)`,
  sql`create index plan_steps_by_run on plan_steps (run)`,
  sql`create table known_actions (
    list_id text not null, action_id text not null, run text not null, primary key (list_id, action_id)
  )`,
  sql`create index known_actions_by_run on known_actions (run)`,
  sql`create table plan_approvals (
    request_id text not null, number bigint not null, content text not null, primary key (request_id, number)
  )`,
];

/** Moves the steps of each plan out of its agent's record, which every step reads and writes. */
export const planSteps: Migration = {
  async up(db: Kysely<unknown>) {
    for (const statement of SCHEMA) await statement.execute(db);
    const read = async (last?: Row): Promise<Row[]> => {
      const query = sql<Row>`select id, run, state from agents
        where id > ${last?.id ?? ''} and state like '%"stepList":{%' order by id limit 50`;
      return (await query.execute(db)).rows;
    };
    for await (const page of readPages(read)) for (const row of page) await moveSteps(db, row);
  },
};

async function moveSteps(db: Kysely<unknown>, { id, run, state }: Row): Promise<void> {
  const agent = tryParseJson(state) as StoredAgent | undefined;
  if (agent?.stepList === undefined) return;
  const insert = async (listId: string, steps: readonly Listed[]): Promise<void> => {
    const rows = steps.map(
      (each, at) => sql`(${listId}, ${at + 1}, ${run}, ${each.actionId}, ${JSON.stringify(each)})`,
    );
    if (rows.length === 0) return;
    await sql`insert into plan_steps (list_id, number, run, action_id, content) values ${sql.join(rows)}`.execute(db);
  };

  const moved: Record<string, unknown> = { ...agent };
  for (const name of LISTS) {
    if (agent[name] === undefined) continue;
    const { steps, knownIds, ...head } = agent[name];
    const listId = `${id}/${name}`;
    await insert(listId, steps);
    for (const actionId of new Set(knownIds))
      await sql`insert into known_actions (list_id, action_id, run) values (${listId}, ${actionId}, ${run})`.execute(
        db,
      );
    moved[name] = { ...head, id: listId, count: steps.length, ...(knownIds && { knownSet: listId }) };
  }
  const earlierPlans: unknown[] = [];
  for (const plan of agent.earlierPlans ?? []) {
    const { actionIds: _actionIds, unredacted: _unredacted, ...progress } = plan;
    const listId = `${id}/${plan.requestId}`;
    await insert(listId, await readEarlierSteps(db, plan));
    earlierPlans.push({ ...progress, listId });
  }
  if (agent.earlierPlans !== undefined) moved['earlierPlans'] = earlierPlans;
  if (agent.planProgress !== undefined)
    moved['planProgress'] = completeProgress(agent.planProgress, agent.stepList.steps);
  await sql`update agents set state = ${JSON.stringify(moved)} where id = ${id}`.execute(db);
}

/** Only its request has the steps of an earlier plan. Those that the plan didn't reach never had an action. */
async function readEarlierSteps(
  db: Kysely<unknown>,
  { requestId, actionIds, unredacted }: EarlierPlan,
): Promise<Listed[]> {
  const { rows } = await sql<{ state: string }>`select state from requests where id = ${requestId}`.execute(db);
  const request = tryParseJson(rows[0]?.state ?? '') as StoredRequest | undefined;
  return (request?.question?.approval.action.payload.steps ?? []).map((step, index) => ({
    step: { ...step, action: unredacted?.[index + 1] ?? step.action },
    actionId: actionIds[index] ?? `${requestId}/${index + 1}`,
    proposalName: '',
    duplicateOf: [],
  }));
}

/** Adds what a plan under way has so far looked up in its list. */
function completeProgress(progress: Progress, steps: readonly Listed[]): object {
  const { skip, lastDone, passedOver = [], stop } = progress;
  if (stop !== undefined) return { ...progress, stop: { ...stop, title: steps[stop.step - 1]?.step.title ?? '' } };

  const ticked = steps.map((each, at) => ({ ...each, number: at + 1 })).filter(({ number }) => !skip.includes(number));
  const servers = new Map<string, { lastCall: string; passedOver: number | undefined }>();
  for (const { step, actionId, number } of ticked.filter((each) => each.number <= lastDone)) {
    const [server = '', tool] = step.action.kind.split('/');
    const first = servers.get(server)?.passedOver ?? (passedOver.includes(number) ? number : undefined);
    if (tool !== undefined) servers.set(server, { lastCall: actionId, passedOver: first });
  }
  return { ...progress, servers: Object.fromEntries(servers), due: ticked.find(({ number }) => number > lastDone) };
}
