import type { CallAnswer } from '../../contract/call/call.ts';
import type { ActionErrorCode } from '../../contract/dispatch/error-cause.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { CallRequest } from '../../policy/call/call-request.ts';
import type { LaterCall } from '../../policy/call/later-call.ts';
import type { Obstacle } from '../../policy/dispatch/obstacle.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { Ruling } from './ruling.ts';

/** What a call does next. `next.ts` chooses a step, and `pass-gate.ts` takes it. */
export type CallStep =
  | { readonly do: 'answer'; readonly answer: CallAnswer }
  | { readonly do: 'refuse without facts' }
  | { readonly do: 'deny'; readonly action: StoredCall | undefined; readonly ruling: Ruling }
  | {
      readonly do: 'create';
      readonly latest: StoredCall | undefined;
      readonly sessionApproval: CallRequest | undefined;
      readonly ruling: Ruling;
      readonly edits: JsonObject | undefined;
      /** The action whose call the new one continues. */
      readonly replaced: StoredCall | undefined;
      /** Set if the transaction of the claim saves the new action too, which spares an allowed call a second one. */
      readonly isSavedLater: boolean;
    }
  | {
      readonly do: 'withdraw';
      readonly action: StoredCall;
      readonly reason: string;
      readonly code: ActionErrorCode;
      /** Names the cause, so that a call withdraws a waiting request only once for it. Empty if an approval has lapsed. */
      readonly terms: string;
      readonly edits?: JsonObject | undefined;
      /** Set if the next action is for another call, so that a poller delivers the end of this one. */
      readonly isSuperseded?: boolean;
    }
  | { readonly do: 'join'; readonly action: StoredCall }
  | { readonly do: 'follow'; readonly action: StoredCall; readonly due: LaterCall }
  | { readonly do: 'end'; readonly action: StoredCall; readonly obstacle: Obstacle }
  | {
      readonly do: 'ask';
      readonly action: StoredCall;
      readonly ruling: Ruling;
      readonly reason?: string;
      readonly exceeded?: string;
    }
  | { readonly do: 'claim'; readonly action: StoredCall; readonly ruling: Ruling }
  | { readonly do: 'wait'; readonly action: StoredCall; readonly ruling?: Ruling }
  // The steps after a claim. `block` keeps the call from running until a person settles the action's unknown outcome.
  | { readonly do: 'repeat claim' | 'mark overdue' | 'answer outcome' | 'block'; readonly action: StoredCall };
