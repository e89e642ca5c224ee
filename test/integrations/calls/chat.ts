import { randomUUID } from 'node:crypto';
import { createCall } from '../../../src/integrations/calls/call.ts';
import { changeCall } from '../../../src/integrations/calls/change.ts';
import type { CallDeps } from '../../../src/integrations/calls/deps.ts';
import { createDueCalls, type DueCalls } from '../../../src/integrations/calls/due.ts';
import { createFrameworkEntrance } from '../../../src/integrations/calls/entrances/framework.ts';
import { markOverdue } from '../../../src/integrations/calls/report.ts';
import { listWaiting } from '../../../src/integrations/calls/waiting.ts';
import { startWorkflow } from '../../../src/integrations/calls/workflow.ts';
import { createMandate } from '../../../src/client.ts';
import { ToolCall, type ToolCallInput } from '../../../src/contract/call/call.ts';
import type { LaterOutcome } from '../../../src/contract/call/due.ts';
import type { WaitingCall } from '../../../src/contract/call/waiting.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { getApprovalId, type CallRequest } from '../../../src/policy/call/call-request.ts';
import { hasStarted } from '../../../src/policy/call/call-status.ts';
import type { LaterCall } from '../../../src/policy/call/later-call.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { castVote } from '../../support/cast-vote.ts';
import { until } from '../../support/until.ts';
import { Attempts } from './attempts.ts';
import { Caller, type Report } from './caller.ts';
import { Withdrawer } from './withdrawer.ts';
import { withVersion } from '../../support/with-version.ts';

// A model cancels the flight of its chat in three wordings, or cancels three of its seats. The flight is a fact, which
// can change at any time.
export const REASONS = ['ill', 'sick', 'unwell'];
const RULES = { allow: 'allow: [{ tool: cancel }]', ask: 'ask: [{ tool: cancel, approvers: [ana, ben] }]' };
const SESSION = 's';

export interface ChatSetup {
  readonly verdict: keyof typeof RULES;
  readonly isReworded: boolean;
}

interface Poller {
  readonly id: string;
  dueId?: string;
  caller?: Caller;
  outcome?: LaterOutcome;
  /** Set if it goes on although its lease has ended. */
  isStalled?: boolean;
}

interface OpenWithdrawal {
  readonly withdrawer: Withdrawer;
  /** The due calls that it must end. */
  readonly dueIds: readonly string[];
}

/** One chat with its model, its customer, two approvers and three pollers. It checks each claim and each outcome. */
export class Chat {
  flight = 'A';
  readonly agent = `agent-${randomUUID()}`;
  readonly models: (Caller | undefined)[] = [];
  readonly pollers: Poller[] = REASONS.map(() => ({ id: randomUUID() }));
  /** The wordings of which the model was told that they run by themselves, and whose end the chat has not learned. */
  readonly promised = new Set<unknown>();
  readonly faults: string[];
  withdrawal: OpenWithdrawal | undefined;
  private readonly setup: ChatSetup;
  private readonly deps: CallDeps;
  private readonly seen: Set<string>;
  private readonly due: DueCalls;
  private readonly attempts: Attempts;
  private readonly holders = new Map<string, Caller>();
  /** For each approval: its approver, the flight that the request showed, and the actions that had started. */
  private readonly approvals = new Map<string, { by: string; flight: unknown; started: string[] }>();
  /** For each request: the approvals that its approver could know of from reading it. */
  private readonly known = new Map<string, string[]>();
  /** For each wording: the last ID that the model was told to wait for. */
  private readonly toldIds = new Map<number, string>();
  /** The end of the delay of each action that has failed temporarily. */
  private readonly delays = new Map<string, number>();
  /** The ID of each due call's outcome. */
  private readonly outcomes = new Map<string, string>();

  /** Adds the situations that occur to `seen`. */
  constructor(setup: ChatSetup, deps: CallDeps, seen: Set<string>) {
    this.setup = setup;
    this.deps = deps;
    this.seen = seen;
    this.due = createDueCalls(deps.store);
    this.attempts = new Attempts(deps.store);
    this.faults = this.attempts.faults;
  }

  async stepModel(index: number, report: Report = 'happened'): Promise<void> {
    const reason = REASONS[index];
    const caller = (this.models[index] ??= this.send({ input: this.toInput(index) }));
    const hasClaim = caller.answer === 'run';
    const isDelayed = hasClaim && (await this.report(caller, report));
    if (!hasClaim) await this.advance(caller);
    if (caller.answer === undefined || (caller.answer === 'run' && !hasClaim)) return;
    this.models[index] = undefined;
    if (isDelayed || (caller.answer === 'waiting' && caller.asked !== undefined)) {
      this.promised.add(reason);
      this.toldIds.set(index, caller.asked?.requestId ?? caller.id);
    } else if (caller.answer !== 'waiting' && caller.answer !== 'ready') this.promised.delete(reason);
  }

  /** Takes the next step of `runApproved`. Returns false if the poller has nothing to do. */
  async stepPoller(index: number, report: Report = 'happened'): Promise<boolean> {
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
      this.seen.add('delivery');
      await this.due.release(this.agent, dueId, { poller: id, delivered: poller.outcome.id });
      this.pollers[index] = { id };
    } else if (caller !== undefined && caller.answer === undefined) {
      await this.advance(caller);
      if (caller.answer === 'run') this.checkAlone(poller);
    } else {
      if (caller?.answer === 'run') await this.report(caller, report);
      await this.lease(index, dueId);
    }
    return true;
  }

  /** Ends a poller's lease, as time would. With `isKilled`, the poller is gone, and otherwise only slow. */
  async loseLease(index: number, isKilled: boolean): Promise<void> {
    const poller = this.pollers[index] as Poller;
    const { id, dueId, caller } = poller;
    if (dueId === undefined) return;
    await this.deps.store.laterCalls.release(dueId, id, undefined);
    poller.isStalled = caller !== undefined;
    if (!isKilled) return;
    this.seen.add('kill');
    this.pollers[index] = { id: randomUUID() };
    if (caller?.answer === 'run') await markOverdue(await this.read(caller.id), this.deps);
  }

  /** Ends the delays before further attempts, as time would. */
  async passDelays(): Promise<void> {
    const { store } = this.deps;
    for (const id of this.delays.keys()) {
      const action = await store.toolCalls.get(id);
      if (action !== undefined) await changeCall(action, store, () => ({ retryAtMs: Date.now() }));
    }
    this.delays.clear();
  }

  /**
   * Decides one of the open requests. Returns false if none is open. Ana reads the request just before she decides,
   * while Ben answers the message that he got when it was opened.
   */
  async decide(index: number, verdict: 'approve' | 'reject', by: 'ana' | 'ben' = 'ana'): Promise<boolean> {
    const { store, client } = this.deps;
    const open = (await this.listActions()).filter(({ draft }) => draft.status === 'pending');
    const request = open[index % open.length];
    if (request === undefined) return false;
    const id = request.requestId;
    await startWorkflow(client, request);
    await until('the question', async () => (await this.read(id)).question);
    const facts = await store.callLog.getFacts(id);
    this.approvals.set(id, { by, flight: facts?.context['flight'], started: await this.listStarted() });
    if ((await store.callLog.listFactChanges(id)).length > 0) this.seen.add('changed facts');
    const mandate = createMandate(client);
    const despite = by === 'ana' ? (await mandate.request(id)).newDuplicates : undefined;
    if (by === 'ana') this.known.set(id, await this.listApproved());
    if (despite !== undefined) this.seen.add('warning that came later');
    await castVote(mandate, id, { by, verdict, reason: 'Checked', ...(despite && { despite }) });
    await until('the decision', async () => (await this.read(id)).draft.status !== 'pending');
    return true;
  }

  /** Takes the next step of the open withdrawal, or starts one: of a wording's call, or else of the whole session. */
  async stepWithdrawal(index?: number): Promise<void> {
    this.withdrawal ??= await this.openWithdrawal(index);
    if (this.withdrawal === undefined) return;
    const { withdrawer, dueIds } = this.withdrawal;
    await withdrawer.advance();
    const { answer } = withdrawer;
    if (answer === undefined) return;
    this.withdrawal = undefined;
    if (answer.status === 'refused') return void this.faults.push('withdrawal refused');

    for (const result of ['withdrawn', 'tooLate'] as const) {
      for (const { actionId } of answer[result]) await this.attempts.addWithdrawal(actionId, result);
      if (answer[result].length > 0) this.seen.add(result);
    }
    this.attempts.close(dueIds, 'a withdrawal');
    const isOvertaken = ({ dueId = '', caller }: Poller): boolean => dueIds.includes(dueId) && caller?.hasPlan === true;
    if (this.pollers.some(isOvertaken)) this.seen.add('withdrawal before the step of a poller');
  }

  async listWaiting(): Promise<WaitingCall[]> {
    return (await listWaiting({ agent: this.agent, session: SESSION }, this.deps.store)).calls;
  }

  private async openWithdrawal(index: number | undefined): Promise<OpenWithdrawal | undefined> {
    const actionId = index === undefined ? undefined : this.toldIds.get(index);
    if (index !== undefined && actionId === undefined) return undefined;
    const dueIds: string[] = [];
    for (const later of await this.listDue()) {
      const isNamed = actionId === undefined || (await this.attempts.listNames(later.actionId)).includes(actionId);
      if (isNamed) dueIds.push(later.id);
      if (isNamed && actionId !== undefined && actionId !== later.actionId)
        this.seen.add('withdrawal by an earlier ID');
    }
    const withdrawal = { session: SESSION, ...(actionId !== undefined && { actionId }) };
    return { withdrawer: new Withdrawer(this.agent, withdrawal, this.deps), dueIds };
  }

  private toInput(index: number): JsonObject {
    return { reason: REASONS[index] ?? '', ...(!this.setup.isReworded && { seat: index }) };
  }

  private send(call: Partial<ToolCallInput>): Caller {
    const base = { session: SESSION, tool: 'cancel', later: true, context: { flight: this.flight } };
    const given = ToolCall.parse({ ...base, attempt: randomUUID(), ...call });
    const entrance = createFrameworkEntrance(given, async () =>
      loadRulesText('rules.yaml', withVersion(RULES[this.setup.verdict])),
    );
    return new Caller(
      createCall({ agent: this.agent, given, entrance, connection: {} }, [{ id: 'ana' }, { id: 'ben' }]),
      this.deps,
    );
  }

  private async lease(index: number, dueId: string): Promise<void> {
    const poller = this.pollers[index] as Poller;
    const { id, caller } = poller;
    const isBehind = caller === undefined && (await this.isBehind(dueId));
    const leased = await this.due.lease(this.agent, dueId, { poller: id, seconds: 3_600 });
    if (leased.status === 'ended') {
      poller.outcome = leased.outcome;
      await this.checkOutcome(dueId, leased.outcome);
    } else if (leased.status === 'approved' && caller === undefined) {
      if (isBehind) this.faults.push('out of order');
      poller.caller = this.send({ input: leased.input, callId: leased.callId, dueId });
    } else {
      if (isBehind) this.seen.add('call that awaits its turn');
      if (leased.status === 'approved') await this.due.release(this.agent, dueId, { poller: id });
      this.pollers[index] = { id };
    }
  }

  /** Returns whether another due call is running, or is older and needs no approval. */
  private async isBehind(dueId: string): Promise<boolean> {
    const due = await this.listDue();
    const waiting = (await this.listWaiting()).filter(({ actionId }) => due.some((each) => each.actionId === actionId));
    const ownId = due.find(({ id }) => id === dueId)?.actionId;
    const place = waiting.findIndex(({ actionId }) => actionId === ownId);
    if (place === -1) return false;
    return waiting.some(({ status }, at) => (at < place ? status !== 'pending' : at > place && status === 'running'));
  }

  /** A lease can't hold back a poller that has lost it. */
  private checkAlone(own: Poller): void {
    const running = this.pollers.filter(({ caller, outcome, isStalled }) => {
      return caller?.answer === 'run' && outcome === undefined && isStalled !== true;
    });
    if (running.includes(own) && running.length > 1) this.faults.push('two at a time');
  }

  private async checkOutcome(dueId: string, { id, status, actionId, isWithdrawn }: LaterOutcome): Promise<void> {
    if (status === 'unknown') return;
    if ((this.outcomes.get(dueId) ?? id) !== id) this.faults.push('two outcomes');
    if ((status === 'done') !== this.attempts.hasHappened(actionId)) this.faults.push('wrong outcome');
    if (isWithdrawn === true) this.seen.add('withdrawn outcome');
    this.outcomes.set(dueId, id);
    this.attempts.close([dueId, ...(await this.attempts.listNames(actionId))], 'the outcome');
  }

  private async advance(caller: Caller): Promise<void> {
    await caller.advance();
    if (this.setup.isReworded) await this.noteNewRequests();
    if (caller.answer !== 'run') return;
    const started = await this.listStarted();
    const { input, context, dueId } = caller.call.given;
    const { question, draft } = await this.read(caller.id);
    const approval = this.approvals.get(question?.approvedIn ?? caller.id);
    const isDuplicateCall = (id: string): boolean =>
      this.holders.get(id)?.call.given.input['reason'] === input['reason'];
    const needsApproval = this.setup.verdict === 'ask' || approval !== undefined;
    const repeated = this.setup.isReworded ? started : [];

    // With other facts, or after a rewording has run, an approver who is told of the last run can have it repeated.
    const isToldOfRun = question?.warnings?.some(({ code }) => code === 'already_ran') === true;
    const mayRunAgain = this.setup.isReworded && isToldOfRun;

    if (this.holders.has(caller.id) || (started.some(isDuplicateCall) && !mayRunAgain)) this.faults.push('double');
    if (repeated.some((id) => approval?.started.includes(id) !== true)) this.faults.push('unasked repeat');
    for (const id of repeated) {
      const otherId = getApprovalId(await this.read(id));
      const approvedBoth = this.approvals.get(otherId)?.by === approval?.by;
      const wasNamed = this.known.get(question?.approvedIn ?? caller.id)?.includes(otherId) === true;
      const wasWarned = wasNamed || (isToldOfRun && isDuplicateCall(id));
      if (!approvedBoth && !wasWarned) this.faults.push('unwarned repeat');
    }
    if (needsApproval && approval?.flight !== context?.['flight']) this.faults.push('unseen facts');
    if (Date.now() < (this.delays.get(draft.call.replaces ?? '') ?? 0)) this.faults.push('attempt during the delay');
    this.holders.set(caller.id, caller);
    if ((await this.attempts.addClaim(caller.id, dueId)) > 1) this.seen.add('retry');
    if (dueId !== undefined) this.seen.add('claim by a poller');
    if (repeated.length > 0) this.seen.add('repeat');
    if (this.withdrawal !== undefined) this.seen.add('claim during a withdrawal');
  }

  /** Returns whether the call gets another attempt. */
  private async report(caller: Caller, report: Report): Promise<boolean> {
    const retryAt = await caller.report(report);
    if (this.attempts.addReport(caller.id, report, retryAt)) this.seen.add('last attempt');
    if (retryAt !== undefined) this.delays.set(caller.id, Date.parse(retryAt));
    return retryAt !== undefined;
  }

  private async noteNewRequests(): Promise<void> {
    for (const { requestId, draft } of await this.listActions())
      if (draft.status === 'pending' && !this.known.has(requestId))
        this.known.set(requestId, await this.listApproved());
  }

  private async listApproved(): Promise<string[]> {
    const actions = await this.listActions();
    return actions.filter(({ draft }) => draft.status !== 'pending').map(getApprovalId);
  }

  /** Returns the latest action of each wording. */
  private async listActions(): Promise<CallRequest[]> {
    const identities = REASONS.map((_, each) => this.send({ input: this.toInput(each) }).call.identity);
    const actions = await Promise.all(
      identities.map((identity) => this.deps.store.toolCalls.listDuplicates(identity, '')),
    );
    return actions.flat().map(({ state }) => state);
  }

  private listDue(): Promise<LaterCall[]> {
    return this.deps.store.laterCalls.listOfSession(this.agent, SESSION);
  }

  private async listStarted(): Promise<string[]> {
    const claimed = await Promise.all([...this.holders.keys()].map((id) => this.read(id)));
    return claimed.filter(hasStarted).map(({ requestId }) => requestId);
  }

  private async read(id: string): Promise<CallRequest> {
    return (await this.deps.store.toolCalls.get(id))?.state as CallRequest;
  }
}
