import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { becomes, reconcile } from '../../support/dispatches.ts';
import { Team, type Command } from './team.ts';

type Sdk = 'TypeScript' | 'Python' | 'Go' | 'Java';

interface Situation {
  readonly kind: JsonObject;
  /** Default: three days of leave for a new employee. `fields` adds to that. */
  readonly payload?: JsonObject;
  readonly fields?: JsonObject;
  readonly outcome: { readonly status: Parameters<typeof becomes>[1] };
  readonly bookings?: 1;
  readonly only?: readonly Sdk[];
}

const done = (receipt: object) => ({ status: 'completed', receipt }) as const;
const failed = (text: RegExp) => ({ status: 'completed_with_error', error: expect.stringMatching(text) }) as const;
const unknown = (text: RegExp) => ({ status: 'needs_reconciliation', error: expect.stringMatching(text) }) as const;

// A TypeScript worker neither checks types nor reads protobuf by default.
const TYPED: readonly Sdk[] = ['Python', 'Go', 'Java'];
const NOTE = { activity: 'Note', args: ['employee', 'memo'], payload: { properties: { employee: {}, memo: {} } } };
const RESTART = { activity: 'Restart', messageType: 'temporal.api.common.v1.WorkflowExecution' };

const SITUATIONS: Record<string, Situation> = {
  'returns its receipt': { kind: {}, outcome: done({ booked: expect.stringMatching(/^Zoë /) }), bookings: 1 },
  'fails with a listed error': { kind: {}, fields: { days: 31 }, outcome: failed(/only 30 days left/) },
  'is unknown after an unlisted error, even if its cause is listed': {
    kind: { activity: 'BookAndWrap' },
    outcome: unknown(/second booking failed/),
    bookings: 1,
  },
  'is unknown after a returned error': { kind: { activity: 'Decline' }, outcome: unknown(/manager declined/) },
  'fails with a returned error if its kind says so': {
    kind: { activity: 'Decline', returnedError: 'failed' },
    outcome: failed(/^The manager declined/),
  },
  "fails if the worker doesn't have it": { kind: { activity: 'Book' }, outcome: failed(/didn't start: .*Book\b/) },
  "fails if the worker can't decode its argument": {
    kind: { messageType: 'acme.Unknown' },
    outcome: failed(/didn't start/),
  },
  'fails, and names the field, if a value has the wrong type': {
    kind: {},
    fields: { days: 'many' },
    outcome: failed(/didn't start: .*days/s),
    only: TYPED,
  },
  "is unknown after an error that resembles the worker's refusal": {
    kind: { activity: 'BookAndMisread' },
    outcome: unknown(/ threw /),
    bookings: 1,
  },
  'fails if a required argument is missing': {
    kind: NOTE,
    payload: {},
    outcome: failed(/didn't start: .*employee/),
    only: ['Python'],
  },
  'is unknown if its own code leaves out an argument': {
    kind: { activity: 'BookAndMiscall' },
    outcome: unknown(/positional argument/),
    bookings: 1,
    only: ['Python'],
  },
  'runs without an optional argument': {
    kind: NOTE,
    payload: { employee: 'Ada' },
    outcome: done({ employee: 'Ada', memo: 'none' }),
  },
  'gets a 64-bit integer from a string': {
    kind: { activity: 'Credit' },
    payload: { account: '9007199254740993' },
    outcome: done({ next: '9007199254740994' }),
  },
  'gets and returns a protobuf message': {
    kind: RESTART,
    payload: { workflowId: 'leave', runId: 'one' },
    outcome: done({ workflowId: 'leave', runId: 'after one' }),
    only: TYPED,
  },
  "fails if the message doesn't have one of the fields": {
    kind: RESTART,
    payload: { workflowId: 'leave', run: 'one' },
    outcome: failed(/didn't start/),
    only: ['Python', 'Go'],
  },
  "runs without a field that the message doesn't have": {
    kind: RESTART,
    payload: { workflowId: 'leave', runId: 'one', reason: 'typo' },
    outcome: done({ runId: 'after one' }),
    only: ['Java'],
  },
  'fails with a listed error that has a message in its details': {
    kind: RESTART,
    payload: { workflowId: 'leave' },
    outcome: failed(/^The run is missing/),
    only: TYPED,
  },
};

/** Runs every situation against a real worker of one SDK. */
export function describeWorker(sdk: Sdk, install: () => Promise<Command>): void {
  const situations = Object.entries(SITUATIONS)
    .filter(([, { only }]) => only?.includes(sdk) ?? true)
    .map(([title, situation], index) => ({ ...situation, title, name: `kind_${index}` }));

  describe(`a ${sdk} activity`, () => {
    const team = new Team();
    let command: Command;

    beforeAll(async () => {
      command = await install();
      const kinds = situations.map(({ name, kind }) => ({ ...kind, name, taskQueue: 'book' }));
      await team.open([...kinds, { name: 'book' }, { name: 'crashing' }]);
      await Promise.all([team.mandate.work(['executor']), team.startWorker('book', command)]);
    });
    afterAll(() => team.close());

    it.concurrent('completes with a result that comes after its timeout', async () => {
      const handle = await team.startBooking('book', 'Finn', 1);
      await becomes(handle, 'needs_reconciliation');
      expect(await reconcile(handle, 'did_not_happen')).toMatchObject({ isActivityOpen: true });

      team.release('Finn');

      expect(await handle.result()).toMatchObject(done({ booked: 'Finn' }));
      expect(team.count('Finn')).toBe(1);
    });

    it.concurrent("is unknown if its worker is killed, and doesn't run on the next one", async () => {
      const kill = await team.startWorker('crashing', command);
      const handle = await team.startBooking('crashing', 'Ben', 15);
      await kill();
      await team.startWorker('crashing', command);

      await becomes(handle, 'needs_reconciliation');

      expect(await reconcile(handle, 'did_not_happen')).toMatchObject({ isActivityOpen: true });
      expect(await reconcile(handle, 'did_not_happen', { workerDied: true })).toMatchObject({ outcome: 'accepted' });
      expect(team.count('Ben')).toBe(1);
    });

    it.concurrent.for(situations.map((each) => [each.title, each] as const))('%s', async ([, situation]) => {
      const { name, payload, fields, outcome, bookings = 0 } = situation;
      const employee = `Zoë ${randomUUID()}`;

      const handle = await team.dispatch(name, payload ?? { employee, days: 3, ...fields });

      expect(await becomes(handle, outcome.status)).toMatchObject(outcome);
      expect(team.count(employee)).toBe(bookings);
    });
  });
}
