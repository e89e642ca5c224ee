import type { Fault } from '../../test/support/outage-proxy.ts';

export const CREDIT = 'credit';
export const CREDIT_AGENT = 'billing';

/** A sort of call, and the trouble that it should meet. */
export interface Sort {
  readonly meets: 'lost answers' | 'outage at start' | 'outage at end';
  /** How the answers get lost. The server handles each request. */
  readonly loss?: Exclude<Fault, 'block'>;
  readonly mode?: 'later' | 'watch';
  readonly needsApproval?: true;
  /** Whether the tool fails without an effect. */
  readonly fails?: true;
  /** Whether the model makes the call again after the outage, until it has a result. */
  readonly isMadeAgain?: true;
}

export const BEFORE_OUTAGE: readonly Sort[] = [
  { meets: 'lost answers', loss: 'drop', mode: 'later', needsApproval: true },
  { meets: 'lost answers', loss: 'hang', mode: 'later', needsApproval: true },
  { meets: 'lost answers', loss: '504', mode: 'later', needsApproval: true },
  { meets: 'lost answers', loss: 'drop', mode: 'later' },
  { meets: 'lost answers', loss: '504', needsApproval: true },
  { meets: 'lost answers', loss: 'hang', isMadeAgain: true },
  { meets: 'outage at end' },
  { meets: 'outage at end', fails: true },
  { meets: 'outage at end', isMadeAgain: true },
];

export const DURING_OUTAGE: readonly Sort[] = [
  { meets: 'outage at start' },
  { meets: 'outage at start', isMadeAgain: true },
  { meets: 'outage at start', mode: 'later' },
  { meets: 'outage at start', mode: 'later', needsApproval: true },
  { meets: 'outage at end', mode: 'watch' },
];
