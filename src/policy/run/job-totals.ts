import type { Cost } from '../../contract/agent/model-cost.ts';
import { addCost } from '../agent/cost.ts';

export interface JobTotal {
  /** Without dry runs, which only count toward the cost. */
  readonly runs: number;
  readonly dryRuns: number;
  /** Undefined if no agent has reported its usage. */
  readonly cost: Cost | undefined;
}

const NOTHING: JobTotal = { runs: 0, dryRuns: 0, cost: undefined };

/** Adds up runs and their cost for each pipeline. */
export class JobTotals {
  private readonly byPipeline = new Map<string, JobTotal>();

  add(pipeline: string, more: Partial<JobTotal>): void {
    this.byPipeline.set(pipeline, addTotals(this.byPipeline.get(pipeline) ?? NOTHING, more));
  }

  /** In alphabetical order. */
  list(): [pipeline: string, total: JobTotal][] {
    return [...this.byPipeline].sort(([one], [other]) => (one < other ? -1 : 1));
  }

  sum(): JobTotal {
    return [...this.byPipeline.values()].reduce(addTotals, NOTHING);
  }
}

function addTotals(total: JobTotal, { runs = 0, dryRuns = 0, cost }: Partial<JobTotal>): JobTotal {
  return { runs: total.runs + runs, dryRuns: total.dryRuns + dryRuns, cost: addCost(total.cost, cost) };
}
