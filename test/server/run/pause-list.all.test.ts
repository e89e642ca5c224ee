import { expect, it } from 'vitest';
import type { Viewer } from '../../../src/server/frame/frame.tsx';
import { PauseList } from '../../../src/server/run/pause-list.tsx';

it.each([
  ["keeps an operator's reason", 'mandate resume r1', 'request 42 is overdue'],
  ['hides the ID of a request that holds its run', 'mandate inbox 42', 'a request is overdue'],
])('%s', async (_what, resume, shown) => {
  const pause = {
    scope: 'run',
    run: 'r1',
    by: 'ana',
    reason: 'request 42 is overdue',
    since: '',
    resume,
    goesOn: [],
  } as const;
  const viewer = { isOperator: true, clock: { formatDateTime: (time: string) => time } } as Viewer;

  expect(String(await PauseList({ pauses: [pause], names: new Map(), viewer }))).toContain(shown);
});
