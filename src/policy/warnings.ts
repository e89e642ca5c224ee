import type { LimitView } from '../contract/dispatch/limits.ts';
import type { PauseView } from '../contract/pause.ts';
import type { StandingApprovalRecord } from '../contract/standing-approval.ts';
import { ensureEndPunctuation } from './plain-text.ts';

/** Something that operators should hear about once. */
export interface Warning {
  readonly type: 'limit.near' | 'pause.lasting';
  /** The same for the same limit or pause. */
  readonly key: string;
  readonly message: string;
}

// Below five uses, 80 % is the whole limit.
const MIN_LIMIT = 5;
const LASTING_MS = 3_600_000;

export function isNear(used: number, limit: number): boolean {
  return limit >= MIN_LIMIT && used * 5 >= limit * 4;
}

/** A limit must fall this far before it warns again, so that use around 80 % warns once. */
export function hasEased({ used = 0, of = 0 }: LimitView): boolean {
  return used * 2 <= of;
}

export function keyOfLimit({ scope, layer }: LimitView): string {
  return `${layer}/${scope}`;
}

export function warnOfLimit(view: LimitView): Warning[] {
  const { scope, layer, used = 0, of = 0 } = view;
  if (!isNear(used, of)) return [];
  const name = layer === 'hourly_cap' ? 'The hourly cap' : 'The thermal cut-out';
  const whose = scope === 'all' ? '' : ` of ${scope.replace('/', ' ')}`;
  const message = `${name}${whose} is at ${used} of ${of} actions. At the limit, approved actions wait. See: mandate limits`;
  return [{ type: 'limit.near', key: keyOfLimit(view), message }];
}

export function warnOfStandingApproval({ id, uses, maxUses }: StandingApprovalRecord): Warning[] {
  if (!isNear(uses, maxUses)) return [];
  const message = `Standing approval ${id} is at ${uses} of ${maxUses} uses. After that, approvers are asked again. See: mandate mandates`;
  return [{ type: 'limit.near', key: `standing/${id}`, message }];
}

export function warnOfPause({ by, reason, since, resume }: PauseView, nowMs: number): Warning[] {
  if (nowMs - Date.parse(since) < LASTING_MS) return [];
  const message = `The pause by ${by} has lasted since ${since}: ${ensureEndPunctuation(reason)} Resume with: ${resume}`;
  return [{ type: 'pause.lasting', key: `${since}/${resume}`, message }];
}
