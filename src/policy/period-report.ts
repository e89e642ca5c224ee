import type { DecisionCounts, KindRow, PersonRow } from '../contract/period-report.ts';
import { isQuestionAction } from '../contract/approval/question.ts';
import type { RequestState } from './approval/request-state.ts';

interface Tally {
  approved: number;
  rejected: number;
  expired: number;
  approvedByTimeout: number;
  readonly seconds: number[];
}

/** Counts the decisions and expiries from `sinceMs` to before `untilMs`. */
export class DecisionCounter {
  private readonly byPerson = new Map<string, Tally>();
  private readonly byKind = new Map<string, Tally>();
  private readonly sinceMs: number;
  private readonly untilMs: number;

  constructor(sinceMs: number, untilMs: number) {
    this.sinceMs = sinceMs;
    this.untilMs = untilMs;
  }

  /** Also counts decisions that an edit has removed, because people made them. */
  add({ question, createdAtMs }: RequestState, kind: string): void {
    // A call that inherits an approval has a copy of its votes.
    if (question === undefined || question.approvedIn !== undefined) return;
    if (isQuestionAction(question.approval.action)) return;
    const { accepted, status, endedAtMs = 0, default: applied } = question.approval;
    for (const { decision, atMs } of accepted.filter((each) => this.includes(each.atMs))) {
      for (const tally of [
        ensureTally(this.byKind, kind),
        ensureTally(this.byPerson, JSON.stringify([decision.by, kind])),
      ]) {
        tally[decision.verdict === 'approve' ? 'approved' : 'rejected'] += 1;
        tally.seconds.push(Math.max(atMs - createdAtMs, 0) / 1_000);
      }
    }
    if (status !== 'expired' || !this.includes(endedAtMs)) return;
    const tally = ensureTally(this.byKind, kind);
    tally.expired += 1;
    if (applied === 'approve') tally.approvedByTimeout += 1;
  }

  listPeople(): PersonRow[] {
    return sortByKey(this.byPerson).map(([key, tally]) => {
      const [person, kind] = JSON.parse(key) as [string, string];
      return { person, kind, ...summarize(tally) };
    });
  }

  listKinds(): KindRow[] {
    return sortByKey(this.byKind).map(([kind, tally]) => {
      const { expired, approvedByTimeout } = tally;
      return { kind, ...summarize(tally), expired, approvedByTimeout };
    });
  }

  private includes(atMs: number): boolean {
    return atMs >= this.sinceMs && atMs < this.untilMs;
  }
}

function ensureTally(tallies: Map<string, Tally>, key: string): Tally {
  const tally = tallies.get(key) ?? { approved: 0, rejected: 0, expired: 0, approvedByTimeout: 0, seconds: [] };
  tallies.set(key, tally);
  return tally;
}

function sortByKey(tallies: ReadonlyMap<string, Tally>): [string, Tally][] {
  return [...tallies].sort(([one], [other]) => (one < other ? -1 : 1));
}

function summarize({ approved, rejected, seconds }: Tally): DecisionCounts {
  if (seconds.length === 0) return { approved, rejected };
  const longest = seconds.reduce((most, each) => Math.max(most, each));
  return { approved, rejected, medianSeconds: Math.round(findMedian(seconds)), longestSeconds: Math.round(longest) };
}

export function findMedian(values: readonly number[]): number {
  const sorted = values.toSorted((one, other) => one - other);
  const at = (index: number): number => sorted[Math.floor(index)] ?? 0;
  return (at((sorted.length - 1) / 2) + at(sorted.length / 2)) / 2;
}
