import { sql } from 'kysely';
import type { DispatchOutcome } from '../../contract/dispatch/dispatch.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { getTool } from '../../policy/call/call-request.ts';
import { adviseOnUnknown } from '../../policy/call/unknown-groups.ts';
import { toDispatchOutcome } from '../../policy/dispatch/draft-state.ts';
import { adviseOnSettings, findSentAt } from '../../policy/dispatch/unknown-text.ts';
import { HAS_UNKNOWN_OUTCOME } from '../approval/request-lists.ts';
import type { Database } from '../database/database.ts';

/** An unknown outcome that has kept a duplicate call from running. */
export interface BlockingCall {
  readonly id: string;
  readonly agent: string;
  readonly tool: string;
  readonly title: string;
  readonly error: string;
  readonly since: string;
  readonly blockedAt: string;
}

// The answer of an activity must stay below 2 MB.
const MAX_UNKNOWNS = 200;

/** The actions whose outcome is unknown. */
export function createUnknownCalls(database: Database) {
  /** Lists those that block an agent, then the newest. */
  async function list(): Promise<DispatchOutcome[]> {
    const rows = await database.read((db) =>
      db
        .selectFrom('requests')
        .leftJoin('tool_calls', 'tool_calls.id', 'requests.id')
        .select(['state', 'blockedAt'])
        .where(sql<boolean>`requests.ended = 0`)
        .where(HAS_UNKNOWN_OUTCOME)
        .orderBy((eb) => eb('blockedAt', 'is', null))
        .orderBy('createdAt', 'desc')
        .orderBy('requests.id', 'desc')
        .limit(MAX_UNKNOWNS)
        .execute(),
    );
    return rows.flatMap(({ state, blockedAt }) => toUnknown(JSON.parse(state) as RequestState, blockedAt) ?? []);
  }

  return {
    list,

    async listBlocking(): Promise<BlockingCall[]> {
      return (await list()).flatMap(
        ({ draftId: id, agent, tool = '', title = '', error = '', startedAt, blockedAt }) =>
          blockedAt === undefined ? [] : [{ id, agent, tool, title, error, since: startedAt ?? blockedAt, blockedAt }],
      );
    },

    /** Returns whether a step that this plan has set aside may still need an answer. */
    async hasSetAside(planId: string): Promise<boolean> {
      const newest = await list();
      return newest.length === MAX_UNKNOWNS || newest.some(({ setAside }) => setAside?.planId === planId);
    },

    /** Saves that a duplicate call could not run. The first time stays. */
    async markBlocking(id: string): Promise<void> {
      const blockedAt = new Date().toISOString();
      await database.write((tx) =>
        tx.updateTable('tool_calls').set({ blockedAt }).where('id', '=', id).where('blockedAt', 'is', null).execute(),
      );
    },
  };
}

function toUnknown({ draft, question }: RequestState, blockedAt: string | null): DispatchOutcome | undefined {
  if (draft === undefined) return undefined;
  const outcome = toDispatchOutcome(draft, question !== undefined);
  const { call, begunAtMs, step, isSetAside } = draft;
  if (call === undefined) {
    const setAside = isSetAside && step && { planId: step.planId, step: step.number, item: step.item ?? '' };
    const details = omitUndefined({ startedAt: findSentAt(draft), advice: adviseOnSettings(draft), setAside });
    return { ...outcome, ...details };
  }
  return {
    ...outcome,
    tool: getTool(draft),
    title: call.question.title,
    ...omitUndefined({
      startedAt: begunAtMs === undefined ? undefined : new Date(begunAtMs).toISOString(),
      blockedAt: blockedAt ?? undefined,
      advice: begunAtMs === undefined ? undefined : adviseOnUnknown(draft, call.folder !== ''),
    }),
  };
}
