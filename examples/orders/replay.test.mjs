import { replayHistories } from 'mandate/testing';
import { expect, it } from 'vitest';

it('replays the saved runs with the installed version of Mandate', async () => {
  const replayed = await replayHistories('histories');

  expect(replayed.map(({ workflowType }) => workflowType)).toContain('governedRun');
});
