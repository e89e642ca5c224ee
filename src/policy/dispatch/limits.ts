import { TOOL_CALL } from '../../contract/call/call.ts';
import type { LimitAlert, LimitAnswer, Limits } from '../../contract/dispatch/limits.ts';
import { includesSubject, isSpelledOut, isToolSubject, listMatchingNames } from '../../contract/dispatch/subject.ts';
import {
  createClosedBreaker,
  admitCall,
  reopenAfterExpiredProbe,
  breakerRefusesUntilMs,
  recordCallResultInBreaker,
  type PermitOutcome,
} from './breaker.ts';
import { type LimiterState, type KindState, getKindState, updateKindState } from './limiter-state.ts';

const HOUR_MS = 3_600_000;

/** The state and the settings of one limiter. */
export interface Limiter {
  readonly state: LimiterState;
  readonly limits: Limits | undefined;
}

export interface LimitedCall {
  readonly kind: string;
  /** A unique name for the permit. */
  readonly lease: string;
  /** The end of a pause that the kind's provider has requested. */
  readonly heldUntilMs?: number | undefined;
}

interface Acquired<L extends Limiter> {
  readonly limiters: readonly L[];
  readonly answer: LimitAnswer;
  readonly alerts: readonly LimitAlert[];
}

/**
 * Checks all limiters of a call, layer by layer. The first layer with a refusal decides, with the longest delay in it.
 * A permit is reserved in all limiters. A refusal changes nothing, except that it may start the thermal pause.
 */
export function acquirePermit<L extends Limiter>(
  limiters: readonly L[],
  call: LimitedCall,
  nowMs: number,
): Acquired<L> {
  const { kind, lease, heldUntilMs } = call;
  const asked = limiters.map((limiter) => dropExpired(limiter, kind, nowMs));
  const createRefusal = (answer: LimitAnswer): Acquired<L> => ({ limiters, answer, alerts: [] });

  const debounced = findLatestFutureTime(
    [heldUntilMs, ...asked.flatMap((limiter) => [cooldownEndsAtMs(limiter, kind), hourlyCapEndsAtMs(limiter)])],
    nowMs,
  );
  if (debounced !== undefined)
    return createRefusal({ kind: 'debounced', retryInSeconds: secondsUntil(debounced, nowMs) });

  const circuit = findLongestBreakerWait(asked, kind, nowMs);
  if (circuit !== undefined) {
    const { consecutiveFailures, untilMs } = circuit;
    return createRefusal({ kind: 'circuit_open', consecutiveFailures, retryInSeconds: secondsUntil(untilMs, nowMs) });
  }

  const tripping = asked.map(mustPauseAfterManyEffects);
  const heated = limiters.map((limiter, index) => (tripping[index] ? startCutOut(limiter, nowMs) : limiter));
  const thermal = findLatestFutureTime(
    heated.map(({ limits, state }) => limits?.thermal && state.thermalUntilMs),
    nowMs,
  );
  if (thermal !== undefined) {
    return {
      limiters: heated,
      answer: { kind: 'deferred_thermal', retryInSeconds: secondsUntil(thermal, nowMs) },
      alerts: tripping.includes(true) ? ['thermal_tripped'] : [],
    };
  }

  return {
    limiters: asked.map((limiter) => ({ ...limiter, state: recordGrantedCall(limiter, kind, lease, nowMs) })),
    answer: { kind: 'granted' },
    alerts: [],
  };
}

/** Returns the epoch of a kind's breaker. A permit stores it, so that late results are ignored. */
export function getBreakerVersion(state: LimiterState, kind: string): number {
  return getKindState(state, kind).breaker.epoch;
}

export interface EndedCall {
  readonly kind: string;
  readonly lease: string;
  /** The kind's epoch after the permit. */
  readonly epoch: number;
  readonly outcome: PermitOutcome;
}

/** Records the result of a call. The caller ensures that each permit is settled once. */
export function recordCallResult(
  { state, limits }: Limiter,
  { kind, lease, epoch, outcome }: EndedCall,
  nowMs: number,
): { state: LimiterState; alerts: readonly LimitAlert[] } {
  if (!limits?.breaker) return { state, alerts: [] };
  const breaker = reopenAfterExpiredProbe(getKindState(state, kind).breaker, limits.breaker, nowMs);
  if (breaker.epoch !== epoch) return { state, alerts: [] };
  const settled = recordCallResultInBreaker(breaker, limits.breaker, { lease, outcome }, nowMs);
  return { state: updateKindState(state, kind, { breaker: settled.breaker }), alerts: settled.alerts };
}

/** Resets the cooldown and circuit breaker of one kind, or everything. */
export function resetLimiter(state: LimiterState, kind?: string): LimiterState {
  const names = Object.keys(state.tools).filter((name) => kind === undefined || includesSubject([kind], name));
  const resetTool = (next: LimiterState, name: string): LimiterState =>
    updateKindState(next, name, { grantedAtMs: null, breaker: createClosedBreaker(getBreakerVersion(next, name) + 1) });
  if (kind !== undefined) return [...new Set([kind, ...names])].reduce(resetTool, state);
  return names.reduce(resetTool, { ...state, hourMs: [], effectsMs: [], thermalUntilMs: null });
}

/**
 * Removes expired entries from the layers that all kinds share. Without thermal settings, their window is unknown and
 * the entries stay.
 */
export function removeExpiredEntries({ state, limits }: Limiter, nowMs: number): LimiterState {
  const windowMs = limits?.thermal ? limits.thermal.windowSeconds * 1_000 : Infinity;
  return {
    ...state,
    hourMs: state.hourMs.filter((atMs) => nowMs - atMs < HOUR_MS),
    effectsMs: state.effectsMs.filter((atMs) => nowMs - atMs < windowMs),
    thermalUntilMs: state.thermalUntilMs !== null && state.thermalUntilMs > nowMs ? state.thermalUntilMs : null,
  };
}

/**
 * Returns the cooldown of a kind or a tool. A tool's full name decides. Otherwise its longest prefix does, and a name
 * such as `tool:pay` for `bank/pay` can only lengthen the cooldown.
 */
export function cooldownSeconds(limits: Limits | undefined, kind: string): number {
  if (!limits?.cooldown) return 0;
  const { byTool, seconds: general } = limits.cooldown;
  const secondsOf = (name: string): number => (Object.hasOwn(byTool, name) ? byTool[name] : undefined) ?? general;
  if (!isToolSubject(kind)) return secondsOf(kind);
  const names = listMatchingNames(Object.keys(byTool), kind);
  const spelled = names.filter((name) => isSpelledOut(name, kind));
  const full = spelled.find((name) => !name.endsWith('*'));
  if (full !== undefined) return secondsOf(full);
  const [prefix = TOOL_CALL] = spelled.toSorted((a, b) => b.length - a.length);
  return Math.max(...[prefix, ...names.filter((name) => !spelled.includes(name))].map(secondsOf));
}

/** Returns the limits for a call of a coding agent's hook: only a cooldown that names its tool. */
export function selectHookLimits(limits: Limits | undefined, kind: string): Limits | undefined {
  if (!limits?.cooldown || listMatchingNames(Object.keys(limits.cooldown.byTool), kind).length === 0) return undefined;
  const byTool = { ...limits.cooldown.byTool, [TOOL_CALL]: 0 };
  return { cooldown: { ...limits.cooldown, byTool }, hourlyCap: null, breaker: null, thermal: null };
}

/** Returns the end of a kind's cooldown, or undefined if the kind was never used. */
export function cooldownEndsAtMs({ state, limits }: Limiter, kind: string): number | undefined {
  const { grantedAtMs } = getKindState(state, kind);
  return grantedAtMs === null ? undefined : grantedAtMs + cooldownSeconds(limits, kind) * 1_000;
}

/** Returns when the hourly cap admits another call. */
export function hourlyCapEndsAtMs({ state, limits }: Limiter): number | undefined {
  if (!limits?.hourlyCap) return undefined;
  const last = state.hourMs.at(-limits.hourlyCap);
  return last === undefined ? undefined : last + HOUR_MS;
}

/** Returns the seconds until a time, rounded up, so that a retry is not too early. */
export function secondsUntil(atMs: number, nowMs: number): number {
  return Math.ceil((atMs - nowMs) / 1_000);
}

function dropExpired<L extends Limiter>(limiter: L, kind: string, nowMs: number): L {
  const state = removeExpiredEntries(limiter, nowMs);
  if (!limiter.limits?.breaker) return { ...limiter, state };
  const { breaker: before } = getKindState(state, kind);
  const breaker = reopenAfterExpiredProbe(before, limiter.limits.breaker, nowMs);
  return { ...limiter, state: breaker === before ? state : updateKindState(state, kind, { breaker }) };
}

/** Returns the open circuit breaker with the longest delay. */
function findLongestBreakerWait(
  limiters: readonly Limiter[],
  kind: string,
  nowMs: number,
): { untilMs: number; consecutiveFailures: number } | undefined {
  return limiters
    .flatMap(({ state, limits }) => {
      if (!limits?.breaker) return [];
      const { breaker } = getKindState(state, kind);
      const untilMs = breakerRefusesUntilMs(breaker, nowMs);
      return untilMs === undefined ? [] : [{ untilMs, consecutiveFailures: breaker.consecutive }];
    })
    .sort((a, b) => b.untilMs - a.untilMs)[0];
}

function mustPauseAfterManyEffects({ state, limits }: Limiter): boolean {
  return !!limits?.thermal && state.thermalUntilMs === null && state.effectsMs.length >= limits.thermal.max;
}

/** Starts the pause and clears the history that caused it. No call is added before the pause ends. */
function startCutOut<L extends Limiter>(limiter: L, nowMs: number): L {
  const thermalUntilMs = nowMs + (limiter.limits?.thermal?.pauseSeconds ?? 0) * 1_000;
  return { ...limiter, state: { ...limiter.state, effectsMs: [], thermalUntilMs } };
}

function recordGrantedCall({ state, limits }: Limiter, kind: string, lease: string, nowMs: number): LimiterState {
  if (limits === undefined) return state;
  const { breaker } = getKindState(state, kind);
  const change: Partial<KindState> = {
    ...(cooldownSeconds(limits, kind) > 0 && { grantedAtMs: nowMs }),
    ...(limits.breaker && { breaker: admitCall(breaker, limits.breaker, lease, nowMs) }),
  };
  return {
    ...updateKindState(state, kind, change),
    ...(limits.hourlyCap !== null && { hourMs: insertTime(state.hourMs, nowMs) }),
    ...(limits.thermal !== null && { effectsMs: insertTime(state.effectsMs, nowMs) }),
  };
}

/** Inserts a time in order, because the clocks of several machines may differ slightly. */
function insertTime(timesMs: readonly number[], nowMs: number): number[] {
  return [...timesMs, nowMs].sort((a, b) => a - b);
}

function findLatestFutureTime(times: readonly (number | null | undefined)[], nowMs: number): number | undefined {
  const left = times.filter((atMs) => typeof atMs === 'number' && atMs > nowMs) as number[];
  return left.length === 0 ? undefined : Math.max(...left);
}
