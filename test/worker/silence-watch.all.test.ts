import { expect, it, onTestFinished, vi } from 'vitest';
import { createSilenceWatch } from '../../src/worker/orphaned-activities.ts';
import { until } from '../support/until.ts';
import { ANA, World } from '../workflows/workflow-agent/world.ts';

it("doesn't ask Temporal about a workflow agent, unless its record can't be read", async () => {
  const world = new World();
  await world.open();
  onTestFinished(() => world.close());
  await world.startWorker();
  const run = await world.start({ stage: { plan: { agent: true, exact: true, approval: ANA } } });
  await run.next();
  const { client, store } = world.mandate;
  const describeWorkflowExecution = vi.fn<() => Promise<object>>(async () => ({ pendingActivities: [] }));
  const workflowService = Object.create(client.workflow.workflowService, {
    describeWorkflowExecution: { value: describeWorkflowExecution },
  });
  const watched = {
    workflow: Object.create(client.workflow, { workflowService: { value: workflowService } }),
  } as never;

  const withoutDatabase = createSilenceWatch(watched, {
    agents: { get: () => Promise.reject(new Error('down')) },
  } as never);
  await until('the agent to be listed', async () => {
    await withoutDatabase();
    return describeWorkflowExecution.mock.calls.length > 0;
  });
  describeWorkflowExecution.mockClear();
  await createSilenceWatch(watched, store)();

  expect(describeWorkflowExecution).not.toHaveBeenCalled();
});
