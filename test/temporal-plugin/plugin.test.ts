import type { WorkerOptions } from '@temporalio/worker';
import { expect, it, vi } from 'vitest';
import { getActivityActionId, MandatePlugin, type PluginOptions } from '../../packages/tools/temporal/index.ts';
import { govern } from '../../packages/tools/index.ts';
import { startServer } from '../tools/support.ts';
import { createActivityEnvironment } from '../support/activity-environment.ts';

const ACCESS = { url: 'http://127.0.0.1:1', agentKey: 'mdk_test' };

function configure(options: Partial<PluginOptions>, worker: Partial<WorkerOptions> = {}): WorkerOptions {
  const plugin = new MandatePlugin({ ...ACCESS, activities: ['refund'], ...options });
  return plugin.configureWorker({ taskQueue: 'shop', activities: { refund: () => 1 }, ...worker });
}

it.each<[string, Partial<PluginOptions>, Partial<WorkerOptions>, RegExp]>([
  ['an activity that it lacks', { activities: ['refnud'] }, {}, /no activity refnud. It has: refund/],
  ['an activity that is named twice', { activities: ['refund', 'refund'] }, {}, /named twice/],
  ['no list of activities', { activities: 'refund' as never }, {}, /names of activities/],
  ['an activity that is no function', { activities: { refund: 1 } as never }, {}, /or functions/],
  ['no time between polls', { maxPollSeconds: 0 }, {}, /at least 1/],
  ['later', { later: true } as object, {}, /workflow itself waits/],
  ['a misspelt option', { keys: () => 1 } as object, {}, /option keys is unknown/],
  ['an option that only govern has', { pause: true } as object, {}, /option pause is unknown/],
  ['remarks that are no list', { remarks: 'reason' as never }, {}, /list of argument names/],
  ['no agent key', { agentKey: '' }, {}, /MANDATE_AGENT_KEY/],
  ['a bundle without the plugin', {}, { workflowBundle: { code: '' } }, /bundleWorkflowCode/],
])('starts no worker with %s', (_, options, worker, message) => {
  expect(() => configure(options, worker)).toThrow(message);
});

it.each([
  ['Mandate does not answer', 1, { type: 'Mandate.waiting', nonRetryable: false }],
  ['an argument is no JSON', 1n, { type: 'Mandate.invalid', nonRetryable: true }],
])('does not run an activity without a workflow if %s', async (_, amount, failure) => {
  const [url, refund] = [await startServer(({ socket }) => void socket.destroy()), vi.fn<() => void>()];
  const { activities } = configure({ url, retrySeconds: 0 }, { activities: { refund: async () => refund() } });
  const governed = (activities as Record<'refund', (input: object) => Promise<void>>).refund;

  await expect(createActivityEnvironment().run(governed, { amount })).rejects.toMatchObject(failure);
  expect(refund).not.toHaveBeenCalled();
});

it('fails an activity that needs its action on a worker without the plugin', async () => {
  await expect(createActivityEnvironment().run(async () => getActivityActionId())).rejects.toThrow('does not govern');
});

it('refuses a governed function in an activity that would lose its second argument', async () => {
  const refund = govern((input: object) => input, { ...ACCESS, name: 'refund', session: 'one' });

  await expect(createActivityEnvironment().run(async () => refund({}, { dryRun: true } as object))).rejects.toThrow(
    'would not get dryRun',
  );
});
