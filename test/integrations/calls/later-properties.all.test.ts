import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { CallDeps } from '../../../src/integrations/calls/deps.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import type { Caller, Report } from './caller.ts';
import { Chat, REASONS, type ChatSetup } from './chat.ts';

let mandate: Mandate;
let deps: CallDeps;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'], approvalRules: {} });
  const { config, client, store } = mandate;
  deps = { ...config, client, store, trustNamespace: true, limits: { limits: undefined, perAgent: undefined } };
});
afterAll(() => mandate.stop());

async function finishCall(chat: Chat, index: number, report?: Report): Promise<void> {
  do await chat.stepModel(index, report);
  while (chat.models[index] !== undefined);
}

/** Lets a poller work until it's done with one call, or until its caller is in the given state. */
async function pollUntil(
  chat: Chat,
  index: number,
  isThere: (caller: Caller) => boolean,
  report?: Report,
): Promise<void> {
  do {
    const { caller, outcome } = chat.pollers[index] ?? {};
    if (caller !== undefined && outcome === undefined && isThere(caller)) return;
    await chat.stepPoller(index, report);
  } while (chat.pollers[index]?.dueId !== undefined);
}

async function finishWithdrawal(chat: Chat, index?: number): Promise<void> {
  do await chat.stepWithdrawal(index);
  while (chat.withdrawal !== undefined);
}

const EVENTS = {
  call: (chat, index) => finishCall(chat, index),
  'call fails temporarily': (chat, index) => finishCall(chat, index, 'temporary'),
  async 'models step'(chat) {
    for (const each of REASONS.keys()) await chat.stepModel(each);
  },
  poll: (chat, index) => chat.stepPoller(index),
  async 'pollers step'(chat) {
    for (const each of REASONS.keys()) await chat.stepPoller(each);
  },
  plan: (chat, index) => pollUntil(chat, index, ({ hasPlan }) => hasPlan),
  claim: (chat, index) => pollUntil(chat, index, ({ answer }) => answer === 'run'),
  fail: (chat, index) => chat.stepPoller(index, 'failed'),
  'fail temporarily': (chat, index) => pollUntil(chat, index, () => false, 'temporary'),
  'give back': (chat, index) => pollUntil(chat, index, () => false, 'unstarted'),
  'pass delays': (chat) => chat.passDelays(),
  approve: (chat, index) => chat.decide(index, 'approve'),
  'approve by email': (chat, index) => chat.decide(index, 'approve', 'ben'),
  reject: (chat, index) => chat.decide(index, 'reject'),
  kill: (chat, index) => chat.loseLease(index, true),
  stall: (chat, index) => chat.loseLease(index, false),
  async 'change facts'(chat) {
    chat.flight = chat.flight === 'A' ? 'B' : 'A';
  },
  'withdraw all': (chat) => finishWithdrawal(chat),
  'withdraw one': (chat, index) => finishWithdrawal(chat, index),
  'withdrawal steps': (chat, index) => chat.stepWithdrawal(index === 2 ? undefined : index),
} satisfies Record<string, (chat: Chat, index: number) => Promise<unknown>>;

type EventName = keyof typeof EVENTS;

interface ChatEvent {
  readonly do: EventName;
  /** Selects the wording, the poller or the request. */
  readonly index: number;
}

function anEvent(weights: Partial<Record<EventName, number>>): fc.Arbitrary<ChatEvent> {
  const names = Object.entries(weights).map(([name, weight]) => ({
    weight,
    arbitrary: fc.constant(name as EventName),
  }));
  return fc.record({ do: fc.oneof(...names), index: fc.nat(2) });
}

function toEvents(index: number, ...names: EventName[]): ChatEvent[] {
  return names.map((name) => ({ do: name, index }));
}

/** Plays the events, lets every call end, and checks the chat. */
async function play(chat: Chat, events: readonly ChatEvent[]): Promise<void> {
  for (const event of events) await EVENTS[event.do](chat, event.index);

  if (chat.withdrawal !== undefined) await finishWithdrawal(chat);
  for (const index of REASONS.keys()) {
    if (chat.models[index] !== undefined) await finishCall(chat, index);
    await chat.loseLease(index, true);
  }
  await chat.passDelays();
  let steps = 0;
  while ((await chat.stepPoller(0)) || (await chat.decide(0, 'approve'))) expect((steps += 1)).toBeLessThan(200);
  expect(chat.faults).toEqual([]);
  expect([...chat.promised]).toEqual([]);
  expect(await chat.listWaiting()).toEqual([]);
}

const aVerdict = fc.constantFrom('allow', 'ask');

it('no sequence of rewordings, approvers, changed facts and killed pollers runs a call unasked, or loses its end', async () => {
  const seen = new Set<string>();
  const steps = { call: 4, 'models step': 4, poll: 5, 'pollers step': 11, approve: 3, 'approve by email': 3 };
  const mishaps = { kill: 1, stall: 1, 'change facts': 2, fail: 1, reject: 1 };
  const retries = { 'fail temporarily': 1, 'call fails temporarily': 1, 'pass delays': 2, 'withdraw one': 1 };
  const events = fc.array(anEvent({ ...steps, ...mishaps, ...retries }), { minLength: 40, maxLength: 50 });
  const property = fc.asyncProperty(aVerdict, events, (verdict, sequence) =>
    play(new Chat({ verdict, isReworded: true }, deps, seen), sequence),
  );
  const changesFacts = toEvents(
    0,
    'call',
    'approve',
    'fail temporarily',
    'change facts',
    'pass delays',
    'plan',
    'kill',
  );
  const bothWait = [...toEvents(0, 'call'), ...toEvents(1, 'call')];
  const examples: [ChatSetup['verdict'], ChatEvent[]][] = [
    ['ask', [...changesFacts, ...toEvents(1, 'call')]],
    ['ask', [...bothWait, ...toEvents(1, 'approve', 'call'), ...toEvents(0, 'approve by email', 'call')]],
    ['ask', [...bothWait, ...toEvents(0, 'approve', 'call'), ...toEvents(1, 'approve by email', 'call')]],
    ['ask', [...bothWait, ...toEvents(1, 'approve by email', 'call'), ...toEvents(0, 'approve', 'call')]],
  ];
  await fc.assert(property, { examples, numRuns: examples.length + 8, endOnFailure: true });
  expect([...seen]).toEqual(
    expect.arrayContaining([
      'claim by a poller',
      'repeat',
      'warning that came later',
      'changed facts',
      'kill',
      'delivery',
    ]),
  );
});

const APPROVED = toEvents(0, 'call', 'approve');
const FAILURE = toEvents(0, 'fail temporarily', 'pass delays');
const ALLOWED_FAILURE = toEvents(0, 'call fails temporarily', 'pass delays');

// Random sequences rarely reach these moments.
const STORIES: [ChatSetup['verdict'], ChatEvent[]][] = [
  ['ask', [...APPROVED, ...Array.from({ length: 7 }, () => FAILURE).flat()]],
  ['ask', [...APPROVED, ...FAILURE, ...toEvents(0, 'plan', 'withdraw all', 'claim')]],
  ['allow', [...ALLOWED_FAILURE, ...toEvents(0, 'plan', 'poll', 'poll', 'withdraw one', 'claim')]],
  ['allow', [...ALLOWED_FAILURE, ...toEvents(0, 'withdrawal steps', 'claim', 'withdraw one', 'fail temporarily')]],
  ['allow', [...ALLOWED_FAILURE, ...toEvents(0, 'claim', 'withdraw one', 'give back')]],
  [
    'allow',
    [
      ...ALLOWED_FAILURE,
      ...toEvents(1, 'call fails temporarily', 'pass delays', 'claim'),
      ...toEvents(0, 'claim'),
      ...toEvents(1, 'claim'),
    ],
  ],
];

it('calls run in order and at most six times, and never after a withdrawal', async () => {
  const seen = new Set<string>();
  const calls = { call: 1, 'call fails temporarily': 4, 'models step': 2, approve: 5, 'pass delays': 6 };
  const polls = { 'pollers step': 3, plan: 3, claim: 3, 'fail temporarily': 5, 'give back': 1, kill: 1, stall: 1 };
  const withdrawals = { 'withdraw all': 1, 'withdraw one': 2, 'withdrawal steps': 3 };
  const events = fc.array(anEvent({ ...calls, ...polls, ...withdrawals }), { minLength: 30, maxLength: 40 });
  const property = fc.asyncProperty(aVerdict, events, (verdict, sequence) =>
    play(new Chat({ verdict, isReworded: false }, deps, seen), sequence),
  );
  await fc.assert(property, { examples: STORIES, numRuns: STORIES.length + 6, endOnFailure: true });
  expect([...seen]).toEqual(
    expect.arrayContaining([
      'retry',
      'last attempt',
      'withdrawn',
      'tooLate',
      'withdrawn outcome',
      'withdrawal by an earlier ID',
      'withdrawal before the step of a poller',
      'claim during a withdrawal',
      'call that awaits its turn',
    ]),
  );
});
