import { expect, it } from 'vitest';
import type { Execution } from '../../soak/outages/call.ts';
import { checkOutages } from '../../soak/outages/consistency.ts';
import type { OutageFacts } from '../../soak/outages/facts.ts';
import { summarizeOutages } from '../../soak/outages/summary.ts';

type Story = Partial<OutageFacts>;

const NEVER_ARRIVED: OutageFacts = {
  session: 's1',
  sort: { meets: 'lost answers' },
  firstAnswer: 'Not done',
  repeatAnswer: undefined,
  executions: [],
  delivered: [],
  recorded: [],
  awaitsPoller: false,
};

function ranBy(...callers: Execution['by'][]): Story {
  return { executions: callers.map((by) => ({ by, outcome: 'done' })), recorded: ['done'] };
}

const DONE: Story = { ...ranBy('first call'), firstAnswer: 'a result' };
const POLLED: Story = { ...ranBy('poller'), firstAnswer: 'Not confirmed', delivered: ['done'] };
const FAILED: Story = { executions: [{ by: 'first call', outcome: 'failed' }], recorded: ['failed'] };
const MADE_AGAIN: Story = { sort: { meets: 'lost answers', isMadeAgain: true } };

it.each<[string, Story]>([
  ['a call that never arrived', {}],
  ['a claim that was given back', { recorded: ['interrupted'] }],
  ['an approval that stays unused', { recorded: ['approved'] }],
  ['a recorded result', DONE],
  ['a recorded failure', FAILED],
  ['an unconfirmed call that ran', POLLED],
  ['a repeat that ran after "Not done"', { ...MADE_AGAIN, ...ranBy('repeat'), repeatAnswer: 'a result' }],
])('accepts %s', (_, story) => {
  expect(checkOutages([{ ...NEVER_ARRIVED, ...story }])).toEqual([]);
});

it.each<[string, string, Story]>([
  ['double', 'a repeat that ran too', { ...DONE, ...ranBy('first call', 'repeat') }],
  ['misstated', 'a call that a poller ran after "Not done"', { ...POLLED, firstAnswer: 'Not done' }],
  ['misstated', '"Not done" after the effect', { ...DONE, firstAnswer: 'Not done' }],
  ['unreported', 'a result that became unknown', { ...DONE, recorded: ['unknown'] }],
  ['unreported', 'a failure that is still running', { ...FAILED, recorded: ['running'] }],
  ['unreported', 'a result without a record', { ...DONE, recorded: [] }],
  ['unreported', "a claim that wasn't given back", { recorded: ['unknown'] }],
  ['disagrees', 'a result that is recorded as a failure', { ...DONE, recorded: ['failed'] }],
  ['disagrees', 'a record without an execution', { recorded: ['done'] }],
  ['undelivered', 'a call that stays due', { recorded: ['approved'], awaitsPoller: true }],
  ['undelivered', 'an outcome that the application never got', { ...POLLED, delivered: ['unknown'] }],
  ['lost', 'a request that stays pending', { recorded: ['pending'] }],
  ['lost', 'a repeat without a result', { ...MADE_AGAIN, repeatAnswer: 'Not done' }],
])('reports %s for %s', (book, _, story) => {
  expect(checkOutages([{ ...NEVER_ARRIVED, ...story }])).toMatchObject([{ book, id: 's1' }]);
});

it("doesn't credit calls that missed their planned trouble", () => {
  const { calls, ...tested } = summarizeOutages([
    { ...NEVER_ARRIVED, firstAnswer: 'Not confirmed' },
    { ...NEVER_ARRIVED, sort: { meets: 'outage at end' }, recorded: ['interrupted'] },
  ]);

  expect(calls).toBe(2);
  expect(Math.max(...Object.values(tested))).toBe(0);
});
