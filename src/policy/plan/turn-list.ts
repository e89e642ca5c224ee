import { countJsonBytes } from '../../values/json-bytes.ts';
import { hasAgentEnded, type AgentRecord } from '../agent/record.ts';
import type { Hole } from './holes.ts';
import { MAX_STEPS, MAX_STEPS_MIB } from './limits.ts';
import { isProposedBefore } from './proposal-order.ts';
import type { ListTotals, RecordedStep } from './state.ts';

export const EMPTY_LIST: ListTotals = { steps: 0, bytes: 0, arrivals: 0, events: 0 };

export interface ArrivedStep {
  /** Identifies it in its list. */
  readonly arrival: number;
  readonly recorded: RecordedStep;
}

/** The part of a turn's list that one event can concern, while the event changes it. */
export class TurnList {
  totals: ListTotals;
  /** In the order of the plan. */
  steps: RecordedStep[] = [];
  /** By the key of their item. */
  readonly holes: Map<string, readonly Hole[]>;
  readonly #arrivals = new Map<RecordedStep, number>();

  constructor(totals: ListTotals, steps: readonly ArrivedStep[], holes: ReadonlyMap<string, readonly Hole[]>) {
    this.totals = totals;
    this.holes = new Map(holes);
    for (const { arrival, recorded } of steps.toSorted((a, b) => a.arrival - b.arrival)) this.#place(recorded, arrival);
  }

  add(added: RecordedStep): void {
    this.totals = { ...this.totals, arrivals: this.totals.arrivals + 1 };
    this.#place(added, this.totals.arrivals);
    this.#count(added, 1);
  }

  remove(removed: readonly RecordedStep[]): void {
    const gone = new Set(removed);
    this.steps = this.steps.filter((each) => !gone.has(each));
    for (const each of gone) this.#count(each, -1);
  }

  /** The new version keeps the place of the old one. */
  replace(old: RecordedStep, changed: RecordedStep): void {
    this.steps = this.steps.map((each) => (each === old ? changed : each));
    this.#arrivals.set(changed, this.#arrivals.get(old) ?? 0);
    this.#count(old, -1);
    this.#count(changed, 1);
  }

  listArrived(): ArrivedStep[] {
    return this.steps.map((recorded) => ({ arrival: this.#arrivals.get(recorded) ?? 0, recorded }));
  }

  /** Parallel proposals arrive in any order. */
  #place(added: RecordedStep, arrival: number): void {
    const index = this.steps.findIndex((other) => isProposedBefore(added, other));
    this.steps.splice(index === -1 ? this.steps.length : index, 0, added);
    this.#arrivals.set(added, arrival);
  }

  #count(recorded: RecordedStep, sign: 1 | -1): void {
    const { steps, bytes } = this.totals;
    this.totals = { ...this.totals, steps: steps + sign, bytes: bytes + sign * countStepBytes(recorded) };
  }
}

/** Returns whether a list would be within a plan's limits with these further steps. */
export function hasRoom({ steps, bytes }: ListTotals, added: readonly RecordedStep[] = []): boolean {
  const total = added.reduce((sum, each) => sum + countStepBytes(each), bytes);
  return steps + added.length <= MAX_STEPS && total < MAX_STEPS_MIB * 2 ** 20;
}

/** In a list, each step also has a comma. */
function countStepBytes({ step }: RecordedStep): number {
  return countJsonBytes(step) + 1;
}

/** Steps with the same identity count once. A step of a repeatable kind is only identical to its own proposal. */
export function identifyStep(digest: string, repeatable?: Pick<RecordedStep, 'sender' | 'proposalId'>): string {
  return repeatable === undefined ? digest : JSON.stringify([digest, repeatable.sender, repeatable.proposalId]);
}

/** Returns whether a change of a record has ended the need for its turn's rows. */
export function hasDroppedList(before: AgentRecord, after: AgentRecord): boolean {
  return before.workflowTurn?.list !== undefined && (after.workflowTurn?.list === undefined || hasAgentEnded(after));
}
