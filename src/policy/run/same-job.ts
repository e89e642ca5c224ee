// What is stored with a request or told to an agent can't depend on who reads it, and two departments may share a server.
// So it only names or quotes work of its own job. Of any other, it says that the same was done, and when.

import { digestOf } from '../../contract/canonical.ts';
import { formatMinute } from '../../values/format-minute.ts';
import type { ActionRequest } from '../approval/request-state.ts';
import { hasNamedPipeline, type RunRecord } from './record.ts';

/** The runs of one named pipeline, or everything else that one requester has started. */
export type Job = { readonly pipeline: string } | { readonly requester: string };

/** What a warning may say about another action. */
export interface Mention {
  readonly isSameJob: boolean;
  /** Binds an approval to that action. It's the action's ID, unless that would tell another job something. */
  readonly id: string;
}

export interface MentionedAction extends Mention {
  readonly request: ActionRequest;
}

export function getJob(run: RunRecord): Job {
  const { pipeline, requester } = run.request;
  return hasNamedPipeline(run) ? { pipeline: pipeline.name } : { requester };
}

/** Anyone can give a colleague's name as an unproven requester, so such a run may read about no job. */
export function findReadableJob(run: RunRecord): Job | undefined {
  return hasNamedPipeline(run) || run.isRequesterProven ? getJob(run) : undefined;
}

/** An application chooses the IDs of its own actions, such as `dunning-mueller`. */
export function hideActionId(id: string): string {
  return digestOf(['action', id]);
}

export function includesAction(ids: readonly string[] | undefined, id: string): boolean {
  return ids !== undefined && (ids.includes(id) || ids.includes(hideActionId(id)));
}

/** Returns what lets an operator find another job's action, such as ` (action 3Vw9, started on … UTC)`. */
export function citeOtherAction({ id, request: { requestId, draft } }: MentionedAction): string {
  const parts = [
    ...(id === requestId ? [`action ${id}`] : []),
    ...(draft.begunAtMs === undefined ? [] : [`started on ${formatMinute(draft.begunAtMs)}`]),
  ];
  return parts.length === 0 ? '' : ` (${parts.join(', ')})`;
}
