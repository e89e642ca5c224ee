import { randomUUID } from 'node:crypto';
import type { ToolCall } from '../../../src/contract/call/call.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { getMoment, toRecord, type Action, type Moment } from './actions.ts';
import { adviseOnRemarks, summarizeEarlier } from './remarks.ts';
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
  readonly made: Moment;
  call: Pick<ToolCall, 'session' | 'tool' | 'callId' | 'input' | 'hints'>;
  action: Action;
  firstActionId: string;
  /** Set if the call has ended without its action, as when one of two sessions that share a key is denied or withdraws. */
  ownEnd?: { readonly status: 'denied' | 'failed'; readonly message: string } | { readonly status: 'left' } | undefined;
  /** Set while pollers fail to run the call: until when it still holds up the later ones. */
  keepsTurnUntilMs?: number | undefined;
  knowsUnknown?: boolean;
  lease?: { readonly poller: string; readonly untilMs: number } | undefined;
}

/** The latest action of a tool whose calls take turns. */
interface Turn {
  readonly action: Action;
  /** The calls that were sent to look up their facts after it had ended. */
  readonly knownTo: Set<string>;
}

/** Everything that one fake Mandate knows. */
export class State {
  readonly actions: Action[] = [];
  readonly dueCalls = new Map<string, DueCall>();
  readonly choices: Choice[] = [];
  /** Set once the test chooses verdicts by a function. */
  readsFacts = false;
  readonly turns = new Map<string, Turn>();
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
    const { callId = '', context } = call;
    const action = { id: randomUUID(), call, made: getMoment(), waiters: new Map(), status, callId, context };
    this.actions.push(action);
    return action;
  }

  /** Returns a new action that continues another one, with its edits, its count of attempts and those who wait for it. */
  replace(before: Action, call: ToolCall): Action {
    const action = this.add(call, 'approved');
    action.edits = before.edits;
    action.attempt = before.retryAtMs === undefined ? before.attempt : (before.attempt ?? 1) + 1;
    action.waiters = new Map(before.waiters);
    before.replacement = action;
    for (const due of this.dueCalls.values()) {
      if (due.action !== before) continue;
      due.action = action;
      due.knowsUnknown = false;
      due.keepsTurnUntilMs = undefined;
    }
    return action;
  }

  /** Ends an open action, so that a duplicate call is judged anew. */
  withdraw(action: Action, reason: string): void {
    action.status = 'withdrawn';
    action.error = reason;
    action.isReplaced = true;
  }

  /** Makes a call due, unless its session already waits for the action. */
  addDue(action: Action, call: DueCall['call'], made: Moment): void {
    const known = this.findDue(action, call.session);
    if (known === undefined) {
      const id = randomUUID();
      this.dueCalls.set(id, { id, made, call, action, firstActionId: action.id });
    } else if (known.ownEnd !== undefined) {
      known.call = call;
      known.firstActionId = action.id;
      known.ownEnd = undefined;
    }
  }

  /** Returns the due calls of a session, or of all sessions, oldest first. */
  listDue(session?: string): DueCall[] {
    const dueCalls = [...this.dueCalls.values()].filter(({ call }) => call.session === (session ?? call.session));
    return dueCalls.sort((one, other) => one.made.order - other.made.order);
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
  ask(action: Action, { show }: Ruling, reworded: readonly Action[]): void {
    if (action.status === 'waiting') return;
    action.status = 'waiting';
    action.show = show;
    if (reworded.length > 0) action.warning ??= adviseOnRemarks(action.call);
    action.earlier = summarizeEarlier(action, reworded);
    action.warnedOf = reworded
      .filter(({ status }) => status !== 'waiting' && status !== 'rejected')
      .map(({ call }) => call);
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
