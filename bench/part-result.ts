import type { Figure } from './figure.ts';
import type { Machine } from './machine.ts';
import type { Scale, Scaled } from './scale.ts';

export interface PartResult {
  readonly machine: Machine;
  readonly figures: readonly Figure[];
  readonly scaled: readonly Scaled[];
  /** Set if there are scaled figures. */
  readonly scale?: Scale;
}

export type Measured = Figure[] | Required<Pick<PartResult, 'scaled' | 'scale'>>;
