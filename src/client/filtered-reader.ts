import { approvalWorkflowId, runWorkflowId } from '../contract/ids.ts';
import type { Read } from '../contract/read-activities.ts';
import { MandateError } from './error.ts';
import { createReader, unknownRequest, unknownRun, type Reader } from './reader.ts';

/**
 * Returns a reader that only finds what `read` does. A run or a request that has just been started isn't stored yet, so
 * `unfiltered` waits for that. If it was refused, `isOwnStart` says whether the reader may learn why.
 */
export function createFilteredReader(
  read: Read,
  unfiltered: Pick<Reader, 'show' | 'request'>,
  isOwnStart: (workflowId: string) => Promise<boolean>,
): Reader {
  async function find<View>(
    workflowId: string,
    readView: () => Promise<View | null>,
    awaitOpening: () => Promise<unknown>,
  ): Promise<View | null> {
    const view = await readView();
    if (view !== null) return view;
    await awaitOpening().catch(async (error: unknown) => {
      if (!(error instanceof MandateError) || (await isOwnStart(workflowId))) throw error;
    });
    return readView();
  }

  return createReader(read, {
    async run(runId) {
      const readView = () => read('readRun', { runId });
      const view = await find(runWorkflowId(runId), readView, () => unfiltered.show(runId));
      if (view === null) throw unknownRun(runId);
      return view;
    },
    async request(requestId) {
      const readView = () => read('readRequest', { requestId });
      const view = await find(approvalWorkflowId(requestId), readView, () => unfiltered.request(requestId));
      if (view === null) throw unknownRequest(requestId);
      return view;
    },
  });
}
