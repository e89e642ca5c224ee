import type { DraftFacts, End } from './facts.ts';
import type { Received } from './receiver.ts';

/** What does not balance. */
export interface Fault {
  readonly book:
    | 'double'
    | 'lost'
    | 'unsettled'
    | 'disagrees'
    | 'forged'
    | 'stranger'
    | 'unpermitted'
    | 'unseen'
    | 'withdrawn'
    | 'misstated'
    | 'unreported'
    | 'undelivered'
    | 'unexplained'
    | 'skipped'
    | 'unfinished'
    | 'order'
    | 'session'
    | 'incomplete'
    | 'restricted'
    | 'budget'
    | 'gap'
    | 'ledger';
  /** Of a draft, a job, a chat, a session, a run, an agent or a restore. */
  readonly id: string;
  readonly why: string;
}

/**
 * Compares what each draft's request and claim say with what its receiver has. Every draft has an end, no claim is open,
 * nothing arrived twice, and who says that it happened, or that it did not, is right.
 */
export function checkConsistency(drafts: readonly DraftFacts[], received: ReadonlyMap<string, Received>): Fault[] {
  const known = new Set(drafts.map(({ draftId }) => draftId));
  const strangers = [...received.keys()].filter((id) => !known.has(id));
  return [
    ...drafts.flatMap((draft) => faultsOf(draft).map((fault) => ({ ...fault, id: draft.draftId }))),
    ...strangers.map((id) => ({ book: 'stranger' as const, id, why: 'arrived, and nobody has drafted it' })),
  ];
}

type Found = Omit<Fault, 'id'>;

function faultsOf({ end, claim, received }: DraftFacts): Found[] {
  const faults: Found[] = [];
  if (received.arrived > 1 || received.taken > 1) {
    faults.push({ book: 'double', why: `arrived ${received.arrived} times, taken ${received.taken} times` });
  }
  if (received.forged > 0) faults.push({ book: 'forged', why: 'arrived with a signature that is not good' });
  if (end.kind === 'stuck') faults.push({ book: 'lost', why: end.why });
  if (claim === undefined) {
    if (received.arrived > 0) faults.push({ book: 'disagrees', why: 'arrived without a claim' });
  } else if (claim.settlement === null) {
    faults.push({ book: 'unsettled', why: 'its claim has no settlement' });
  } else {
    const { outcome, by } = claim.settlement;
    const taken = outcome === 'completed' ? 1 : 0;
    if (received.taken !== taken) {
      faults.push({ book: 'disagrees', why: `its claim says ${outcome} (by ${by}), taken ${received.taken} times` });
    }
  }
  const status = end.kind === 'ended' ? end.outcome.status : undefined;
  const settled = claim === undefined ? undefined : (claim.settlement?.outcome ?? 'open');
  const begun = status === 'completed' || status === 'completed_with_error' ? status : undefined;
  if (end.kind !== 'stuck' && begun !== settled) {
    faults.push({ book: 'disagrees', why: `it is ${statusOf(end)}, its claim ${settled ?? 'was never made'}` });
  }
  return faults;
}

/** How a draft ended, in a word. */
export function statusOf(end: End): string {
  return end.kind === 'ended' ? end.outcome.status : end.kind;
}
