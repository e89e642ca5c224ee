import { tryAction, type ActionTrial } from '../../activities/dispatch/try-action.ts';
import type {
  CallAnswer,
  CallOutcome,
  OutcomeAnswer,
  ToolCall,
  WatchAnswer,
  WatchedCall,
  Withdrawal,
  WithdrawalAnswer,
} from '../../contract/call/call.ts';
import type { TrialOutcome } from '../../contract/call/trial.ts';
import type {
  SessionWithdrawal,
  SessionWithdrawalAnswer,
  WaitingList,
  WaitingQuery,
} from '../../contract/call/waiting.ts';
import { listMatchingNames, toToolSubject } from '../../contract/dispatch/subject.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { DEFAULT_RULES } from '../../judge/default-rules.ts';
import { listDefaultApprovers } from '../../policy/approval/default-approvers.ts';
import { getCallStatus } from '../../policy/call/call-status.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { cooldownSeconds, selectHookLimits } from '../../policy/dispatch/limits.ts';
import type { Store } from '../../store/open.ts';
import { addAdvice } from './advice.ts';
import { createCall, type Call, type CallerLink, type Entrance } from './call.ts';
import type { CallDeps } from './deps.ts';
import { createDueCalls, type DueCalls } from './due.ts';
import { withdrawDenied, type Denial } from './end.ts';
import { createFrameworkEntrance } from './entrances/framework.ts';
import { chooseForm, toFormerCall } from './former-call.ts';
import { giveBackAttempt } from './give-back.ts';
import { createLaterId } from './later-id.ts';
import { matchDueCall, recordForPollers } from './later.ts';
import { passGate } from './pass-gate.ts';
import { createRecheck } from './recheck.ts';
import { recordDuplicate } from './record-duplicate.ts';
import { findCall, markUnknown, reportOutcome, readCallAnswer } from './report.ts';
import { prepareForPollers } from './save-later.ts';
import { reportToolError, type ToolError } from './tool-error.ts';
import { tryAtGate, type CallTrial } from './trial.ts';
import { listWaiting } from './waiting.ts';
import { watchCall } from './watch.ts';
import { withdrawOwnRequest, withdrawWaiting } from './withdraw.ts';

/** The one way by which the calls of frameworks, MCP servers and coding agents are approved and claimed. */
export interface Calls {
  /**
   * Finds or creates the action of a call, waits up to `waitSeconds`, and claims the action once it is approved. The
   * default entrance is that of frameworks.
   */
  govern(agent: string, call: ToolCall, connection?: CallerLink, entrance?: Entrance): Promise<CallAnswer>;
  /** Returns what `govern` would do with a call now, and changes nothing. `viewer` is the store of whoever asks. */
  tryCall(trial: CallTrial, viewer: Store): Promise<TrialOutcome>;
  /** The same for an action of a run. */
  tryAction(trial: ActionTrial, viewer: Store): Promise<TrialOutcome>;
  report(agent: string, id: string, outcome: CallOutcome, connection?: CallerLink): Promise<OutcomeAnswer>;
  reportToolError(agent: string, id: string, error: ToolError): Promise<void>;
  readonly due: DueCalls;
  /** Marks the outcome of a running call as unknown, if the attempt with the digest `holder` has its claim. */
  markAbandoned(agent: string, claim: { readonly id: string; readonly holder: string }, error: string): Promise<void>;
  /** Records what would have become of a call that an agent has executed without asking. */
  watch(agent: string, call: WatchedCall): Promise<WatchAnswer>;
  /** Ends a request that its agent no longer needs. */
  withdraw(agent: string, id: string, withdrawal: Withdrawal): Promise<WithdrawalAnswer>;
  listWaiting(agent: string, query: WaitingQuery): Promise<WaitingList>;
  withdrawWaiting(agent: string, withdrawal: SessionWithdrawal): Promise<SessionWithdrawalAnswer>;
  /** Withdraws the open actions of a call that a hook has denied by itself. */
  withdrawDenied(agent: string, call: ToolCall, denial: Denial): Promise<void>;
  /** Applies changes of rules and people to the requests of absent agents. Call it at intervals. */
  readonly recheck: () => Promise<void>;
  /** Finds out whether the database was restored. No call passes until this has succeeded once, and it needs Temporal. */
  readonly checkRestore: () => Promise<void>;
  /** Returns how an action of the agent stands. Claims nothing. */
  read(agent: string, id: string): Promise<CallAnswer | undefined>;
  /** Returns whether an approval rule or a cooldown names a tool, so that its allowed calls need the gate too. */
  isRestricted(tool: string): boolean;
  readonly loadRules: (agent: string) => Promise<LoadedRules>;
  readonly loadAppliedRules: (agent: string) => Promise<LoadedRules | undefined>;
}

export function createCalls(deps: CallDeps): Calls {
  const { loadRules = async () => ({ rules: DEFAULT_RULES }), loadAppliedRules = async () => undefined } = deps;
  const toEntrance = (agent: string, call: ToolCall | WatchedCall): Entrance =>
    createFrameworkEntrance(call, () => loadRules(agent));
  let checked: Promise<void> | undefined;
  const checkRestore = async (): Promise<void> => {
    await (checked ??= deps.checkRestore?.().catch((error: unknown) => {
      checked = undefined;
      throw error;
    }));
  };
  return {
    loadRules,
    loadAppliedRules,
    checkRestore,

    async govern(agent, given, connection = {}, entrance) {
      const former = toFormerCall(given);
      if (given.unstarted === true) {
        if (former !== undefined) await giveBackAttempt(agent, former, deps);
        return giveBackAttempt(agent, given, deps);
      }
      // Opening a request takes a varying time, so the call's place in its session is fixed now.
      const laterId = given.later === true ? createLaterId(Date.now()) : undefined;
      await checkRestore();
      const toCall = (form: ToolCall): Call =>
        createCall(
          { agent, given: form, connection, entrance: entrance ?? toEntrance(agent, form) },
          listDefaultApprovers(deps),
        );
      const found = await findForm(toCall(given), former && toCall(former), deps);
      if ('status' in found) return found;
      const call = prepareForPollers(found, given, laterId);
      const { step, answer, savedActionId } = await passGate(call, deps);
      if (step !== undefined) await recordDuplicate(call, step, answer, deps.store);
      if (call.entrance.offersLater !== true) return answer;
      if (step !== undefined) await recordForPollers(call, given, { step, answer, savedActionId }, deps);
      return addAdvice(call, answer, deps.store);
    },

    tryCall: (trial, viewer) => tryAtGate(trial, viewer, deps),

    tryAction: (trial, viewer) => tryAction(trial, viewer, deps),

    due: createDueCalls(deps.store),

    report: (agent, id, outcome, connection = {}) => reportOutcome({ agent, id, connection }, outcome, deps),

    reportToolError: (agent, id, error) => reportToolError({ agent, id }, error, deps),

    async markAbandoned(agent, { id, holder }, error) {
      const { state } = (await findCall(agent, id, deps.store)) ?? {};
      if (state !== undefined && getCallStatus(state) === 'running' && state.draft.call.holder === holder)
        await markUnknown(state, toActionError('other', error), deps);
    },

    watch: (agent, call) => watchCall(agent, call, toEntrance(agent, call), deps),

    withdraw: (agent, id, withdrawal) => withdrawOwnRequest({ agent, id }, withdrawal, deps),

    listWaiting: (agent, { session }) => listWaiting({ agent, session }, deps.store),

    withdrawWaiting: (agent, withdrawal) => withdrawWaiting(agent, withdrawal, deps),

    withdrawDenied: (agent, call, denial) => withdrawDenied(agent, call, denial, deps),

    recheck: createRecheck({ ...deps, checkRestore }),

    async read(agent, id) {
      const action = await findCall(agent, id, deps.store);
      return action && readCallAnswer(action, action.state.draft.call.callId, deps);
    },

    isRestricted(tool) {
      const subject = toToolSubject(tool);
      return (
        listMatchingNames(Object.keys(deps.approvalRules), subject).length > 0 ||
        [deps.limits.limits, deps.limits.perAgent].some(
          (each) => cooldownSeconds(selectHookLimits(each, subject), subject) > 0,
        )
      );
    },
  };
}

/** Returns the form in which a call passes the gate, or the refusal of a poller's call that is not the due one. */
async function findForm(current: Call, former: Call | undefined, deps: CallDeps): Promise<Call | CallAnswer> {
  if (current.given.dueId !== undefined) return matchDueCall(current, former, deps.store);
  return former === undefined ? current : chooseForm(current, former, deps);
}
