import { expect, it } from 'vitest';
import { summarizeStageError } from '../../../src/server/run/stage-error.tsx';

it("never reads an agent's error as Mandate's", () => {
  const own = 'The backup of the account failed.';

  expect(summarizeStageError(`${own} EXECUTE failed: The agent stopped.`, 'other')).toBe(own);
});
