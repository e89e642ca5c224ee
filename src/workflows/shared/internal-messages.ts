// The messages that only Mandate's own workflows and activities send.
import { defineQuery, defineSignal } from '@temporalio/workflow';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';

/** Makes a `governedRun` check whether it can continue, for example after a global stop. */
export const goOnSignal = defineSignal('goOn');
/**
 * Tells a `governedRun` which request it waits for: `{requestId, text?}`. Without a text, it no longer waits for it.
 */
export const waitingSignal = defineSignal<[unknown]>('waiting');

/** Tells whether a run holds decisions that it has not passed on, or a request rejections that it has not judged. */
export const holdsDecisionsQuery = defineQuery<boolean>('holdsDecisions');
/** Lists the next messages that a request will judge, so that the other requests of its run can wait for an objection. */
export const heldMessagesQuery = defineQuery<readonly RequestMessage[]>('heldMessages');
