import { sql } from 'kysely';
import type { Action } from '../../contract/action.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { OpenItem, PeriodReport } from '../../contract/period-report.ts';
import { eligibleApproversWithoutVote } from '../../policy/approval/deadline.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isEnded } from '../../policy/approval/state.ts';
import { DecisionCounter } from '../../policy/period-report.ts';
import { redactSecrets } from '../../values/secrets.ts';
import type { Database } from '../database/database.ts';
import { createPauses } from '../run/pauses.ts';
import { createStandingApprovals } from '../standing-approvals.ts';
import { PAGE, readPages } from './pages.ts';

interface Row {
  readonly id: string;
  readonly decidedAt: string | null;
  readonly state: string;
}

/** Reports the decisions from `since` to before `until`. Retention keeps the fields that this reads. */
export async function readPeriodReport(database: Database, since: string, until: string): Promise<PeriodReport> {
  const counter = new DecisionCounter(Date.parse(since), Date.parse(until));
  const open: OpenItem[] = [];
  const counted = new Set<string>();
  const readOpen = (last?: Row): Promise<Row[]> =>
    database.read((db) =>
      db
        .selectFrom('requests')
        .select(['id', 'decidedAt', 'state'])
        .where(sql<boolean>`ended = 0`)
        .where('id', '>', last?.id ?? '')
        .orderBy('id')
        .limit(PAGE)
        .execute(),
    );
  const readDecided = (last?: Row): Promise<Row[]> =>
    database.read((db) =>
      db
        .selectFrom('requests')
        .select(['id', 'decidedAt', 'state'])
        // Databases do not infer this condition of the partial index from the next one.
        .where('decidedAt', 'is not', null)
        .where(sql<boolean>`(decided_at, id) > (${last?.decidedAt ?? since}, ${last?.id ?? ''})`)
        .orderBy('decidedAt')
        .orderBy('id')
        .limit(PAGE)
        .execute(),
    );
  // Open requests come first, so that one that ends in the meantime is not missed.
  for (const read of [readOpen, readDecided]) {
    for await (const page of readPages<Row>(read)) {
      for (const row of page.filter(({ id }) => !counted.has(id))) {
        const state = JSON.parse(row.state) as RequestState;
        counter.add(state, kindOf(state));
        if (read !== readOpen) continue;
        counted.add(row.id);
        open.push(describeRequest(state));
      }
    }
  }
  const all = [...open, ...(await listOtherOpen(database))].sort(
    (one, other) => Date.parse(one.since) - Date.parse(other.since),
  );
  return { since, until, people: counter.listPeople(), kinds: counter.listKinds(), open: all };
}

/** Names a tool as approval rules and limits do. */
function kindOf({ question, draft }: RequestState): string {
  const action: Action | undefined = question?.approval.action ?? draft?.request.action;
  const tool = action?.target['tool'];
  return action?.kind === TOOL_CALL && typeof tool === 'string' ? `tool:${tool}` : (action?.kind ?? '');
}

function describeRequest(state: RequestState): OpenItem {
  const { requestId: id, question, draft, createdAtMs } = state;
  const title =
    question?.subject.title ?? (draft?.step && redactSecrets(draft.step.title)) ?? draft?.request.title ?? '';
  const item = { id, kind: kindOf(state), title, since: new Date(createdAtMs).toISOString() };
  if (question !== undefined && !isEnded(question.approval)) {
    const { approval } = question;
    const people = eligibleApproversWithoutVote(approval).join(', ');
    return {
      type: 'request',
      ...item,
      detail: `${approval.status === 'suspended' ? 'overdue; ' : ''}waits for ${people}`,
    };
  }
  if (draft?.status === 'needs_reconciliation' || draft?.restoredFrom !== undefined)
    return { type: 'unknown outcome', ...item, detail: 'waits for an operator' };
  return { type: 'action', ...item, detail: [draft?.status, draft?.deferred?.result].filter(Boolean).join(', ') };
}

async function listOtherOpen(database: Database): Promise<OpenItem[]> {
  const runs = await database.read((db) =>
    db
      .selectFrom('runs')
      .select(['id', 'pipeline', 'startedAt'])
      .where('endedAt', 'is', null)
      .where('isDry', 'is', null)
      .execute(),
  );
  const pauses = await createPauses(database).list();
  const approvals = await createStandingApprovals(database).list({ liveAt: new Date().toISOString() });
  return [
    ...runs.map(({ id, pipeline, startedAt }): OpenItem => ({
      type: 'run',
      id,
      kind: '',
      title: pipeline,
      since: startedAt,
      detail: '',
    })),
    ...pauses.map(({ scope, run, agent, tool, reason, since, by }): OpenItem => ({
      type: 'pause',
      id: run ?? agent ?? scope,
      kind: tool ?? '',
      title: reason,
      since,
      detail: `by ${by}`,
    })),
    ...approvals.map(({ id, scope, reason, grantedAt, uses, maxUses, expiresAt }): OpenItem => ({
      type: 'standing approval',
      id,
      kind: scope.kinds.join(' '),
      title: reason,
      since: grantedAt,
      detail: `${uses} of ${maxUses} uses, until ${expiresAt}`,
    })),
  ];
}
