import { validateActionSize } from '../../activities/dispatch/admission.ts';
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
import { getCallStatus, STATUS_MARKS } from '../../policy/call/call-status.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { cooldownSeconds, selectHookLimits } from '../../policy/dispatch/limits.ts';
import { storeProjectRules } from '../project-rules/project.ts';
import { addAdvice } from './advice.ts';
import { answerCall, blockCall } from './answer.ts';
import { passToPeople } from './ask.ts';
import { createCall, type Call, type CallerLink, type Entrance } from './call.ts';
import { followTeamHook } from './change-approvers.ts';
import type { Changed } from './change.ts';
import { claimCall, repeatClaim } from './claim.ts';
import { createAction } from './create.ts';
import type { CallDeps } from './deps.ts';
import { createDueCalls, type DueCalls } from './due.ts';
import { denyCall, endAction, refuseWithoutFacts, withdrawDenied, withdrawRequest, type Denial } from './end.ts';
import { createFrameworkEntrance } from './entrances/framework.ts';
import { chooseForm, toFormerCall } from './former-call.ts';
import { giveBackAttempt } from './give-back.ts';
import { createLaterId } from './later-id.ts';
import { followAction, matchDueCall, recordForPollers, type Answered } from './later.ts';
import { nextCallStep } from './next.ts';
import { START, type Progress } from './progress.ts';
import { readSituation } from './read-situation.ts';
import { createRecheck } from './recheck.ts';
import { recordDuplicate } from './record-duplicate.ts';
import { findCall, markOverdue, markUnknown, reportOutcome, readCallAnswer } from './report.ts';
import { findSavedActionId, prepareForPollers } from './save-later.ts';
import type { CallStep } from './step.ts';
import { CallTurn } from './turn.ts';
import { reportToolError, type ToolError } from './tool-error.ts';
import { Wait } from './wait.ts';
import { listWaiting } from './waiting.ts';
import { watchCall } from './watch.ts';
import { joinAction, withdrawOwnRequest, withdrawWaiting } from './withdraw.ts';

/** The one way by which the calls of frameworks, MCP servers and coding agents are approved and claimed. */
export interface Calls {
  /**
   * Finds or creates the action of a call, waits up to `waitSeconds`, and claims the action once it is approved. The
   * default entrance is that of frameworks.
   */
  govern(agent: string, call: ToolCall, connection?: CallerLink, entrance?: Entrance): Promise<CallAnswer>;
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

/** Returns the answer to a call, and the step that has given it. */
async function passGate(call: Call, deps: CallDeps): Promise<Partial<Answered> & { answer: CallAnswer }> {
  const tooLarge = validateActionSize(call.action);
  if (tooLarge !== undefined) return { answer: { status: 'denied', message: `Not done. ${tooLarge}` } };
  const wait = new Wait(call, deps);
  const turn = new CallTurn(call, deps.store);
  let savedActionId: string | undefined;
  try {
    for (let progress = START; ;) {
      const situation = await readSituation(call, progress, deps);
      const step = await turn.admit(nextCallStep(call, situation, Date.now()));
      const { source, sources = source === undefined ? [] : [source] } =
        step.do !== 'wait' && 'ruling' in step ? step.ruling : {};
      for (const each of sources) await storeProjectRules(each, deps.store);
      const result = await takeStep(step, call, wait, deps);
      if (result !== 'changed' && 'status' in result) return { answer: result, step, savedActionId };
      savedActionId = findSavedActionId(call, step, result) ?? savedActionId;
      progress = remember(progress, step, result);
    }
  } finally {
    await wait.end();
  }
}

/**
 * Returns the answer, or the action if the call goes on. The situation may have changed by now, so each step that
 * writes checks the version of its action.
 */
export async function takeStep(step: CallStep, call: Call, wait: Wait, deps: CallDeps): Promise<CallAnswer | Changed> {
  // Only a claim saves a new action. For any other step, the next round creates it again.
  if ('action' in step && step.action?.unsaved !== undefined && step.do !== 'claim') return 'changed';
  switch (step.do) {
    case 'answer':
      return step.answer;
    case 'refuse without facts':
      return refuseWithoutFacts(call, deps);
    case 'deny':
      return denyCall(call, step.action, step.ruling, deps);
    case 'create':
      return createAction(call, step, deps);
    case 'withdraw':
      return withdrawRequest(
        step.action,
        toActionError(step.code, step.reason),
        deps,
        STATUS_MARKS[step.isSuperseded ? 'superseded' : 'withdrawn'],
      );
    case 'wait':
      if ((await followTeamHook(call, step.action, step.ruling, deps)) !== undefined) return 'changed';
      return wait.forChange(step.action, step.ruling);
    case 'join':
      return joinAction(call, step.action, deps);
    case 'follow':
      return followAction(step, deps);
    case 'end':
      return endAction(step.action, step.obstacle, deps);
    case 'ask':
      return passToPeople(call, step, deps);
    case 'claim':
      return claimCall(call, step.action, step.ruling, deps);
    case 'repeat claim':
      return repeatClaim(call, step.action, deps);
    case 'mark overdue':
      return markOverdue(step.action.state, deps).then(() => 'changed');
    case 'answer outcome':
      return answerCall(call, step.action, deps);
    case 'block':
      return blockCall(call, step.action, wait, deps);
  }
}

/** Returns the progress of a call after a step that has not answered it. */
export function remember(before: Progress, step: CallStep, result: Changed): Progress {
  // A person has settled the outcome that blocked the call, so it starts anew.
  if (step.do === 'block') return { ...START, hasWaited: true };
  const written = result === 'changed' ? undefined : result;
  const action = written ?? ('action' in step ? step.action : undefined);
  const hasWaited = before.hasWaited === true || step.do === 'wait';
  // An action that follows an earlier one may inherit from it what changes the ruling.
  const ruling = step.do === 'create' && step.latest === undefined && written?.unsaved ? step.ruling : undefined;
  const kept = { written, ruling, hasWaited, replaced: before.replaced };
  if (action === undefined) return { ...before, ...kept };
  // A duplicate call may save its own action under this id, which must not become the action of this call.
  if (action.unsaved !== undefined) return { ...kept, stage: 'unsaved' };
  const joinedId = action.state.requestId;
  if (step.do === 'withdraw') {
    const replaced = written === undefined ? before.replaced : { terms: step.terms, edits: step.edits };
    return { stage: 'joined', joinedId, hasWaited, replaced };
  }
  const wasTried = before.stage === 'tried' && before.joinedId === joinedId;
  const isTried = wasTried || step.do === 'wait' || (step.do === 'claim' && written !== undefined);
  return { ...kept, stage: isTried ? 'tried' : 'joined', joinedId };
}
