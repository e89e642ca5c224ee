import type { Cost } from '../../contract/agent/model-cost.ts';
import { countText } from '../../values/count-text.ts';

const DOLLARS = new Intl.NumberFormat('en', { style: 'currency', currency: 'USD' });

/** Follows a label such as "Cost". Returns, for example, `about $0.42` or `unknown (1,200 tokens without a price)`. */
export function costText(cost: Cost): string {
  return (cost.usd ?? cost.partialUsd) === undefined ? `unknown (${spendingText(cost)})` : spendingText(cost);
}

/** The same without a label. */
export function spendingText({ usd, partialUsd, unpricedTokens }: Cost): string {
  if (usd !== undefined) return estimateText(usd);
  const unpriced = `${countText(unpricedTokens, 'token')} without a price`;
  return partialUsd === undefined ? unpriced : `${estimateText(partialUsd)} plus ${unpriced}`;
}

/** The same for a narrow column. */
export function shortCostText({ usd, partialUsd }: Cost): string {
  if (usd !== undefined) return estimateText(usd);
  return partialUsd === undefined ? 'unknown' : 'partly unknown';
}

export function estimateText(usd: number): string {
  return usd > 0 && usd < 0.005 ? 'less than $0.01' : `about ${DOLLARS.format(usd)}`;
}
