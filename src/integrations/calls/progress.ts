import type { JsonObject } from '../../contract/json.ts';
import type { StoredCall } from '../../store/call/tool-calls.ts';
import type { Ruling } from './ruling.ts';

/** How far one request to the gate has come. It lives in memory, from one round to the next. */
export type Progress = Stage & {
  /** The action as the last step has written it, which saves reading it. */
  readonly written?: StoredCall | undefined;
  /** The ruling with which the last step has built an unsaved action, which saves judging the call again. */
  readonly ruling?: Ruling | undefined;
  /** Set once the call has waited, so that its facts are old. */
  readonly hasWaited?: boolean | undefined;
  /** Set once the call has withdrawn a request: the terms of the new one, and the edits that it takes over. */
  readonly replaced?: { readonly terms: string; readonly edits: JsonObject | undefined } | undefined;
};

type Stage =
  /** The call has no action. */
  | { readonly stage: 'new'; readonly joinedId?: undefined }
  /** It has built an action for its claim to save. If that fails, the next one is saved before its claim. */
  | { readonly stage: 'unsaved'; readonly joinedId?: undefined }
  /** It follows a stored action, whose end it must learn. */
  | { readonly stage: 'joined'; readonly joinedId: string }
  /** It has also waited for that action or tried to claim it, so it has seen a pause that holds the action. */
  | { readonly stage: 'tried'; readonly joinedId: string };

export const START: Progress = { stage: 'new' };
