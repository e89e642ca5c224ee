import { sha256Hex } from '../contract/canonical.ts';
import type { LedgerEntry } from '../contract/ledger.ts';
import {
  hasEased,
  keyOfLimit,
  warnOfLimit,
  warnOfPause,
  warnOfStandingApproval,
  WARNINGS_RUN,
} from '../policy/warnings.ts';
import type { LimitTerms } from '../store/dispatch/permits.ts';
import type { Store } from '../store/open.ts';

/**
 * Returns a check that records when a limit is nearly reached or a pause lasts. Each entry notifies operators. Several
 * processes can check: an entry's id names its predecessor, so only the first process adds it.
 */
export function watchWarnings(
  store: Pick<Store, 'ledger' | 'limits' | 'pauses' | 'standingApprovals'>,
  terms: LimitTerms,
): (nowMs: number) => Promise<void> {
  const latest = new Map<unknown, Pick<LedgerEntry, 'type' | 'position'>>();
  let afterPosition = 0;
  const isWarned = (key: string): boolean => (latest.get(key)?.type ?? 'limit.eased') !== 'limit.eased';
  return async (nowMs) => {
    const time = new Date(nowMs).toISOString();
    for (const { type, position, body } of await store.ledger.listEntries({ run: WARNINGS_RUN, afterPosition })) {
      latest.set(body['key'], { type, position });
      afterPosition = position;
    }
    const limits = await store.limits.listUsage(terms, nowMs);
    const warnings = [
      ...limits.flatMap(warnOfLimit),
      ...(await store.standingApprovals.list({ liveAt: time })).flatMap(warnOfStandingApproval),
      ...(await store.pauses.list()).flatMap((pause) => warnOfPause(pause, nowMs)),
    ].filter(({ key }) => !isWarned(key));
    const eased = limits.filter(hasEased).map(keyOfLimit).filter(isWarned);
    const facts = [...warnings, ...eased.map((key) => ({ type: 'limit.eased' as const, key }))].map(
      ({ type, ...body }) => {
        const entryId = `${WARNINGS_RUN}/${type}/${sha256Hex(body.key)}/${latest.get(body.key)?.position ?? 0}`;
        return { entryId, run: WARNINGS_RUN, agent: null, type, time, body };
      },
    );
    if (facts.length > 0) await store.ledger.append(facts);
  };
}
