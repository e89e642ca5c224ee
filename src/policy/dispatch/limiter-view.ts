import type { LayerView } from '../../contract/dispatch/limits.ts';
import { reopenAfterExpiredProbe, breakerRefusesUntilMs } from './breaker.ts';
import { getKindState } from './limiter-state.ts';
import {
  removeExpiredEntries,
  hourlyCapEndsAtMs,
  cooldownSeconds,
  cooldownEndsAtMs,
  type Limiter,
  secondsUntil,
} from './limits.ts';

/** Returns every layer in the order in which calls pass them. Layers of single tools are included for `tools`. */
export function describeLimiter(limiter: Limiter, kinds: readonly string[], nowMs: number): LayerView[] {
  return [
    ...describeCooldowns(limiter, kinds, nowMs),
    describeHourlyCap(limiter, nowMs),
    ...describeBreakers(limiter, kinds, nowMs),
    describePauseAfterManyEffects(limiter, nowMs),
  ];
}

function describeCooldowns(limiter: Limiter, kinds: readonly string[], nowMs: number): LayerView[] {
  if (!limiter.limits?.cooldown) return [describeDisabledLayer('cooldown')];
  return kinds
    .filter((kind) => cooldownSeconds(limiter.limits, kind) > 0)
    .map((kind) => ({ layer: 'cooldown', tool: kind, ...describeWaitingTime(cooldownEndsAtMs(limiter, kind), nowMs) }));
}

function describeHourlyCap({ state, limits }: Limiter, nowMs: number): LayerView {
  if (!limits?.hourlyCap) return describeDisabledLayer('hourly_cap');
  const now = { limits, state: removeExpiredEntries({ state, limits }, nowMs) };
  const counts = { used: now.state.hourMs.length, of: limits.hourlyCap };
  return { layer: 'hourly_cap', tool: null, ...describeWaitingTime(hourlyCapEndsAtMs(now), nowMs), ...counts };
}

function describeBreakers({ state, limits }: Limiter, kinds: readonly string[], nowMs: number): LayerView[] {
  const settings = limits?.breaker;
  if (!settings) return [describeDisabledLayer('breaker')];
  return kinds.map((kind) => {
    const breaker = reopenAfterExpiredProbe(getKindState(state, kind).breaker, settings, nowMs);
    const untilMs = breakerRefusesUntilMs(breaker, nowMs);
    const open = untilMs === undefined ? 'half_open' : breaker.status === 'open' && breaker.probe ? 'probing' : 'open';
    return {
      layer: 'breaker',
      tool: kind,
      state: breaker.status === 'closed' ? 'closed' : open,
      retryInSeconds: untilMs === undefined ? 0 : secondsUntil(untilMs, nowMs),
      consecutiveFailures: breaker.consecutive,
    };
  });
}

function describePauseAfterManyEffects({ state, limits }: Limiter, nowMs: number): LayerView {
  if (!limits?.thermal) return describeDisabledLayer('thermal');
  const now = removeExpiredEntries({ state, limits }, nowMs);
  const counts = { used: now.effectsMs.length, of: limits.thermal.max };
  return { layer: 'thermal', tool: null, ...describeWaitingTime(now.thermalUntilMs, nowMs), ...counts };
}

function describeDisabledLayer(layer: LayerView['layer']): LayerView {
  return { layer, tool: null, state: 'off', retryInSeconds: 0 };
}

function describeWaitingTime(
  untilMs: number | null | undefined,
  nowMs: number,
): Pick<LayerView, 'state' | 'retryInSeconds'> {
  if (typeof untilMs !== 'number' || untilMs <= nowMs) return { state: 'ready', retryInSeconds: 0 };
  return { state: 'waiting', retryInSeconds: secondsUntil(untilMs, nowMs) };
}
