import { replayHistories } from 'mandate/testing';
import { expect, it } from 'vitest';

// Fails if your change would break runs that are waiting. If you don't have any yet, run: npm run record
it('replays a recorded run on the current workflow code', async () => {
  const replayed = await replayHistories('test/histories', { workflowsPath: 'src/workflows.ts' });

  expect(replayed.map(({ workflowType }) => workflowType)).toContain('agent');
});
