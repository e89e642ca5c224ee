import { type Breaker, createClosedBreaker } from './breaker.ts';

/**
 * The state of one limiter, stored as JSON. It contains only what the rules still need. Tool names are arbitrary and
 * may equal properties of Object.
 */
export interface LimiterState {
  /** The calls of the last hour, oldest first. */
  readonly hourMs: readonly number[];
  /** The calls within the thermal window, oldest first. Empty during a thermal pause. */
  readonly effectsMs: readonly number[];
  readonly thermalUntilMs: number | null;
  readonly tools: Readonly<Record<string, KindState>>;
}

export interface KindState {
  readonly grantedAtMs: number | null;
  readonly breaker: Breaker;
}

export const NEW_LIMITER: LimiterState = {
  hourMs: [],
  effectsMs: [],
  thermalUntilMs: null,
  tools: {},
};

export function getKindState(state: LimiterState, kind: string): KindState {
  const known = Object.hasOwn(state.tools, kind) ? state.tools[kind] : undefined;
  return known ?? { grantedAtMs: null, breaker: createClosedBreaker(0) };
}

export function updateKindState(state: LimiterState, kind: string, change: Partial<KindState>): LimiterState {
  return { ...state, tools: { ...state.tools, [kind]: { ...getKindState(state, kind), ...change } } };
}
