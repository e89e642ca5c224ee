import type { JudgeInput, RequestMessage } from '../../contract/approval/request-progress.ts';
import type { PassedDecision } from '../../store/approval/passed-decisions.ts';

// The other kinds have the time at which a worker received them, which may be much later than their arrival.
const HAS_ARRIVAL_TIME: readonly RequestMessage['kind'][] = ['approve', 'reject', 'decide', 'supersede', 'cancel'];

/**
 * Inserts the decisions that the run has passed among the request's own messages, by their times of arrival. Leaves out
 * those that could be later than a message which the workflow has not sent in this call.
 */
export function mergePassed(
  own: readonly RequestMessage[],
  passed: readonly PassedDecision[],
  untilMs: JudgeInput['untilMs'],
): { readonly merged: readonly RequestMessage[]; readonly judgedPassed: readonly string[] } {
  const times = own.filter(({ kind }) => HAS_ARRIVAL_TIME.includes(kind)).map(({ atMs }) => atMs);
  const taken = passed.filter(({ message }) => message.atMs <= (untilMs ?? Math.max(...times)));
  const merged = [...own];
  for (const { message } of taken) {
    const previous = merged.findLastIndex(({ atMs }) => atMs <= message.atMs);
    merged.splice(previous + 1, 0, message);
  }
  return { merged, judgedPassed: taken.map(({ id }) => id) };
}
