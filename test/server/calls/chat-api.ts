import { randomUUID } from 'node:crypto';
import { expect } from 'vitest';
import { changeCall } from '../../../src/integrations/calls/change.ts';
import { DuePage, LeaseAnswer, type LaterOutcome } from '../../../src/contract/call/due.ts';
import { SessionWithdrawalAnswer, WaitingList, type WithdrawnCalls } from '../../../src/contract/call/waiting.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';

// The fields of all answers, so that a test need not narrow them.
type Answer = Record<'status' | 'id' | 'message', string> & { warning?: string; note?: string; edits?: JsonObject };
type Leased = { status: string; tool: string; input: JsonObject; callId: string; outcome: LaterOutcome };
type Withdrawn = WithdrawnCalls & { status: string; message: string };

/** The requests that a chat's application and its pollers send, one at a time. `current` names the test's session. */
export function createChatApi(current: () => { world: CallWorld; session: string }) {
  async function send(tool: string, input: JsonObject, more: { later?: boolean; [name: string]: unknown } = {}) {
    const { world, session } = current();
    const attempt = randomUUID();
    const call = { session, tool, input, context: {}, attempt, ...more };
    const answer = (await world.call(call)) as Answer;
    const report = (outcome: 'happened' | 'failed' | 'unknown', details = {}) =>
      world.report(answer.id, { attempt, outcome, ...details }) as Promise<{ status: string; retryAt?: string }>;
    const isFirstOfLater = more.later === true && more['dueId'] === undefined;
    const later = isFirstOfLater ? { session: call.session, tool, input } : undefined;
    const failTemporarily = () => report('failed', { error: 'bank down', temporary: true, later });
    return { ...answer, report, failTemporarily };
  }

  async function decide(id: string, more = {}) {
    const { client } = current().world;
    await castVote(client, id, { by: 'ana', verdict: 'approve', ...more });
    await until('the decision', async () => (await client.draft(id)).status !== 'pending');
  }

  async function post(path: string, body: object, key = current().world.key): Promise<unknown> {
    return (await current().world.post(`/calls/due${path}`, body, { key })).json();
  }

  const listDue = async (key?: string) =>
    DuePage.parse(await post('', {}, key)).calls.filter((call) => call.session === current().session);

  /** Leases a due call as a new poller. */
  async function leaseById(dueId: string) {
    const poller = randomUUID();
    const renew = async () => LeaseAnswer.parse(await post(`/${dueId}/lease`, { poller })) as Leased;
    const leased = await renew();
    const run = (more = {}) => send(leased.tool, leased.input, { later: true, dueId, callId: leased.callId, ...more });
    const release = (more = {}) => post(`/${dueId}/release`, { poller, ...more });
    return { ...leased, dueId, run, renew, release };
  }

  /** Leases the one due call of the session. */
  async function lease() {
    const due = await listDue();
    expect(due).toHaveLength(1);
    return leaseById(due[0]!.dueId);
  }

  /** Delivers the one due outcome of the session. */
  async function deliver() {
    const { outcome, release } = await lease();
    await release({ delivered: outcome.id });
    expect(await listDue()).toEqual([]);
    return outcome;
  }

  /** Moves the next attempt of an action, so that a test neither waits for it nor races against it. */
  async function moveRetry(id: string, byMs: number) {
    const { store } = current().world.mandate;
    await until('the new time', async () => {
      const action = (await store.toolCalls.get(id))!;
      expect(action.state.draft.call.retryAtMs).toBeDefined();
      return (await changeCall(action, store, () => ({ retryAtMs: Date.now() + byMs }))) !== 'changed';
    });
  }

  async function listWaiting(session = current().session, key = current().world.key) {
    return WaitingList.parse(await (await current().world.post('/calls/waiting', { session }, { key })).json()).calls;
  }

  async function withdraw(more = {}, key = current().world.key) {
    const { world, session } = current();
    const response = await world.post('/calls/waiting/withdrawal', { session, ...more }, { key });
    return SessionWithdrawalAnswer.parse(await response.json()) as Withdrawn;
  }

  return { send, decide, post, listDue, leaseById, lease, deliver, moveRetry, listWaiting, withdraw };
}
