import type { JsonObject } from '../../../src/contract/json.ts';
import { findChanges, getArguments, isReplaceable, tick, toRecord, type Action } from './actions.ts';
import { ERRORS, TESTER } from './answers.ts';
import { readGuidance } from './corrections.ts';
import { readClock, type State } from './state.ts';
import type { FakeMandate, RecordedCall, RecordedStatus } from './types.ts';

type Decisions = Pick<FakeMandate, 'waitForRequest' | 'approve' | 'reject' | 'expire' | 'skipDelay' | 'settle'>;
type Target = Parameters<Decisions['approve']>[0];

/** The calls to which a method applies. */
interface Wanted {
  readonly name: string;
  readonly fits: (action: Action) => boolean;
}

// A call still fits after its delay, so that a slow test doesn't fail.
const AWAITING_RETRY: Wanted = {
  name: 'awaiting a retry',
  fits: (action) => isReplaceable(action) && action.retryAtMs !== undefined,
};

function withStatus(...statuses: RecordedStatus[]): Wanted {
  return { name: statuses.join(' or '), fits: ({ status }) => statuses.includes(status) };
}

/** Returns what a test does in the place of people. */
export function createDecisions(state: State): Decisions {
  return {
    async waitForRequest(tool): Promise<RecordedCall> {
      const giveUpAt = readClock() + state.timeoutSeconds * 1_000;
      const fits = ({ status, call }: Action): boolean => status === 'waiting' && call.tool === (tool ?? call.tool);
      for (;;) {
        const action = state.actions.find(fits);
        if (action !== undefined) return toRecord(action);
        if (readClock() >= giveUpAt || state.isStopped) {
          const what = tool === undefined ? 'No call' : `No call of ${tool}`;
          throw new Error(`${what} has asked within ${state.timeoutSeconds} seconds. ${listCalls(state)}`);
        }
        await state.waitForChange(giveUpAt);
      }
    },

    approve(target, { edits = {} } = {}) {
      const action = pick(state, 'approve', target, withStatus('waiting'));
      const edited = { ...getArguments(action), ...(JSON.parse(JSON.stringify(edits)) as JsonObject) };
      checkEdits(state, action, edited);
      action.edits = findChanges(action.call.input, edited);
      action.approvedAt = tick();
      change(state, action, 'approved');
    },

    reject(target, { reason = 'no reason given' } = {}) {
      const action = pick(state, 'reject', target, withStatus('waiting'));
      const guidance = readGuidance(reason);
      if (guidance !== undefined) action.sentBack = { guidance, at: tick() };
      change(state, action, 'rejected', `Rejected by ${TESTER}: ${reason}`);
    },

    expire(target) {
      const action = pick(state, 'expire', target, withStatus('waiting', 'approved'));
      change(state, action, 'expired', action.status === 'waiting' ? ERRORS.undecided : ERRORS.unused);
    },

    skipDelay(target) {
      pick(state, 'skipDelay', target, AWAITING_RETRY).retryAtMs = Date.now();
    },

    settle(target, outcome) {
      if (outcome !== 'happened' && outcome !== 'did_not_happen')
        throw new TypeError(`The outcome is ${JSON.stringify(outcome)}. Pass "happened" or "did_not_happen".`);
      const action = pick(state, 'settle', target, withStatus('unknown'));
      action.isSettled = true;
      if (outcome === 'happened') change(state, action, 'done');
      else change(state, action, 'failed', ERRORS.didNotHappen);
    },
  };
}

/** Returns the action that the test names, or the only one that fits. */
function pick(state: State, verb: string, target: Target, { name: wanted, fits }: Wanted): Action {
  const id = typeof target === 'string' ? target : target?.id;
  if (target !== undefined && typeof id !== 'string')
    throw new TypeError(`The first argument of ${verb} must be a call, its id or undefined.`);
  state.markOverdue();
  const fitting = state.actions.filter((each) => fits(each) && each.id === (id ?? each.id));
  const [action] = fitting;
  if (action !== undefined && fitting.length === 1) return action;

  let problem = `${fitting.length} calls are ${wanted}, so pass one of them`;
  if (action === undefined) problem = id === undefined ? `no call is ${wanted}` : `call ${id} is not ${wanted}`;
  throw new Error(`Cannot ${verb}: ${problem}. ${listCalls(state)}`);
}

/** Refuses an edit that no approver could make. An edit that changes the facts is judged when the call is made again. */
function checkEdits(state: State, action: Action, edited: JsonObject): void {
  const { call } = action;
  const changed = Object.keys(findChanges(getArguments(action), edited) ?? {});
  for (const name of changed) {
    const value = call.input[name];
    const [outer = ''] = name.split('.');
    if (value === undefined && Object.hasOwn(call.input, outer))
      throw new Error(`Cannot approve: the fake doesn't support paths such as ${name}. Pass all of ${outer}.`);
    if (typeof value !== 'object' && call.key !== undefined && String(value) === call.key)
      throw new Error(`Cannot approve: ${name} is the key of ${call.tool}, so approvers cannot edit it.`);
  }
  if (changed.length > 0 && call.context === undefined && state.judge(call, edited).verdict === 'deny')
    throw new Error(`Cannot approve: the test denies the edited arguments ${JSON.stringify(edited)}.`);
}

function change(state: State, action: Action, status: RecordedStatus, error?: string): void {
  action.status = status;
  action.error = error;
  state.announceChange();
}

function listCalls({ actions }: State): string {
  const calls = actions.map(({ call, status }) => `\n  ${status}: ${call.tool} ${JSON.stringify(call.input)}`);
  return calls.length === 0 ? 'No call has arrived.' : `The calls:${calls.join('')}`;
}
