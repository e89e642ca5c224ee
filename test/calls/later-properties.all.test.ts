import { randomUUID } from 'node:crypto';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createCall } from '../../src/calls/call.ts';
import type { CallDeps } from '../../src/calls/deps.ts';
import { createDueCalls } from '../../src/calls/due.ts';
import { createFrameworkEntrance } from '../../src/calls/entrances/framework.ts';
import { markOverdue } from '../../src/calls/report.ts';
import { startWorkflow } from '../../src/calls/workflow.ts';
import { createMandate } from '../../src/client.ts';
import { ToolCall, type ToolCallInput } from '../../src/contract/call/call.ts';
import type { LaterOutcome } from '../../src/contract/call/due.ts';
import type { CallRequest } from '../../src/policy/call/call-request.ts';
import { hasStarted } from '../../src/policy/call/call-status.ts';
import { loadRulesText } from '../../src/rules/file.ts';
import { castVote } from '../support/cast-vote.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { until } from '../support/until.ts';
import { Caller } from './caller.ts';

// A model cancels the flight of its chat, in three wordings. The flight is a fact, which can change at any time.
const REASONS = ['ill', 'sick', 'unwell'];
const RULES = { allow: 'allow: [{ tool: cancel }]', ask: 'ask: [{ tool: cancel, approvers: [ana] }]' };

let mandate: Mandate;
let deps: CallDeps;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'], approvalRules: {} });
  const { config, client, store } = mandate;
  deps = { ...config, client, store, trustNamespace: true, limits: { limits: undefined, perAgent: undefined } };
});
afterAll(() => mandate.stop());

const seen = { polled: 0, repeats: 0, changed: 0, killed: 0, delivered: 0 };

interface Poller {
  readonly id: string;
  dueId?: string;
  caller?: Caller;
  outcome?: LaterOutcome;
}

/** One chat with its model, its approver and three pollers. It checks each claim against what people have seen. */
class Chat {
  flight = 'A';
  readonly agent = `agent-${randomUUID()}`;
  readonly models: (Caller | undefined)[] = [];
  readonly pollers: Poller[] = REASONS.map(() => ({ id: randomUUID() }));
  /** The wordings of which the model was told that they run by themselves, and whose end the chat has not learned. */
  readonly promised = new Set<unknown>();
  readonly faults: string[] = [];
  private readonly due = createDueCalls(deps.store);
  private readonly rules: string;
  private readonly holders = new Map<string, Caller>();
  /** For each approval: the flight that the request showed, and the actions that had started. */
  private readonly approvals = new Map<string, { flight: unknown; started: string[] }>();

  constructor(rules: string) {
    this.rules = rules;
  }

  send(call: Partial<ToolCallInput>): Caller {
    const base = { session: 's', tool: 'cancel', later: true, context: { flight: this.flight }, attempt: randomUUID() };
    const given = ToolCall.parse({ ...base, ...call });
    const entrance = createFrameworkEntrance(given, async () => loadRulesText('rules.yaml', this.rules));
    return new Caller(createCall({ agent: this.agent, given, entrance, connection: {} }, [{ id: 'ana' }]), deps);
  }

  async stepModel(index: number, outcome: 'happened' | 'failed' = 'happened'): Promise<void> {
    const reason = REASONS[index] ?? '';
    const caller = (this.models[index] ??= this.send({ input: { reason } }));
    if (caller.answer === 'run') await caller.report(outcome);
    else await this.advance(caller);
    if (caller.answer === undefined || (caller.answer === 'run' && (await this.isRunning(caller)))) return;
    this.models[index] = undefined;
    if (caller.answer === 'waiting' && caller.asked !== undefined) this.promised.add(reason);
    else if (caller.answer !== 'waiting' && caller.answer !== 'ready') this.promised.delete(reason);
  }

  /** Takes the next step of `runApproved`. Returns false if the poller has nothing to do. */
  async stepPoller(index: number, outcome: 'happened' | 'failed' = 'happened'): Promise<boolean> {
    const poller = this.pollers[index] as Poller;
    const { id, dueId, caller } = poller;
    if (dueId === undefined) {
      const { calls } = await this.due.list(this.agent, { limit: 10 });
      const listed = calls[index % calls.length];
      if (listed !== undefined) poller.dueId = listed.dueId;
      return listed !== undefined;
    }
    if (poller.outcome !== undefined) {
      this.promised.delete(poller.outcome.input?.['reason']);
      seen.delivered += 1;
      await this.due.release(this.agent, dueId, { poller: id, delivered: poller.outcome.id });
      this.pollers[index] = { id };
    } else if (caller !== undefined && caller.answer === undefined) {
      await this.advance(caller);
    } else {
      if (caller?.answer === 'run') await caller.report(outcome);
      const leased = await this.due.lease(this.agent, dueId, { poller: id, seconds: 3_600 });
      if (leased.status === 'ended') poller.outcome = leased.outcome;
      if (leased.status === 'approved')
        poller.caller = this.send({ input: leased.input, callId: leased.callId, dueId });
      if (leased.status === 'not_due') this.pollers[index] = { id };
    }
    return true;
  }

  /** Ends a poller's lease, as time would. With `isKilled`, the poller is gone, and otherwise only slow. */
  async loseLease(index: number, isKilled: boolean): Promise<void> {
    const { id, dueId, caller } = this.pollers[index] as Poller;
    if (dueId === undefined) return;
    await deps.store.laterCalls.release(dueId, id, undefined);
    if (!isKilled) return;
    seen.killed += 1;
    this.pollers[index] = { id: randomUUID() };
    if (caller?.answer === 'run' && (await this.isRunning(caller))) await markOverdue(await read(caller.id), deps);
  }

  /** Decides one of the open requests. Returns false if none is open. */
  async decide(index: number, verdict: 'approve' | 'reject'): Promise<boolean> {
    const identities = REASONS.map((reason) => this.send({ input: { reason } }).call.identity);
    const actions = await Promise.all(identities.map((identity) => deps.store.toolCalls.listEqual(identity, '')));
    const open = actions.flat().flatMap(({ state }) => (state.draft.status === 'pending' ? [state] : []));
    const request = open[index % open.length];
    if (request === undefined) return false;
    const id = request.requestId;
    await startWorkflow(deps.client, request);
    await until('the question', async () => (await read(id)).question);
    const facts = await deps.store.callLog.getFacts(id);
    this.approvals.set(id, { flight: facts?.context['flight'], started: await this.listStarted() });
    if ((await deps.store.callLog.listFactChanges(id)).length > 0) seen.changed += 1;
    await castVote(createMandate(deps.client), id, { by: 'ana', verdict, reason: 'Checked' });
    await until('the decision', async () => (await read(id)).draft.status !== 'pending');
    return true;
  }

  private async advance(caller: Caller): Promise<void> {
    await caller.advance();
    if (caller.answer !== 'run') return;
    const started = await this.listStarted();
    const { input, context, dueId } = caller.call.given;
    const approval = this.approvals.get(caller.id);
    const isEqualCall = (id: string): boolean => this.holders.get(id)?.call.given.input['reason'] === input['reason'];
    const needsApproval = this.rules === RULES.ask || approval !== undefined;

    if (this.holders.has(caller.id) || started.some(isEqualCall)) this.faults.push('double');
    if (started.some((id) => approval?.started.includes(id) !== true)) this.faults.push('unasked repeat');
    if (needsApproval && approval?.flight !== context?.['flight']) this.faults.push('unseen facts');
    this.holders.set(caller.id, caller);
    if (dueId !== undefined) seen.polled += 1;
    if (started.length > 0) seen.repeats += 1;
  }

  private async listStarted(): Promise<string[]> {
    const claimed = await Promise.all([...this.holders.keys()].map(read));
    return claimed.filter(hasStarted).map(({ requestId }) => requestId);
  }

  private async isRunning({ id }: Caller): Promise<boolean> {
    return (await read(id)).draft.status === 'executing';
  }
}

async function read(id: string): Promise<CallRequest> {
  return (await deps.store.toolCalls.get(id))?.state as CallRequest;
}

const anEvent = fc.record({
  do: fc.oneof(
    { weight: 4, arbitrary: fc.constantFrom('call', 'models step') },
    { weight: 8, arbitrary: fc.constantFrom('poll', 'pollers step', 'pollers step') },
    { weight: 3, arbitrary: fc.constant('approve') },
    { weight: 3, arbitrary: fc.constantFrom('kill', 'stall', 'change facts', 'change facts', 'fail', 'reject') },
  ),
  index: fc.nat(2),
});

it('no sequence of rewordings, changed facts and killed pollers runs a call unasked, or loses its end', async () => {
  const events = fc.array(anEvent, { minLength: 40, maxLength: 50 });
  const property = fc.asyncProperty(fc.constantFrom(RULES.allow, RULES.ask), events, async (rules, sequence) => {
    const chat = new Chat(rules);
    const finishCall = async (index: number): Promise<void> => {
      do await chat.stepModel(index);
      while (chat.models[index] !== undefined);
    };
    for (const { do: what, index } of sequence) {
      if (what === 'call') await finishCall(index);
      if (what === 'models step') for (const each of REASONS.keys()) await chat.stepModel(each);
      if (what === 'poll') await chat.stepPoller(index);
      if (what === 'pollers step') for (const each of REASONS.keys()) await chat.stepPoller(each);
      if (what === 'fail') await chat.stepPoller(index, 'failed');
      if (what === 'approve' || what === 'reject') await chat.decide(index, what);
      if (what === 'kill' || what === 'stall') await chat.loseLease(index, what === 'kill');
      if (what === 'change facts') chat.flight = chat.flight === 'A' ? 'B' : 'A';
    }

    for (const index of REASONS.keys()) {
      if (chat.models[index] !== undefined) await finishCall(index);
      await chat.loseLease(index, true);
    }
    let steps = 0;
    while ((await chat.stepPoller(0)) || (await chat.decide(0, 'approve'))) expect((steps += 1)).toBeLessThan(200);
    expect(chat.faults).toEqual([]);
    expect([...chat.promised]).toEqual([]);
  });
  await fc.assert(property, { numRuns: 10, endOnFailure: true });
  expect(Object.entries(seen).filter(([, count]) => count === 0)).toEqual([]);
});
