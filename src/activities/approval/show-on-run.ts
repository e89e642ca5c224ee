import { Context } from '@temporalio/activity';
import type { JudgedMessages } from '../../contract/approval/request-progress.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { WaitingMessage } from '../../contract/run/run-progress.ts';
import { toWaitingMessage } from '../../policy/approval/waiting.ts';

const ANSWER_WITHIN_MS = 2_000;

interface ShownRequestIds {
  readonly requestId: string;
  /** Whether an earlier activity may have shown the request on its run. */
  readonly mayBeShown: boolean;
  /** Returns the id of the run's workflow. Sessions and the runs that other programs name have none. */
  readonly findRun: () => Promise<string | undefined>;
}

/**
 * Shows on a run's workflow which decisions a request needs and has refused, and removes it when it needs none. The
 * request's workflow could send these signals too, but each would cost it another step. It still sends the rare other
 * texts.
 */
export async function showOnRun<Progress extends JudgedMessages>(
  progress: Progress,
  { requestId, mayBeShown, findRun }: ShownRequestIds,
): Promise<Progress> {
  const { version, waiting, refusals } = progress;
  const asking = waiting?.found === undefined ? undefined : waiting;
  if (asking === undefined && !mayBeShown) return progress;
  const workflowId = await findRun();
  const message = { ...toWaitingMessage(requestId, waiting), version, ...omitUndefined({ refusals }) };
  // Without the signal, the run's query would be outdated. So the request's workflow then sends it.
  if (workflowId !== undefined && !(await signalWaitingText(workflowId, message)))
    return waiting === undefined ? { ...progress, removeFrom: workflowId } : progress;
  if (asking === undefined) return progress;
  const { run, ...rest } = asking;
  return { ...progress, waiting: { ...rest, ...(workflowId !== undefined && omitUndefined({ shownOn: run })) } };
}

/** Returns whether the run has the signal. Decisions do not wait for a text, so no failure is thrown. */
async function signalWaitingText(workflowId: string, message: WaitingMessage): Promise<boolean> {
  try {
    const { client } = Context.current();
    await client.withDeadline(Date.now() + ANSWER_WITHIN_MS, () =>
      client.workflow.getHandle(workflowId).signal('waiting', message),
    );
    return true;
  } catch {
    return false;
  }
}
