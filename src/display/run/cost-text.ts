import type { Cost } from '../../contract/agent/model-cost.ts';
import { countText } from '../../values/count-text.ts';

const DOLLARS = new Intl.NumberFormat('en', { style: 'currency', currency: 'USD' });

/** Returns, for example, `about $0.42` or `unknown (1,200 tokens without a price)`. */
export function costText({ usd, partialUsd, unpricedTokens }: Omit<Cost, 'models'>): string {
  if (usd !== undefined) return estimateText(usd);
  const unpriced = `${countText(unpricedTokens, 'token')} without a price`;
  return partialUsd === undefined ? `unknown (${unpriced})` : `${estimateText(partialUsd)} plus ${unpriced}`;
}

/** The same for a narrow column. */
export function shortCostText({ usd, partialUsd }: Cost): string {
  if (usd !== undefined) return estimateText(usd);
  return partialUsd === undefined ? 'unknown' : 'partly unknown';
}

export function estimateText(usd: number): string {
  return usd > 0 && usd < 0.005 ? 'less than $0.01' : `about ${DOLLARS.format(usd)}`;
}
