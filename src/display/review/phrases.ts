import { countText } from '../../values/count-text.ts';
import type {
  EndedRound,
  EvidenceCall,
  RecordedCheck,
  StageActivity,
  StageUsage,
} from '../../contract/run/evidence.ts';
import { sumCost } from '../../policy/agent/cost.ts';
import { spendingText } from '../run/cost-text.ts';
import type { DiffFile } from './diff.ts';

export const NOT_SANDBOXED = 'The agent could read your files and approve its own work.';

/** A coding agent's price may only come after its turn, so until then its tokens stand in for it. */
function progressCostText(usage: StageUsage): string | undefined {
  if (usage.usd !== undefined) return totalCostText([{ usage }]);
  return usage.tokens === 0 ? undefined : countText(usage.tokens, 'token');
}

/** Mandate doesn't count a workflow's calls, so zero may mean that nobody knows. */
function callsText({ calls }: StageUsage): string | undefined {
  return calls === 0 ? undefined : countText(calls, 'call');
}

export function usageText(usage: StageUsage): string {
  const isPriced = usage.usd !== undefined && usage.unpricedTokens === undefined;
  const tokens = isPriced ? countText(usage.tokens, 'token') : undefined;
  return [totalCostText([{ usage }]), tokens, callsText(usage)].filter(Boolean).join(', ');
}

/** Returns the cost of several stages, or undefined if none reports its usage. */
export function totalCostText(stages: readonly { readonly usage?: StageUsage | undefined }[]): string | undefined {
  const cost = sumCost(stages);
  return cost && spendingText(cost);
}

export function checkText({ name, passed }: RecordedCheck): string {
  return `${name} ${passed ? 'passed' : 'failed'}`;
}

/** Returns why a round ended. */
export function causeText({ cause, check = 'a check' }: EndedRound): string {
  return cause === 'check' ? `${check} failed` : 'changes requested';
}

export function denialText({ rule, because }: EvidenceCall): string {
  return [because, rule && `(rule ${rule})`].filter(Boolean).join(' ');
}

/** Returns the round and the cost of a working agent, for example `round 2 of 3, about $0.60, 14 calls`. */
export function progressText({ lastRound, usage }: StageActivity): string {
  // An overseer can allow more rounds than the pipeline does.
  const round = lastRound && `round ${lastRound.round + 1} of ${Math.max(lastRound.maxRounds, lastRound.round + 1)}`;
  return [round, usage && progressCostText(usage), usage && callsText(usage)].filter(Boolean).join(', ');
}

/** Returns, for example, `2 files, +2 -1`. */
export function diffSizeText(files: readonly DiffFile[]): string {
  const sum = (count: 'added' | 'removed'): string =>
    files.reduce((total, file) => total + file[count], 0).toLocaleString('en');
  return `${countText(files.length, 'file')}, +${sum('added')} -${sum('removed')}`;
}

/** Returns each flag with the number of its files, for example `test (3)`. */
export function flagCounts(files: readonly DiffFile[]): string[] {
  const flags = files.flatMap((file) => file.flags);
  return [...new Set(flags)].map((flag) => `${flag} (${flags.filter((each) => each === flag).length})`);
}

export function doingText({ doing = '', waitsUntil }: StageActivity, timeText: (iso: string) => string): string {
  return waitsUntil === undefined ? doing : `waits until ${timeText(waitsUntil)}: ${doing}`;
}
