import { Context } from '@temporalio/activity';
import { WorkflowNotFoundError } from '@temporalio/client';
import type { Edits } from '../../contract/approval/terms.ts';
import { digestOf } from '../../contract/canonical.ts';
import { previewEditedAction } from '../../policy/approval/decide.ts';
import { listRejecters } from '../../policy/approval/earlier-rejection.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isEnded } from '../../policy/approval/state.ts';
import type { Store } from '../../store/open.ts';

/** The requests in which people rejected an action in the same run, by its digest. */
export type EarlierRejections = ReadonlyMap<string, RequestState>;

/**
 * Returns the request in which people rejected an action in this run. Returns undefined if people may be asked about
 * it.
 */
export async function findRejection(
  run: string,
  digest: string,
  { rejections }: Pick<Store, 'rejections'>,
): Promise<RequestState | undefined> {
  const [rejected] = await rejections.findRejections(run, [digest]);
  return rejected?.request;
}

/** Finds earlier rejections of an open request's action, and of the actions that these edits would create. */
export async function findEarlierRejections(
  state: RequestState | undefined,
  edits: readonly Edits[],
  { rejections }: Pick<Store, 'rejections'>,
): Promise<EarlierRejections> {
  const { subject, approval } = state?.question ?? {};
  if (subject?.run === undefined || approval === undefined || isEnded(approval)) return new Map();
  const edited = edits.flatMap((each) => {
    try {
      return [digestOf(previewEditedAction(approval.action, each))];
    } catch {
      // An edit without a digest is refused when it is judged.
      return [];
    }
  });
  const rejected = await rejections.findRejections(subject.run, [approval.digest, ...edited]);
  return new Map(rejected.map(({ digest, request }) => [digest, request]));
}

/**
 * Returns whether people rejected the action of `other` in this request, in the same run. The rejection may have been
 * lifted.
 */
export function didRejectActionOf({ question }: RequestState, other: RequestState): boolean {
  if (question?.approval.status !== 'rejected' || question.rejectedIn !== undefined) return false;
  const { subject, approval } = other.question ?? {};
  if (subject?.run === undefined || subject.run !== question.subject.run) return false;
  return question.approval.digests.includes(approval?.digest ?? '');
}

// Further requests about the same action are checked when an approver decides about them.
const MOST_ALIKE = 200;

/** Ends the other open requests of a run about an action that people have just rejected. */
export async function endDuplicateRequests(requestId: string, { requests }: Pick<Store, 'requests'>): Promise<void> {
  const rejected = (await requests.get(requestId))?.state;
  const run = rejected?.question?.subject.run;
  if (rejected === undefined || run === undefined) return;
  const open = await Promise.all(
    ['pending', 'suspended'].map((status) => requests.listStates({ run, openStatus: status, limit: MOST_ALIKE })),
  );
  const alike = open.flat().filter((each) => didRejectActionOf(rejected, each));
  const [by = ''] = listRejecters(rejected);
  for (const { workflowId } of alike) {
    try {
      await Context.current().client.workflow.getHandle(workflowId).signal('supersede', { by, requestId });
    } catch (error) {
      if (!(error instanceof WorkflowNotFoundError)) throw error;
    }
  }
}
