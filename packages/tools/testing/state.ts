import { randomUUID } from 'node:crypto';
import type { ToolCall } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { toRecord, type Action } from './actions.ts';
import type { RecordedCall, RecordedStatus } from './types.ts';
import { findRuling, type Choice, type Ruling } from './verdicts.ts';

// A test may replace these with fake timers.
export const { setTimeout } = globalThis;
const { clearTimeout, performance } = globalThis;

export function readClock(): number {
  return performance.now();
}

/** A call with `later` that had to wait. It is kept until its application has learned how it has ended. */
export interface DueCall {
  readonly id: string;
  readonly call: ToolCall;
  action: Action;
  /** Set if the call has ended without its action, as when one of two sessions that share a key is denied. */
  refusal?: { readonly status: 'denied' | 'failed'; readonly message: string };
  knowsUnknown?: boolean;
  lease?: { readonly poller: string; readonly untilMs: number } | undefined;
}

/** Everything that one fake Mandate knows. */
export class State {
  readonly actions: Action[] = [];
  readonly dueCalls = new Map<string, DueCall>();
  readonly choices: Choice[] = [];
  /** What must fail the test, although a framework may have passed it only to the model. */
  readonly failures: unknown[] = [];
  readonly timeoutSeconds: number;
  onRequest: ((call: RecordedCall) => unknown) | undefined;
  isStopped = false;
  private readonly waiters = new Set<() => void>();

  constructor(timeoutSeconds: number) {
    this.timeoutSeconds = timeoutSeconds;
  }

  add(call: ToolCall, status: RecordedStatus): Action {
    const action = { id: randomUUID(), call, status, callId: call.callId ?? '', context: call.context };
    this.actions.push(action);
    return action;
  }

  /** Returns a new action that continues another one, with its edits and its due calls. */
  replace(before: Action, call: ToolCall): Action {
    const action = this.add(call, 'approved');
    action.edits = before.edits;
    before.replacement = action;
    for (const due of this.dueCalls.values()) {
      if (due.action !== before) continue;
      due.action = action;
      due.knowsUnknown = false;
    }
    return action;
  }

  /** Ends an open action, so that an equal call is judged anew. */
  withdraw(action: Action, reason: string): void {
    action.status = 'withdrawn';
    action.error = reason;
    action.isReplaced = true;
  }

  findDue(action: Action, session: string): DueCall | undefined {
    return [...this.dueCalls.values()].find((due) => due.action === action && due.call.session === session);
  }

  /** Records that a session has learned an outcome through its own call, so that no poller delivers it. */
  markRead(action: Action, session: string): void {
    const due = this.findDue(action, session);
    if (due === undefined) return;
    if (action.status === 'unknown') due.knowsUnknown = true;
    else this.dueCalls.delete(due.id);
  }

  judge({ session, tool, context = {} }: ToolCall, input: JsonObject): Ruling {
    return findRuling(this.choices, { session, tool, input, context });
  }

  /** Opens the request of an action. The test decides only after the call has its answer, as a person would. */
  ask(action: Action, { show }: Ruling, note: string | undefined): void {
    if (action.status === 'waiting') return;
    action.status = 'waiting';
    action.show = show;
    action.note = note;
    const { onRequest } = this;
    Promise.resolve()
      .then(() => onRequest?.(toRecord(action)))
      .catch((error: unknown) => this.failures.push(error));
  }

  /** Makes the outcome of a call unknown if its tool has not ended in time. */
  markOverdue(): void {
    for (const action of this.actions) {
      const { status, claimer, ranAt = '' } = action;
      if (status !== 'running' || claimer === undefined) continue;
      if (Date.now() <= Date.parse(ranAt) + claimer.timeoutSeconds * 1_000) continue;
      action.status = 'unknown';
      action.error = `The agent did not report the outcome within ${claimer.timeoutSeconds} seconds.`;
    }
  }

  /** Waits until something may have changed, and at most until a time of `readClock`. */
  waitForChange(untilMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.waiters.delete(wake);
        resolve();
      };
      // An outcome becomes overdue without any change.
      const timer = setTimeout(wake, Math.min(untilMs - readClock(), 250));
      this.waiters.add(wake);
    });
  }

  announceChange(): void {
    for (const wake of this.waiters) wake();
  }
}
