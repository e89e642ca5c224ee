import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import { withClockAhead } from '../clock-ahead.ts';
import {
  aDispatch,
  approve,
  becomes,
  outcomeOf,
  reconcile,
  requestOf,
  startDispatch,
  type DispatchHandle,
} from '../dispatches.ts';
import { until } from '../until.ts';
import type { Path, Surroundings } from './path.ts';

function path(
  where: string,
  overrides: Partial<DispatchRequest>,
  act: (handle: DispatchHandle, surroundings: Surroundings) => Promise<unknown>,
): Path {
  return async (surroundings) => {
    const { mandate, receiver } = surroundings;
    const handle = await startDispatch(mandate.client, aDispatch(`${receiver.url}${where}`, overrides));
    await act(handle, surroundings);
    const current = mandate.client.workflow.getHandle(handle.workflowId);
    await current.result();
    return [handle];
  };
}

const NONE = { approval: 'none' } as const;

const nothing = (): Promise<void> => Promise.resolve();

const now = (): { readonly by: string; readonly time: string } => ({ by: 'olga', time: new Date().toISOString() });

/** Keeps the executors paused until an action has happened. */
function stopped(act: (handle: DispatchHandle) => Promise<unknown>): Path {
  return async (surroundings) => {
    const { pauses } = surroundings.mandate.store;
    await pauses.pause({ scope: 'executors' }, { ...now(), reason: 'looking' });
    return path('/ok', NONE, async (handle) => {
      await until('it being deferred', async () => (await outcomeOf(handle)).deferred);
      await act(handle);
      await pauses.resume({ scope: 'executors' }, now());
    })(surroundings);
  };
}

export const DISPATCHES: Record<string, Path> = {
  'action-approved': path('/ok', {}, (handle, { mandate }) => approve(mandate.client, handle)),
  'action-without-people': path('/ok', NONE, nothing),
  'action-with-clock-ahead': (surroundings) =>
    withClockAhead(5_000, () => path('/ok', {}, (handle) => handle.signal('approve', 'ana'))(surroundings)),
  'action-rejected': path('/ok', {}, (handle) => handle.signal('reject', { by: 'ana', reason: 'no' })),
  'action-cancelled': path('/ok', {}, async (handle) => {
    await requestOf(handle);
    await handle.cancel();
  }),
  'action-reconciled': path('/answer/500', NONE, async (handle) => {
    await becomes(handle, 'needs_reconciliation');
    await reconcile(handle, 'perhaps');
    await reconcile(handle, 'happened', { url: 'https://example.org/it' });
  }),
  'action-deferred': stopped(nothing),
  'action-cancelled-while-unknown': path('/answer/500', NONE, async (handle) => {
    await becomes(handle, 'needs_reconciliation');
    await handle.cancel();
    await reconcile(handle, 'did_not_happen');
  }),
  'action-cancelled-while-deferred': stopped((handle) => handle.cancel()),
  'action-continued': stopped(async (handle) => {
    const { runId } = await handle.describe();
    await until('a new history', async () => (await handle.describe()).runId !== runId);
  }),
  'action-expired-without-an-executor': async (surroundings) => {
    await surroundings.mandate.rest(['executor']);
    const recorded = await path('/ok', { ...NONE, ttlSeconds: 2 }, nothing)(surroundings);
    await surroundings.mandate.work(['executor']);
    return recorded;
  },
  'action-taken-up': path('/answer/500', NONE, async (handle, { mandate }) => {
    await becomes(handle, 'needs_reconciliation');
    await handle.terminate('an operator ended it');
    const { client, store } = mandate;
    const onTrouble = (trouble: unknown): never => {
      throw trouble;
    };
    const sweep = startEndingOrphanedWork({ workflows: client.workflow, store, everyMs: 500, onTrouble });
    const current = client.workflow.getHandle(handle.workflowId) as DispatchHandle;
    await until('it being taken up', async () => (await current.describe()).status.name === 'RUNNING');
    await sweep.stop();
    await reconcile(current, 'happened');
  }),
};
