import { isDeepStrictEqual } from 'node:util';
import type { Kysely, Transaction } from 'kysely';
import type { LimitAlert, LimitAnswer, Limits } from '../../contract/dispatch/limits.ts';
import type { PermitOutcome } from '../../policy/dispatch/breaker.ts';
import { type LimiterState, NEW_LIMITER } from '../../policy/dispatch/limiter-state.ts';
import { acquirePermit, getBreakerVersion, type Limiter, recordCallResult } from '../../policy/dispatch/limits.ts';
import type { Database } from '../database/database.ts';
import type { Tables } from '../database/tables.ts';

/** The configured limits: for all calls together, and for each agent. Undefined if there are none. */
export interface LimitTerms {
  readonly limits: Limits | undefined;
  readonly perAgent: Limits | undefined;
}

export interface PermitRequest extends LimitTerms {
  readonly tool: string;
  /** The provider of the call if its tool has several. */
  readonly provider?: string | undefined;
  readonly agent: string;
  /** A unique name for the permit. */
  readonly lease: string;
  readonly now: string;
}

export interface PermitResult {
  readonly answer: LimitAnswer;
  readonly alerts: readonly LimitAlert[];
}

export interface Settled extends LimitTerms {
  readonly lease: string;
  readonly outcome: PermitOutcome;
  readonly now: string;
}

/** A pause that a provider requested. `provider` is set only if the tool has several providers. */
export interface ProviderPause {
  readonly tool: string;
  readonly provider?: string | undefined;
  readonly until: string;
  readonly reason: string;
}

/** The scope of all calls together. */
export const ALL_CALLS = 'all';

/**
 * Checks every limiter of a call in the transaction that starts it, and reserves the permits. A refusal only saves a
 * thermal pause that it started. The limiters stay locked until the transaction ends.
 */
export async function requestRateLimitPermit(
  database: Database,
  tx: Transaction<Tables>,
  request: PermitRequest,
): Promise<PermitResult> {
  const { tool: kind, lease, now } = request;
  const asked = Object.entries({ [ALL_CALLS]: request.limits, [toAgentScope(request.agent)]: request.perAgent }).filter(
    ([, limits]) => limits !== undefined,
  );
  const scopes = asked.map(([scope]) => scope);
  await lockLimiterScopes(database, tx, scopes);
  const states = await readLimiterStates(tx, scopes);
  const limiters = asked.map(([scope, limits]) => ({ scope, limits, state: getLimiterState(states, scope) }));

  const call = { kind, lease, heldUntilMs: await findProviderPauseEndMs(tx, request) };
  const acquired = acquirePermit(limiters, call, Date.parse(now));
  for (const [index, { scope, state }] of acquired.limiters.entries()) {
    if (!isDeepStrictEqual(state, limiters[index]?.state)) await saveLimiterState(tx, scope, state);
    if (acquired.answer.kind !== 'granted') continue;
    await tx
      .insertInto('limiter_leases')
      .values({ scope, lease, tool: kind, epoch: getBreakerVersion(state, kind), grantedAt: now })
      .execute();
  }
  return { answer: acquired.answer, alerts: acquired.alerts };
}

/** Records the result of a call in all scopes of its permit. Only the first settlement finds the permit. */
export async function settleRateLimitPermit(
  database: Database,
  tx: Transaction<Tables>,
  { limits, perAgent, lease, outcome, now }: Settled,
): Promise<readonly LimitAlert[]> {
  const granted = await tx.selectFrom('limiter_leases').select('scope').where('lease', '=', lease).execute();
  if (granted.length === 0) return [];
  const scopes = granted.map(({ scope }) => scope);
  await lockLimiterScopes(database, tx, scopes);
  // Another process may have settled the call in the meantime.
  const ended = await tx
    .deleteFrom('limiter_leases')
    .where('lease', '=', lease)
    .returning(['scope', 'tool', 'epoch'])
    .execute();
  const states = await readLimiterStates(tx, scopes);

  const alerts = new Set<LimitAlert>();
  for (const { scope, tool: kind, epoch } of ended) {
    const limiter: Limiter = { limits: scope === ALL_CALLS ? limits : perAgent, state: getLimiterState(states, scope) };
    const settled = recordCallResult(limiter, { kind, lease, epoch, outcome }, Date.parse(now));
    if (!isDeepStrictEqual(settled.state, limiter.state)) await saveLimiterState(tx, scope, settled.state);
    for (const alert of settled.alerts) alerts.add(alert);
  }
  return [...alerts];
}

/** Pauses calls to a provider, independent of the configured limits. The longest pause counts. */
export async function pauseProvider(tx: Transaction<Tables>, { until, reason, ...held }: ProviderPause): Promise<void> {
  await tx
    .insertInto('limiter_holds')
    .values({ tool: toProviderPauseKey(held), until, reason })
    .onConflict((conflict) =>
      conflict
        .column('tool')
        .doUpdateSet((eb) => ({ until: eb.ref('excluded.until'), reason: eb.ref('excluded.reason') }))
        .whereRef('excluded.until', '>', 'limiter_holds.until'),
    )
    .execute();
}

/** Returns the tool and the provider, if any, of a key in the table of provider pauses. */
export function parseProviderPauseKey(key: string): Pick<ProviderPause, 'tool' | 'provider'> {
  const at = key.indexOf(' ');
  return at === -1 ? { tool: key } : { tool: key.slice(0, at), provider: key.slice(at + 1) };
}

export function toAgentScope(agent: string): string {
  return `agent/${agent}`;
}

/**
 * Locks these limiters until the transaction ends, always in the same order to prevent deadlocks. SQLite needs no lock,
 * because it has a single writer.
 */
export async function lockLimiterScopes(
  database: Database,
  tx: Transaction<Tables>,
  scopes: readonly string[],
): Promise<void> {
  if (scopes.length === 0 || database.kind === 'sqlite') return;
  const ordered = [...scopes].sort();
  await tx
    .insertInto('limiters')
    .values(ordered.map((scope) => ({ scope, state: JSON.stringify(NEW_LIMITER) })))
    .onConflict((conflict) => conflict.column('scope').doNothing())
    .execute();
  await tx.selectFrom('limiters').select('scope').where('scope', 'in', ordered).orderBy('scope').forUpdate().execute();
}

export async function readLimiterStates(
  db: Kysely<Tables>,
  scopes: readonly string[],
): Promise<Map<string, LimiterState>> {
  if (scopes.length === 0) return new Map();
  const rows = await db.selectFrom('limiters').selectAll().where('scope', 'in', scopes).execute();
  return new Map(rows.map(({ scope, state }) => [scope, JSON.parse(state) as LimiterState]));
}

export function getLimiterState(states: ReadonlyMap<string, LimiterState>, scope: string): LimiterState {
  return states.get(scope) ?? NEW_LIMITER;
}

export async function saveLimiterState(tx: Transaction<Tables>, scope: string, state: LimiterState): Promise<void> {
  const text = JSON.stringify(state);
  await tx
    .insertInto('limiters')
    .values({ scope, state: text })
    .onConflict((conflict) => conflict.column('scope').doUpdateSet({ state: text }))
    .execute();
}

export async function findProviderPauseEndMs(
  db: Kysely<Tables>,
  call: Pick<ProviderPause, 'tool' | 'provider'>,
): Promise<number | undefined> {
  const key = toProviderPauseKey(call);
  const hold = await db.selectFrom('limiter_holds').select('until').where('tool', '=', key).executeTakeFirst();
  return hold && Date.parse(hold.until);
}

/** A space separates the provider, because names of tools contain no spaces. */
function toProviderPauseKey({ tool: kind, provider }: Pick<ProviderPause, 'tool' | 'provider'>): string {
  return provider === undefined ? kind : `${kind} ${provider}`;
}
