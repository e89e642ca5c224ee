import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { showCallRequest } from '../../../src/display/request/show-request.ts';
import { buildCallUpdate, saveUpdate } from '../../../src/integrations/calls/change.ts';
import { toInboxItem } from '../../../src/policy/approval/inbox-item.ts';
import { prune } from '../../../src/worker/retention/prune.ts';
import { CallWorld } from '../../support/call-world.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { createChatApi } from './chat-api.ts';

// `test/tools/testing` has the situations that the fakes share. These need the server's store, pages or transactions.

const HOUR_MS = 3_600_000;

describeOnSharedDatabases('a call that may repeat another', (useDatabase) => {
  let world: CallWorld;
  let session: string;
  const { send, decide } = createChatApi(() => ({ world, session }));
  beforeAll(async () => {
    const rules = `
approvers: [ana]
allow: [{ tool: seat }, { tool: change_seat }, { tool: refund, when: input.amount < 50 }]
`;
    world = await CallWorld.start({ rules, env: await useDatabase() });
  });
  beforeEach(() => {
    session = randomUUID();
  });
  afterAll(() => world.stop());

  const pick = (seat: string, more = {}) => send('seat', { seat }, { callId: randomUUID(), ...more });
  const refund = (input: JsonObject) => send('refund', { order: 7, ...input });

  async function take(seat: string, more = {}): Promise<string> {
    const { id, report } = await pick(seat, more);
    await report('happened', { result: `Your seat is now ${seat}` });
    return id;
  }

  async function backdate(id: string, byMs: number): Promise<void> {
    const { store } = world.mandate;
    const action = (await store.toolCalls.get(id))!;
    const state = { ...action.state, draft: { ...action.state.draft, begunAtMs: Date.now() - byMs } };
    expect(await saveUpdate(action, store, { ...buildCallUpdate(state, () => ({})), state })).not.toBe('changed');
  }

  async function readWarnings(id: string, seesFacts = true): Promise<string[]> {
    const { store } = world.mandate;
    const { state } = (await store.requests.get(id))!;
    const shown = await showCallRequest(toInboxItem(state, state.question!), state, store, { zone: 'UTC', seesFacts });
    return shown!.warnings.map(({ text }) => text);
  }

  async function sendBackRefund(): Promise<void> {
    await decide((await refund({ amount: 90 })).id, { verdict: 'reject', reason: 'Request changes: Pay less' });
  }

  it("shows the approver the earlier call's time and result", async () => {
    await take('12A');
    await take('14C');

    expect(await readWarnings((await pick('12A')).id)).toEqual([
      expect.stringMatching(
        /^The same call already ran on .*\d\d:\d\d.*, with the result “Your seat is now 12A”\. It has run with other values since\. If you approve, it runs again\.$/,
      ),
    ]);
  });

  it('shows the earlier result if people decide about each repetition', async () => {
    await take('12A', { repeatable: 'ask' });

    const { id } = await pick('12A', { repeatable: 'ask' });

    expect(await readWarnings(id)).toEqual([expect.stringContaining('Your seat is now 12A')]);
  });

  it('keeps the earlier result out of notifications', async () => {
    await take('12A');
    await take('14C');

    expect(await readWarnings((await pick('12A')).id, false)).toEqual([expect.not.stringContaining('Your seat')]);
  });

  it.each([
    [23, 'done'],
    [25, 'waiting'],
  ])('after %i hours, gives a new call ID the status %s', async (hours, status) => {
    await backdate(await take('12A'), hours * HOUR_MS);

    expect(await pick('12A')).toMatchObject({ status });
  });

  it.each(['ran', 'repeated'])('gives the call ID that %s its result days later', async (callId) => {
    const id = await take('12A', { callId: 'ran' });
    await pick('12A', { callId: 'repeated' });
    await backdate(id, 100 * HOUR_MS);

    expect(await pick('12A', { callId })).toMatchObject({ status: 'done', id, result: 'Your seat is now 12A' });
  });

  it('returns the result if only another tool has run since', async () => {
    await take('12A');
    await (await refund({ amount: 9, tool: 'seat' })).report('happened');

    expect(await pick('12A')).toMatchObject({ status: 'done' });
  });

  it('opens one request for simultaneous repeats, and runs it once', async () => {
    await take('12A');
    await take('14C');
    const repeat = () => Promise.all(Array.from({ length: 6 }, () => pick('12A')));

    const ids = [...new Set((await repeat()).map(({ id }) => id))];
    expect(ids).toHaveLength(1);
    await decide(ids[0]!);

    expect((await repeat()).filter(({ status }) => status === 'run')).toHaveLength(1);
  });

  it('asks about a repeat of a call that ran under a former name', async () => {
    const renamed = { callId: 'new', formerly: { tool: 'seat' } };
    await take('12A');
    await (await send('change_seat', { seat: '14C' }, renamed)).report('happened');

    expect(await send('change_seat', { seat: '12A' }, { ...renamed, callId: 'newer' })).toMatchObject({
      status: 'waiting',
    });
  });

  it('names the first correction in the request for a second one', async () => {
    await sendBackRefund();
    await (await refund({ amount: 9 })).report('happened');

    expect(await readWarnings((await refund({ amount: 19 })).id)).toEqual([
      expect.stringMatching(/^Possible duplicate of .*already ran/),
    ]);
  });

  it('runs one of several corrections that are made at the same time', async () => {
    await sendBackRefund();

    const answers = await Promise.all([9, 19, 29, 39].map((amount) => refund({ amount })));

    expect(answers.map(({ status }) => status).toSorted()).toEqual(['run', 'waiting', 'waiting', 'waiting']);
  });

  it('asks about a repeat after retention has removed the earlier calls', async () => {
    const { store, folder } = world.mandate;
    await take('12A');
    await take('14C');
    const nowMs = Date.now() + 500 * 24 * HOUR_MS;
    await prune(store, { dataFolder: folder, retention: {} }, { parts: ['rows'], by: 'olga', isDryRun: false, nowMs });

    expect(await readWarnings((await pick('12A')).id)).toEqual([
      expect.stringMatching(/already ran on (?!.*Your seat)/),
    ]);
  });
});
