import type { DecisionAnswer } from '../../contract/approval/request.ts';
import type { Gap } from '../../contract/global-stop.ts';
import { holdDraft } from '../dispatch/draft-state.ts';
import { findRestoreObstacle } from '../dispatch/obstacle.ts';
import type { RequestState } from './request-state.ts';

/** Stores the hold that an approved action's claim would meet, so that operators can see and lift it before then. */
export function holdForGap(state: RequestState, gap: Gap | undefined): RequestState {
  const { draft } = state;
  if (draft?.status !== 'approved' || draft.restoredFrom !== undefined) return state;
  const obstacle = findRestoreObstacle(state, gap);
  return obstacle?.why === 'unconfirmed' ? { ...state, draft: holdDraft(draft, obstacle.restoredFrom) } : state;
}

/** An approver would otherwise assume that the action runs now. */
export function addHold(answer: DecisionAnswer, { draft }: RequestState): DecisionAnswer {
  const isHeld = answer.outcome === 'accepted' && draft?.status === 'approved' && draft.restoredFrom !== undefined;
  return isHeld ? { ...answer, isHeld } : answer;
}
