import type { Cost } from '../../contract/agent/model-cost.ts';
import type { ActionCounts, RunRow } from '../../contract/run/run-table.ts';
import type { JobTotal } from '../../policy/run/job-totals.ts';
import { countText } from '../../values/count-text.ts';
import { costText } from './cost-text.ts';
import { getConditionLook } from './standing.ts';

const OUTCOMES = [
  ['done', 'done'],
  ['failed', 'failed'],
  ['unknown', 'unknown'],
  ['notRun', 'not run'],
  ['open', 'open'],
] as const;

export function rowStatusText({ condition, standstill, dryRun }: RunRow): string {
  const text = getConditionLook(condition, standstill).label.toLowerCase();
  return dryRun ? `dry run, ${text}` : text;
}

/** Returns, for example, `12 done, 1 failed`. */
export function actionCountsText(counts: ActionCounts): string {
  return OUTCOMES.flatMap(([name, word]) => (counts[name] === 0 ? [] : `${counts[name]} ${word}`)).join(', ');
}

export function reportedCostText(cost: Cost | undefined): string {
  return cost === undefined ? 'not reported' : costText(cost);
}

/** Returns, for example, `12 runs and 1 dry run`. */
export function runCountText({ runs, dryRuns }: JobTotal): string {
  return countText(runs, 'run') + (dryRuns === 0 ? '' : ` and ${countText(dryRuns, 'dry run')}`);
}
