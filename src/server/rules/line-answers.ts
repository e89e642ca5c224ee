import type { RequestAnswer, RequestRow } from '../../contract/request-table.ts';
import { findMedian } from '../../policy/period-report.ts';
import { formatRoughDuration } from '../frame/clock.ts';

const RESULTS = ['approved', 'edited', 'rejected', 'expired'] as const;
type Result = (typeof RESULTS)[number];

// The other requests are open or withdrawn, or they only reuse a decision, which must not count twice.
const RESULT_OF: Readonly<Partial<Record<RequestAnswer, Result>>> = {
  approved: 'approved',
  edited: 'edited',
  rejected: 'rejected',
  taken_back: 'rejected',
  expired: 'expired',
  approved_by_timeout: 'expired',
};

/** How people have answered the requests of one line. */
export class LineAnswers {
  private readonly counts: Record<Result, number> = { approved: 0, edited: 0, rejected: 0, expired: 0 };
  private readonly seconds: number[] = [];

  add({ answer, seconds }: Pick<RequestRow, 'answer' | 'seconds'>): void {
    const result = RESULT_OF[answer];
    if (result === undefined) return;
    this.counts[result] += 1;
    if (seconds !== undefined) this.seconds.push(seconds);
  }

  /** Returns, for example, `12 approved`, `3 rejected` and `median wait 4 min`. Leaves out zeros. */
  listFigures(): string[] {
    const counted = RESULTS.filter((result) => this.counts[result] > 0);
    const figures = counted.map((result) => `${this.counts[result].toLocaleString('en')} ${result}`);
    if (this.seconds.length === 0) return figures;
    const median = Math.max(Math.round(findMedian(this.seconds)), 1);
    return [...figures, `median wait ${median < 60 ? `${median} s` : formatRoughDuration(median * 1_000)}`];
  }
}
