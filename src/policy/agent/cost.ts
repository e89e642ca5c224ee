// An unknown price never counts as zero, so each sum says how many tokens it leaves out.
import type { Cost, ModelUsage } from '../../contract/agent/model-cost.ts';
import type { StageUsage } from '../../contract/run/evidence.ts';

// A gateway can name another model in each reply, and the list has to fit into a report.
const MAX_MODELS = 20;
const OTHER_MODELS = 'others';

/** Returns the cost of several stages, or undefined if none has reported any tokens or a price. */
export function sumCost(stages: readonly { readonly usage?: StageUsage | undefined }[]): Cost | undefined {
  return stages.map(({ usage }) => usage && toCost(usage)).reduce(addCost, undefined);
}

export function addCost(one: Cost | undefined, other: Cost | undefined): Cost | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  const known = [one, other].flatMap(({ usd, partialUsd }) => usd ?? partialUsd ?? []);
  return createCost(known.length === 0 ? undefined : known.reduce(addUsd), {
    tokens: one.tokens + other.tokens,
    unpricedTokens: one.unpricedTokens + other.unpricedTokens,
    models: other.models.reduce(addModelUsage, one.models),
  });
}

export function countUnpricedTokens({ usd, tokens, unpricedTokens = 0 }: StageUsage): number {
  return usd === undefined ? tokens : unpricedTokens;
}

export function addModelUsage(models: readonly ModelUsage[], more: ModelUsage): readonly ModelUsage[] {
  const known = models.find(({ model }) => model === more.model);
  if (known === undefined) {
    const hasRoom = models.length < MAX_MODELS || more.model === OTHER_MODELS;
    return hasRoom ? [...models, more] : addModelUsage(models, { ...more, model: OTHER_MODELS });
  }
  const sum: ModelUsage = {
    model: more.model,
    calls: known.calls + more.calls,
    input: known.input + more.input,
    cacheRead: known.cacheRead + more.cacheRead,
    cacheWrite: known.cacheWrite + more.cacheWrite,
    output: known.output + more.output,
    ...(known.usd !== undefined && more.usd !== undefined && { usd: addUsd(known.usd, more.usd) }),
  };
  return models.map((each) => (each === known ? sum : each));
}

/** Rounds to a billionth, so that exports don't show the errors of binary fractions. */
export function addUsd(one: number, other: number): number {
  return Math.round((one + other) * 1e9) / 1e9;
}

function toCost(usage: StageUsage): Cost | undefined {
  const { usd, tokens, models = [] } = usage;
  if (usd === undefined && tokens === 0) return undefined;
  return createCost(usd, { tokens, unpricedTokens: countUnpricedTokens(usage), models });
}

function createCost(knownUsd: number | undefined, counts: Omit<Cost, 'usd' | 'partialUsd'>): Cost {
  if (knownUsd === undefined) return counts;
  return counts.unpricedTokens === 0 ? { usd: knownUsd, ...counts } : { partialUsd: knownUsd, ...counts };
}
