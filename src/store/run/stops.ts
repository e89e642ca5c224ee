import { sql, type Kysely, type RawBuilder } from 'kysely';
import { isHookCall, subjectOf, type Aimed } from '../../contract/dispatch/subject.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { findToolPauses, pauseKey, resumeCommand, type Pause, type PartTarget } from '../../policy/pause.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import { getActionStopPart, getResumingStep, type StopPart } from '../../policy/stop-holds.ts';
import type { Tables } from '../database/tables.ts';

// The global stop has a pause for each step, because it is lifted step by step. That of agents is lifted last.
const ACTIONS_PAUSE = getResumingStep('approvedActions');
const AGENTS_PAUSE = getResumingStep('agents');

/** The reason why an agent's effects may not start. */
export type Stop =
  | { readonly kind: 'revoked' }
  /** An agent of the run reported a finding, and waits for people to decide whether to continue. */
  | { readonly kind: 'finding'; readonly by: string }
  | {
      readonly kind: 'paused';
      readonly what: 'everything' | 'executor' | 'run' | 'agent' | 'tool';
      readonly by: string;
      readonly since: string;
      readonly reason: string;
      /** The command that ends the pause. */
      readonly resume: string;
    }
  /** The deadline of a request passed without a decision, and the run waits for one. */
  | { readonly kind: 'overdue'; readonly requestId: string };

/** Selects agents that reported a finding and wait for people to decide whether to continue. */
export const WITH_FINDING = sql<boolean>`status = 'PAUSED' and asking_about = 'finding'`;

/** Selects the pauses of single tools and kinds. They may be patterns, so no key finds them. */
export const IS_TOOL_PAUSE = sql<boolean>`what like 'tool/%'`;

interface StopRow {
  readonly what: string;
  readonly by: string;
  readonly since: string;
  readonly reason: string;
}

/** The agent whose effect or program is checked. */
export interface StopSubject {
  readonly run: string;
  readonly agent: string;
  /** The kind and the target of an effect. */
  readonly kind?: string | undefined;
  readonly target?: Aimed['target'];
  /** The ID of an action, which says until when a global stop holds it. */
  readonly id?: string;
  /** Says that for anything else. Default: `approvedActions`. */
  readonly part?: StopPart;
}

type NamedTarget = readonly [Extract<Stop, { kind: 'paused' }>['what'], PartTarget];

/** Returns the pauses that would hold an effect, the widest first. Only those that name it hold the call of a hook. */
function listPauseTargets({ run, agent, kind, target }: StopSubject, keys: readonly string[]): NamedTarget[] {
  const effect = kind === undefined ? undefined : { kind, target };
  const isHook = effect !== undefined && isHookCall(effect);
  const subjects = new Set(effect === undefined ? [] : [...(isHook ? [] : [effect.kind]), subjectOf(effect)]);
  const general: NamedTarget[] = [
    ['executor', { scope: 'executors' }],
    ['tool', { scope: 'tool' }],
  ];
  return [
    ...(isHook ? [] : general),
    ['run', { scope: 'run', run }],
    ['agent', { scope: 'agent', agent }],
    ...[...subjects]
      .flatMap((subject) => findToolPauses(keys, subject, agent))
      .map((pause): NamedTarget => ['tool', pause]),
  ];
}

/** Returns the most severe stop: a revocation, then a finding, then the widest pause, then an overdue request. */
export async function findEffectStop(db: Kysely<Tables>, subject: StopSubject): Promise<Stop | undefined> {
  const { run } = subject;
  const keys = [ACTIONS_PAUSE, AGENTS_PAUSE, ...listPauseTargets(subject, []).map(([, target]) => pauseKey(target))];
  const rows = await readStopRows(db, subject, sql`what in (${sql.join(keys)}) or ${IS_TOOL_PAUSE}`);
  const targets = listPauseTargets(
    subject,
    rows.map(({ what }) => what),
  );
  if (rows.some(({ what }) => what === 'revoked')) return { kind: 'revoked' };
  const finding = rows.find(({ what }) => what === 'finding');
  if (finding !== undefined) return { kind: 'finding', by: finding.by };
  const findPause = (key: string): Pause | undefined => {
    const row = rows.find(({ what }) => what === key);
    return row && { by: row.by, since: row.since, reason: row.reason };
  };
  // Only before the last step does it matter who has approved an action.
  const everything =
    findPause(ACTIONS_PAUSE) ??
    (findPause(AGENTS_PAUSE) && findPause(getResumingStep(await readStopPart(db, subject))));
  if (everything !== undefined) {
    return { kind: 'paused', what: 'everything', ...everything, resume: resumeCommand({ scope: 'everything' }) };
  }
  for (const [what, target] of targets) {
    const pause = findPause(pauseKey(target));
    if (pause !== undefined) return { kind: 'paused', what, ...pause, resume: resumeCommand(target) };
  }
  const requestId = rows.some(({ what }) => what === 'overdue')
    ? (await findBlockingRequests(db, [run])).get(run)
    : undefined;
  return requestId === undefined ? undefined : { kind: 'overdue', requestId };
}

async function readStopPart(db: Kysely<Tables>, { id, part = 'approvedActions' }: StopSubject): Promise<StopPart> {
  if (id === undefined) return part;
  const row = await db.selectFrom('requests').select('state').where('id', '=', id).executeTakeFirst();
  // A call that the rules allow is only stored with its claim.
  return row === undefined ? 'allowedActions' : getActionStopPart(JSON.parse(row.state) as RequestState);
}

/** Returns whether an agent's program must end or halt. */
export async function findProgramStop(
  db: Kysely<Tables>,
  subject: StopSubject,
): Promise<'revoked' | 'halted' | undefined> {
  const { run, agent } = subject;
  const keys = [pauseKey({ scope: 'run', run }), pauseKey({ scope: 'agent', agent })];
  const rows = await readStopRows(db, subject, sql`what in (${sql.join([AGENTS_PAUSE, ...keys])})`);
  if (rows.some(({ what }) => what === 'revoked')) return 'revoked';
  // An overdue request stops effects and new stages, but not running programs.
  return rows.some(({ what }) => what !== 'overdue') ? 'halted' : undefined;
}

/** Reads everything that can stop an agent in a run, including the pauses that meet a condition. */
async function readStopRows(
  db: Kysely<Tables>,
  { run, agent }: StopSubject,
  pauses: RawBuilder<unknown>,
): Promise<StopRow[]> {
  // Literal conditions, because databases do not use a partial index for parameters.
  const { rows } = await sql<StopRow>`
    select 'revoked' as what, '' as "by", time as since, '' as reason from ledger
      where run = ${run} and agent = ${agent} and type = 'agent.revoked'
    union all select 'revoked', '', revoked_at, '' from trust where agent = ${agent} and revoked_at is not null
    union all select 'finding', agent, '', '' from agents where run = ${run} and ${WITH_FINDING}
    union all select what, "by", since, reason from pauses where ${pauses}
    union all select 'overdue', '', '', '' from requests
      where run = ${run} and status = 'suspended' and ended = 0`.execute(db);
  return rows;
}

/**
 * Finds the overdue request for which each run waits. Any program can name a run in a request, so only requests by the
 * run's own stages and agents count.
 */
export async function findBlockingRequests(
  db: Kysely<Tables>,
  runs: readonly string[],
): Promise<ReadonlyMap<string | null, string>> {
  const overdue = await db
    .selectFrom('requests')
    .leftJoin('proposals', 'proposals.draftId', 'requests.id')
    .select(['requests.id', 'requests.run', 'proposals.agentId'])
    .where('requests.run', 'in', runs)
    .where('requests.ended', '=', 0)
    .where('requests.status', '=', 'suspended')
    .orderBy('requests.id')
    .execute();
  if (overdue.length === 0) return new Map();
  const named = [...new Set(overdue.map(({ run }) => run ?? ''))];
  const stages = await db.selectFrom('runs').select('state').where('id', 'in', named).execute();
  const agents = await db.selectFrom('agents').select('state').where('run', 'in', named).execute();
  const asked = new Set(
    [
      ...stages.flatMap(({ state }) => (JSON.parse(state) as Pick<RunRecord, 'stages'>).stages),
      ...agents.map(({ state }) => JSON.parse(state) as AgentRecord),
    ].map(({ requestId }) => requestId),
  );
  return new Map(overdue.flatMap(({ id, run, agentId }) => (agentId !== null || asked.has(id) ? [[run, id]] : [])));
}
