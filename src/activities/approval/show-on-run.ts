import { Context } from '@temporalio/activity';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import { runWorkflowId } from '../../contract/ids.ts';
import type { WaitingMessage } from '../../contract/run/run-progress.ts';
import type { Store } from '../../store/open.ts';

const ANSWER_WITHIN_MS = 2_000;

/**
 * Shows on a run's workflow which decisions a request needs, and removes them when it needs none. The request's
 * workflow could send these signals too, but each would cost it another step. It still sends the rare other texts.
 * `shownOn` is the run that shows the request.
 */
export async function showOnRun<Progress extends RequestProgress>(
  requestId: string,
  progress: Progress,
  { runs }: Pick<Store, 'runs'>,
  shownOn?: string,
): Promise<Progress> {
  const { waiting } = progress;
  if (waiting?.found === undefined) {
    if (shownOn !== undefined) await signalWaitingText(shownOn, { requestId });
    return progress;
  }
  const { run, ...rest } = waiting;
  // Sessions and the runs that other programs name have no workflow. Asking the database is cheaper than a failed signal.
  const isShown =
    run !== undefined && (await runs.has(run)) && (await signalWaitingText(run, { requestId, text: waiting.text }));
  return { ...progress, waiting: { ...rest, ...(isShown && { shownOn: run }) } };
}

/** Returns false if there is no such run. Decisions do not wait for a text, so no failure is thrown. */
async function signalWaitingText(run: string, message: WaitingMessage): Promise<boolean> {
  const { client } = Context.current();
  try {
    await client.withDeadline(Date.now() + ANSWER_WITHIN_MS, () =>
      client.workflow.getHandle(runWorkflowId(run)).signal('waiting', message),
    );
    return true;
  } catch {
    return false;
  }
}
