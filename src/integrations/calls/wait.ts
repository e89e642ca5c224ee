import type { CallAnswer } from '../../contract/call/call.ts';
import { describeCall } from '../../policy/call/answer.ts';
import { getDueMs, type CallRequest } from '../../policy/call/call-request.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import { NO_WORKFLOW, type StoredCall } from '../../store/call/tool-calls.ts';
import { toRecord, type Call } from './call.ts';
import type { CallDeps } from './deps.ts';
import { listFactRecords } from './log.ts';
import type { Ruling } from './ruling.ts';
import { startWorkflow } from './workflow.ts';

// The store does not notice a rules file that is new in its folder. The libraries poll for this long, so they aren't
// judged an extra time during each poll.
const LOOK_EVERY_MS = 25_000;
// A timer can fire a little early, and the call would be judged again only to wait for the last millisecond.
const TIMER_SLACK_MS = 2;
// A time that has passed, such as by the clock of another process, must not make the call spin.
const SHORTEST_MS = 100;
// Even a call that does not wait learns whether a worker refuses its request, or a standing approval covers it.
const OPEN_WITHIN_MS = 15_000;

/** The time that one call waits for people, for a limit, or for a duplicate call. */
export class Wait {
  private readonly call: Call;
  private readonly deps: CallDeps;
  private readonly waitMs: number;
  private readonly startMs = performance.now();
  private readonly calledAtMs = Date.now();
  private readAtMs = this.startMs;
  private openWithinMs: number;
  private startedId: string | undefined;
  private askedId: string | undefined;
  private hasSavedFacts = false;

  constructor(call: Call, deps: CallDeps) {
    this.call = call;
    this.deps = deps;
    this.waitMs = call.given.waitSeconds * 1_000;
    this.openWithinMs = deps.openWithinMs ?? OPEN_WITHIN_MS;
  }

  /** Waits until the action may have changed. Returns the answer if the time is up, or if the caller has gone. */
  async forChange({ state, execution, version }: StoredCall, ruling?: Ruling): Promise<CallAnswer | 'changed'> {
    const { call, deps, waitMs } = this;
    const { requestId, draft, question } = state;
    const { signal } = call.connection;
    const { earlier } = ruling ?? draft.call;
    const answer = describeCall(state, { callId: call.callId, isLater: call.given.later, earlier });
    // A deferral has ended since the step was chosen.
    if (answer.status !== 'waiting') return 'changed';
    call.connection.beforeWait?.();
    const status = getCallStatus(state);
    const isPending = status === 'pending';
    if (isPending && ruling !== undefined) await this.refreshFacts(requestId, ruling);
    if (isPending && execution === NO_WORKFLOW && this.startedId !== requestId) {
      // The request is stored, so it's pending even without Temporal. Workers retry the start, and log its errors.
      await startWorkflow(deps.client, state).catch(() => (this.openWithinMs = 0));
      this.startedId = requestId;
    }
    if (isPending && question !== undefined && this.askedId !== requestId) await this.announce(state);
    const limitMs = isPending && question === undefined ? Math.max(waitMs, this.openWithinMs) : waitMs;
    const leftMs = this.startMs + limitMs - performance.now();
    if (leftMs <= 0) return answer;
    const dueMs = status === 'running' ? getDueMs(draft) : (draft.deferred?.untilMs ?? Infinity);
    const ms = Math.min(leftMs, LOOK_EVERY_MS, Math.max(dueMs - Date.now(), SHORTEST_MS));
    await deps.store.toolCalls.waitForChange(
      { id: requestId, version, readAtMs: this.readAtMs },
      ms + TIMER_SLACK_MS,
      signal,
    );
    this.readAtMs = performance.now();
    return signal?.aborted === true ? answer : 'changed';
  }

  /** Waits until a person may have settled an unknown outcome. Returns false if the time is up. */
  async forSettlement({ state: { requestId: id }, version }: StoredCall): Promise<boolean> {
    const { signal, beforeWait } = this.call.connection;
    const leftMs = this.startMs + this.waitMs - performance.now();
    if (leftMs <= 0) return false;
    beforeWait?.();
    await this.deps.store.toolCalls.waitForChange({ id, version, readAtMs: this.readAtMs }, leftMs, signal);
    this.readAtMs = performance.now();
    return signal?.aborted !== true;
  }

  /** Never rejects: the wait also ends by itself, and a failure must not hide a claim from its caller. */
  async end(): Promise<void> {
    if (this.askedId === undefined || this.waitMs === 0) return;
    await this.deps.store.agentSessions.endWait(this.call.sessionId, this.askedId).catch(() => undefined);
  }

  /** Shows approvers the facts of the latest call. A request without an attempt may repeat old ones. */
  private async refreshFacts(requestId: string, ruling: Ruling): Promise<void> {
    if (this.hasSavedFacts || this.call.attemptDigest === undefined) return;
    // An approver may have the request open, and would approve facts that the page has not shown.
    if (ruling.changedFacts !== undefined) return;
    this.hasSavedFacts = true;
    for (const record of listFactRecords(requestId, this.call, ruling)) await this.deps.store.callLog.add(record);
  }

  /** Lists the request in the session, and first in the inbox while the call waits. */
  private async announce({ requestId, draft, question }: CallRequest): Promise<void> {
    const { call, calledAtMs, waitMs } = this;
    const { agentSessions } = this.deps.store;
    await this.end();
    this.askedId = requestId;
    const totalMs = (call.given.totalWaitSeconds ?? 0) * 1_000;
    const givesUpAtMs = Math.min(calledAtMs + totalMs, question?.approval.deadlineMs ?? 0);
    const waitsUntil = new Date(Math.max(calledAtMs + waitMs, givesUpAtMs)).toISOString();
    if (waitMs > 0) await agentSessions.beginWait(call.sessionId, requestId, waitsUntil);
    await agentSessions.recordWaitingCall({ ...toRecord(call, draft.call), result: 'asked', id: requestId, requestId });
    await call.connection.onWaiting?.(requestId);
  }
}
