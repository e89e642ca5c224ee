import { createTaskPipeline } from '../../src/cli/do/task-pipeline.ts';
import type { Store } from '../../src/store/open.ts';
import { RunOnStore } from './run-on-store.ts';

/** Opens the run that `mandate do` would start in a folder. No agent works on it. */
export async function openTask(store: Store, runId: string, objective: string, folder: string): Promise<RunOnStore> {
  const pipeline = createTaskPipeline(
    {
      objective,
      folder,
      agent: { id: 'claude', adapter: 'claude' },
      model: undefined,
      remote: 'origin',
      pushRemote: undefined,
      base: 'main',
      approvers: [],
      isSignedOff: false,
      runsHooks: true,
      setup: undefined,
      checks: ['npm test'],
      checkSeconds: 600,
      budget: { maxTokens: 500_000 },
      hasPlan: false,
      isSandboxed: true,
      hosts: [],
      copies: [],
      variables: [],
      asksAboutBase: false,
    },
    `mandate/${runId}`,
  );
  const run = new RunOnStore(store, runId);
  await run.open({ pipeline, requester: 'priya' });
  return run;
}
