import type { Cost } from '../../contract/agent/model-cost.ts';
import { addCost } from '../agent/cost.ts';

export interface JobTotal {
  /** Without dry runs, which only count toward the cost. */
  readonly runs: number;
  readonly dryRuns: number;
  /** Undefined if no agent has reported its usage. */
  readonly cost: Cost | undefined;
}

interface CountedRun {
  readonly pipeline: string;
  readonly dryRun?: boolean | undefined;
  readonly cost?: Cost | undefined;
}

const NOTHING: JobTotal = { runs: 0, dryRuns: 0, cost: undefined };

/** Adds up runs and their cost for each pipeline. */
export class JobTotals {
  private readonly byPipeline = new Map<string, JobTotal>();

  add({ pipeline, dryRun = false, cost }: CountedRun): void {
    const one = { runs: dryRun ? 0 : 1, dryRuns: dryRun ? 1 : 0, cost };
    this.byPipeline.set(pipeline, addTotals(this.byPipeline.get(pipeline) ?? NOTHING, one));
  }

  /** In alphabetical order. */
  list(): [pipeline: string, total: JobTotal][] {
    return [...this.byPipeline].sort(([one], [other]) => (one < other ? -1 : 1));
  }

  sum(): JobTotal {
    return [...this.byPipeline.values()].reduce(addTotals, NOTHING);
  }
}

function addTotals(one: JobTotal, other: JobTotal): JobTotal {
  return { runs: one.runs + other.runs, dryRuns: one.dryRuns + other.dryRuns, cost: addCost(one.cost, other.cost) };
}
