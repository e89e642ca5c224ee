import { validateActionSize } from '../../activities/dispatch/admission.ts';
import type { CallAnswer } from '../../contract/call/call.ts';
import { STATUS_MARKS } from '../../policy/call/call-status.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import { storeProjectRules } from '../project-rules/project.ts';
import { answerCall, blockCall } from './answer.ts';
import { passToPeople } from './ask.ts';
import type { Call } from './call.ts';
import { followTeamHook } from './change-approvers.ts';
import type { Changed } from './change.ts';
import { claimCall, repeatClaim } from './claim.ts';
import { createAction } from './create.ts';
import type { CallDeps } from './deps.ts';
import { denyCall, endAction, refuseWithoutFacts, withdrawRequest } from './end.ts';
import { followAction, type Answered } from './later.ts';
import { nextCallStep } from './next.ts';
import { START, type Progress } from './progress.ts';
import { readSituation } from './read-situation.ts';
import { markOverdue } from './report.ts';
import { findSavedActionId } from './save-later.ts';
import type { CallStep } from './step.ts';
import { CallTurn } from './turn.ts';
import { Wait } from './wait.ts';
import { joinAction } from './withdraw.ts';

/** Returns the answer to a call, and the step that has given it. */
export async function passGate(
  call: Call,
  deps: CallDeps,
  take = takeStep,
): Promise<Partial<Answered> & { answer: CallAnswer }> {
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
      const result = await take(step, call, wait, deps);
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
