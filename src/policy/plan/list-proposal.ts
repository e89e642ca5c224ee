import type { Action } from '../../contract/action.ts';
import type { EventAnswer, WorkflowProposalEvent } from '../../contract/agent/workflow-protocol.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { ensureEndPunctuation } from '../../values/plain-text.ts';
import { AgentLifecycle } from '../agent/agent-lifecycle.ts';
import { addMessage } from '../agent/decision-message.ts';
import { citeLargeProposal, screenProposal, type CheckResults } from '../agent/proposal.ts';
import { changeTurn, isTurnOpen } from '../agent/workflow-turn.ts';
import { joinSentences } from '../call/model-messages.ts';
import {
  ALREADY_PLANNED,
  CLEAR_AGAIN,
  CLEARED_SINCE,
  confirmStep,
  explainCutItems,
  explainFullList,
  explainHole,
  explainRefusedStep,
  explainRemovedSteps,
  explainRepeatedKey,
  nameForModel,
  NOW_SHARED,
  refuseBehindHole,
  TOO_LATE,
} from './answers.ts';
import { addHole, fillHoles, isBehindHole, type Hole, type ItemCall } from './holes.ts';
import { toItemKey } from './items.ts';
import { isProposedBefore, isSamePosition } from './proposal-order.ts';
import { addStep, LIMITS, type StepAddition } from './recording.ts';
import { mayPlanAfterList } from './replan.ts';
import type { RecordedStep } from './state.ts';
import type { TurnList } from './turn-list.ts';

export interface StepRefusal {
  /** Recorded in the ledger. */
  readonly outcome: string;
  readonly reason: string;
  /** Set if the ledger can't take its action. */
  readonly isOverLimit?: boolean;
  /** Set if its item can do without it, because another action or step does its work. */
  readonly isAlreadyDone?: boolean;
}

/** A proposal after all the checks that call other systems. */
export type CheckedProposal = { readonly call: ItemCall; readonly item: string | undefined } & (
  | { readonly is: 'malformed'; readonly reason: string; readonly cited: JsonObject }
  | { readonly is: 'done'; readonly answer: EventAnswer }
  | WellFormed
);

interface WellFormed {
  readonly is: 'checked';
  readonly event: WorkflowProposalEvent;
  readonly checks: CheckResults;
  /** Missing if the stage or a detector refuses the proposal. */
  readonly prepared?: RecordedStep | StepRefusal;
}

/** One event, while it changes a turn's list. */
export interface Listing {
  readonly changing: AgentLifecycle;
  readonly list: TurnList;
  readonly turnNumber: number;
  readonly isRepeated: boolean;
  readonly isCleared: boolean;
}

/** Adds a proposal to the list or refuses it, and returns its answer. Safe to repeat. */
export function listProposal(listing: Listing, proposal: CheckedProposal): EventAnswer {
  const { changing, list, isRepeated } = listing;
  if (!isTurnOpen(changing.agent, listing.turnNumber)) return TOO_LATE;
  if (proposal.is === 'done') return proposal.answer;
  // A repeated event is judged on a copy, so that its violations and its ledger entries count once.
  const judging = isRepeated ? new AgentLifecycle(changing.agent) : changing;
  if (proposal.is === 'malformed') {
    const { reason, cited } = proposal;
    judging.addFact('message.refused', { phase: changing.agent.phase, reason, ...cited });
    return leaveHole(listing, proposal, addMessage({ outcome: 'refused' as const, reason }));
  }

  const { call, item, event, checks, prepared } = proposal;
  const digest = digestOf(event.action);
  const stored = list.steps.find((each) => isSamePosition(each, call) && each.step.digest === digest);
  if (stored !== undefined) return { outcome: 'planned', message: confirmStep(stored) };
  const refuse = (refusal: StepRefusal): EventAnswer => {
    recordRefusal(judging, call.proposalId, { action: event.action, keyDigest: checks.keyDigest }, refusal);
    const answer = toRefusalAnswer(refusal.reason);
    return refusal.isAlreadyDone === true ? answer : leaveHole(listing, proposal, answer);
  };
  if (prepared !== undefined && 'outcome' in prepared) return refuse(prepared);

  const screened = screenProposal(judging, event, checks);
  if ('outcome' in screened) {
    const { reason, correction } = screened;
    return leaveHole(listing, proposal, { ...toRefusalAnswer(reason), ...omitUndefined({ correction }) });
  }
  if (prepared === undefined) return TOO_LATE;
  if (listing.isCleared) return CLEARED_SINCE;

  const { overflow } = changing.agent.workflowTurn ?? {};
  const addition = addStep(list, prepared, { overflow, isBehindHole: isBehindHole(getHoles(list, item), call) });
  switch (addition.is) {
    case 'added':
      changeHoles(list, item, (holes) => fillHoles(holes, call));
      return { outcome: 'planned', message: confirmStep(prepared) };
    case 'merged':
      if (addition.isShared) changeHoles(list, item, (holes) => fillHoles(holes, call));
      return {
        outcome: 'planned',
        message: joinSentences(ALREADY_PLANNED, addition.isShared ? NOW_SHARED : undefined),
      };
    case 'behind_hole':
      return refuseAfterHole(judging, prepared);
    case 'key_repeated': {
      const isAlreadyDone = toItemKey(addition.holder) === toItemKey({ item });
      return refuse({ outcome: 'KeyHeld', reason: explainRepeatedKey(addition.holder), isAlreadyDone });
    }
    case 'too_large':
      return refuse({ outcome: 'TooMany', reason: LIMITS.plan, isOverLimit: true });
    case 'full':
      changeHoles(list, item, (holes) => (list.steps.includes(prepared) ? fillHoles(holes, call) : holes));
      return recordOverflow(listing, judging, prepared, addition);
  }
}

/** Takes the later steps of a refused call's item out of the list, and adds that to its answer. */
function leaveHole(
  { changing, list, isCleared }: Listing,
  { call, item }: CheckedProposal,
  answer: EventAnswer,
): EventAnswer {
  if (item === undefined || isCleared) return answer;
  changeHoles(list, item, (holes) => addHole(holes, call));
  const overtakers = list.steps.filter(
    (each) =>
      toItemKey(each.step) === toItemKey({ item }) &&
      isProposedBefore(call, each) &&
      // They arrived before this answer, so none of them is a correction.
      getHoles(list, item).some((hole) => hole.filledBy === undefined && isProposedBefore(hole, each)),
  );
  list.remove(overtakers);
  for (const each of overtakers) refuseAfterHole(changing, each);
  return { ...answer, message: joinSentences(answer.message, explainHole(item)) };
}

function refuseAfterHole(judging: AgentLifecycle, { proposalId, step }: RecordedStep): EventAnswer {
  const answer = refuseBehindHole(step.item ?? '');
  recordRefusal(judging, proposalId, step, { outcome: 'ItemRefused', reason: answer.reason });
  return answer;
}

/** A proposal that arrives late takes the place of those that were made after it, whose calls have their answers. */
function recordOverflow(
  { changing, list }: Listing,
  judging: AgentLifecycle,
  added: RecordedStep,
  { dropped, overflow }: Extract<StepAddition, { is: 'full' }>,
): EventAnswer {
  changing.agent = changeTurn(changing.agent, { overflow });
  const reason = LIMITS[overflow.limit];
  const refusal = { outcome: 'TooMany', reason, isOverLimit: true };
  for (const each of dropped) {
    const { sender, proposalId, historyEventId = 0, step } = each;
    recordRefusal(each === added ? judging : changing, proposalId, step, refusal);
    const call = { sender, proposalId, historyEventId, kind: step.action.kind };
    changeHoles(list, step.item, (holes) => addHole(holes, call));
  }

  if (overflow.limit === 'cleared')
    return { outcome: 'refused', reason, message: `Not added to the plan: ${reason} ${CLEAR_AGAIN}` };
  const hasNextPlan = mayPlanAfterList(changing.agent);
  const steps = [...list.steps, ...dropped].map(({ step }) => step);
  const removed = dropped.filter((each) => each !== added).map(({ step }) => nameForModel(step, steps));
  const aboutItems = explainCutItems(dropped.flatMap(({ step }) => step.item ?? []));
  if (dropped.includes(added)) {
    const message = joinSentences(explainFullList(reason, removed, hasNextPlan), aboutItems);
    return { outcome: 'refused', reason, message };
  }

  // A repeated event has to get the same answer.
  const displacement = joinSentences(explainRemovedSteps(reason, removed, hasNextPlan), aboutItems);
  const stored = { ...added, displacement };
  list.replace(added, stored);
  return { outcome: 'planned', message: confirmStep(stored) };
}

function getHoles({ holes }: TurnList, item: string | undefined): readonly Hole[] {
  return holes.get(toItemKey({ item }) ?? '') ?? [];
}

function changeHoles(
  list: TurnList,
  item: string | undefined,
  change: (holes: readonly Hole[]) => readonly Hole[],
): void {
  const key = toItemKey({ item });
  if (key !== undefined) list.holes.set(key, change(getHoles(list, item)));
}

function recordRefusal(
  judging: AgentLifecycle,
  proposalId: string,
  { action, keyDigest }: { readonly action: Action; readonly keyDigest?: string | undefined },
  { outcome, reason, isOverLimit }: StepRefusal,
): void {
  const subject = isOverLimit === true ? citeLargeProposal(action) : { action };
  judging.addFact('proposal.refused', { proposalId, ...subject, ...omitUndefined({ keyDigest }), outcome, reason });
}

function toRefusalAnswer(reason: string): EventAnswer {
  return { outcome: 'refused', reason, message: explainRefusedStep(ensureEndPunctuation(reason)) };
}
