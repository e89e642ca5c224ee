import type { Kysely } from 'kysely';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { LayerView, LimitView } from '../../contract/dispatch/limits.ts';
import { includesSubject, namesSubject } from '../../contract/dispatch/subject.ts';
import type { LedgerFact } from '../../contract/ledger.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { describeLimiter } from '../../policy/dispatch/limiter-view.ts';
import { resetLimiter, secondsUntil } from '../../policy/dispatch/limits.ts';
import { parsePauseKey } from '../../policy/pause.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';
import { appendFacts } from '../ledger.ts';
import {
  toAgentScope,
  ALL_CALLS,
  findProviderPauseEndMs,
  type LimitTerms,
  lockLimiterScopes,
  parseProviderPauseKey,
  pauseProvider,
  type ProviderPause,
  getLimiterState,
  readLimiterStates,
  saveLimiterState,
} from './permits.ts';
import type { LimiterState } from '../../policy/dispatch/limiter-state.ts';

/** Selects calls by tool and agent. A missing field selects all. */
export interface LimiterChoice {
  readonly tool?: string | undefined;
  readonly agent?: string | undefined;
}

/** The limits that an operator resets, and the reason. */
export interface ResetOrder extends LimiterChoice {
  readonly by: string;
  readonly reason: string;
  readonly now: string;
}

/** Shows and resets limits. Calls are checked in the transaction of their claim. */
export type Limiters = ReturnType<typeof createLimitControls>;

export function createLimitControls(database: Database) {
  return {
    /** Saves a pause that a provider requested from an action that hasn't ended yet. */
    pauseProvider: (pause: ProviderPause): Promise<void> => database.write((tx) => pauseProvider(tx, pause)),

    findProviderPauseEndMs: (call: Pick<ProviderPause, 'tool' | 'provider'>): Promise<number | undefined> =>
      database.read((db) => findProviderPauseEndMs(db, call)),

    /** Returns the layers that count uses, of all calls together and of each agent. */
    async listUsage({ limits, perAgent }: LimitTerms, nowMs: number): Promise<LimitView[]> {
      if (limits === undefined && perAgent === undefined) return [];
      const rows = await database.read((db) => db.selectFrom('limiters').selectAll().execute());
      return rows.flatMap(({ scope, state }) =>
        describeLimiter(
          { limits: scope === ALL_CALLS ? limits : perAgent, state: JSON.parse(state) as LimiterState },
          [],
          nowMs,
        )
          .filter(({ used }) => used !== undefined)
          .map((view) => ({ scope, ...view })),
      );
    },

    /**
     * Returns the shared layers, followed by the layers of agents that delay calls, or by all layers of a selected agent.
     * Layers of single tools are included for `tools`.
     */
    async listActiveLimits({
      limits,
      perAgent,
      tools: kinds,
      agent,
      now,
    }: LimitTerms & {
      tools: readonly string[];
      agent?: string | undefined;
      now: string;
    }): Promise<readonly LimitView[]> {
      const nowMs = Date.parse(now);
      return database.read(async (db) => {
        const chosen = agent === undefined ? undefined : toAgentScope(agent);
        const rows = await db.selectFrom('limiters').select('scope').execute();
        const paused = (await listPauseLayers(db)).filter(
          ({ tool }) => tool === null || includesSubject(kinds, tool) || kinds.some((kind) => namesSubject(tool, kind)),
        );
        const known = new Set([...rows, ...paused].map(({ scope }) => scope));
        const agents = [...known].filter((scope) => scope !== ALL_CALLS).sort();
        const scopes = [ALL_CALLS, ...(chosen === undefined ? agents : [chosen])];
        const states = await readLimiterStates(db, scopes);
        const layers = scopes.flatMap((scope) => {
          const limiter = { limits: scope === ALL_CALLS ? limits : perAgent, state: getLimiterState(states, scope) };
          const used = Object.keys(limiter.state.tools).filter((tool) => includesSubject(kinds, tool));
          // Each tool has its own layers, so their kind has none.
          const shown = [...new Set([...kinds, ...used])].filter((tool) => tool !== TOOL_CALL);
          const views = describeLimiter(limiter, shown, nowMs).map((view) => ({ scope, ...view }));
          return [
            ...paused.filter((pause) => pause.scope === scope),
            ...(scope === ALL_CALLS || scope === chosen ? views : views.filter(isDelayingCalls)),
          ];
        });
        const holds = await db
          .selectFrom('limiter_holds')
          .selectAll()
          .where('until', '>', now)
          .orderBy('tool')
          .execute();
        const held = holds
          .map(({ tool: key, ...hold }) => ({ ...hold, ...parseProviderPauseKey(key) }))
          .filter(({ tool: kind }) => kinds.includes(kind))
          .map(({ until, ...hold }): LimitView => {
            const retryInSeconds = secondsUntil(Date.parse(until), nowMs);
            return { scope: ALL_CALLS, layer: 'hold', state: 'waiting', retryInSeconds, ...hold };
          });
        return [...held, ...layers];
      });
    },

    /**
     * Resets the cooldown, circuit breaker and provider pauses of one tool, or every layer. An operator's pause stays.
     * Applies to all agents unless one is selected.
     */
    async resetLimits(order: ResetOrder): Promise<void> {
      const { tool: kind, agent } = order;
      await database.write(async (tx) => {
        const known = await tx.selectFrom('limiters').select('scope').execute();
        const scopes = agent === undefined ? [ALL_CALLS, ...known.map(({ scope }) => scope)] : [toAgentScope(agent)];
        const distinct = [...new Set(scopes)];
        await lockLimiterScopes(database, tx, distinct);
        const states = await readLimiterStates(tx, distinct);
        for (const scope of distinct)
          await saveLimiterState(tx, scope, resetLimiter(getLimiterState(states, scope), kind));
        if (agent === undefined) {
          const held = await tx.selectFrom('limiter_holds').select('tool').execute();
          const keys = held.map((hold) => hold.tool);
          const freed = kind === undefined ? keys : keys.filter((key) => parseProviderPauseKey(key).tool === kind);
          if (freed.length > 0) await tx.deleteFrom('limiter_holds').where('tool', 'in', freed).execute();
        }
        await appendFacts(database, tx, [createResetFact(order)]);
      });
    },
  };
}

// The ledger run with operators' changes of limits.
const LIMITS_RUN = 'limits';

function createResetFact({ tool: kind, agent, by, reason, now }: ResetOrder): LedgerFact {
  const type = 'limits.reset';
  const entryId = [LIMITS_RUN, type, now, by, kind, agent].join('/');
  const body = { by, reason, ...omitUndefined({ tool: kind }) };
  return { entryId, run: LIMITS_RUN, agent: agent ?? null, type, time: now, body };
}

/** Returns the pauses of tools and agents as layers. */
async function listPauseLayers(db: Kysely<Tables>): Promise<LimitView[]> {
  const rows = await db.selectFrom('pauses').selectAll().orderBy('what').execute();
  return rows.flatMap(({ what, ...pause }) => {
    const target = parsePauseKey(what);
    if (target?.scope !== 'tool' && target?.scope !== 'agent') return [];
    const scope = target.agent === undefined ? ALL_CALLS : toAgentScope(target.agent);
    const kind = target.scope === 'tool' ? (target.tool ?? null) : null;
    return [{ scope, layer: 'pause', tool: kind, state: 'paused', retryInSeconds: null, ...pause }];
  });
}

function isDelayingCalls({ state }: LayerView): boolean {
  return state === 'waiting' || state === 'open' || state === 'probing';
}
