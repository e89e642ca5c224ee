import type { SeparateRequest } from '../../contract/agent/exact-plan.ts';
import { toNamedSets } from '../../judge/terms.ts';
import type { ApprovalQuestion } from '../../policy/approval/request-state.ts';
import type { ApprovalState } from '../../policy/approval/state.ts';
import { describeOwnApprovers, predictOtherApprovers } from '../../policy/plan/approvers.ts';
import type { RecordedStep } from '../../policy/plan/state.ts';
import type { NewAction } from '../approval/action-request.ts';
import { choosePath } from '../approval/choose-path.ts';
import { prepareQuestion } from '../approval/prepare-question.ts';
import type { RequestDeps } from '../approval/request-deps.ts';

export interface Prediction {
  /** The request that the step would have without a plan. */
  readonly question?: ApprovalQuestion | undefined;
  /** Why that request couldn't be made now. */
  readonly fault?: string;
  readonly lacksProof?: true;
  readonly asks?: SeparateRequest | undefined;
  readonly budget?: RecordedStep['budget'];
}

/**
 * Predicts whether a step will get its own request. `cause` is why it gets one whoever approves the plan.
 */
export async function predictRequest(
  proposed: NewAction,
  cause: SeparateRequest | undefined,
  deps: RequestDeps,
): Promise<Prediction> {
  const { judged, mustAsk } = proposed;
  // Earlier steps may lift a denial, and the rules may then ask.
  const isOpen = judged?.verdict === 'deny';
  const current = { ...proposed, mustAsk: mustAsk || cause !== undefined };
  const path = await choosePath(isOpen ? assumeVerdict(current, 'ask') : current, Date.now(), deps);
  if (path.kind === 'refused') {
    const isFinal = path.lacksProof === true && !(await mayBeAllowedLater(current, deps));
    return isFinal ? { lacksProof: true } : { fault: path.reason };
  }
  if (path.kind !== 'asked') return { budget: await predictSpentBudget(proposed, deps) };

  const { question } = path;
  if (cause !== undefined)
    return { question, asks: { ...cause, text: `${cause.text} ${describeOwnApprovers(question.approval)}` } };
  const asks = await compareWithPlan(question.approval, proposed, deps);
  return {
    question,
    asks: asks && isOpen ? { ...asks, isUncertain: true } : asks,
    budget: await predictSpentBudget(proposed, deps),
  };
}

/** An earlier step may lift a denial or create missing facts, and an allowed step may then need no proof. */
async function mayBeAllowedLater(proposed: NewAction, deps: RequestDeps): Promise<boolean> {
  const { judged, admitted } = proposed;
  if (judged === undefined) return false;
  const lacksFacts = admitted.ready.context !== undefined && judged.ruling.contextDigest === undefined;
  if (judged.verdict !== 'deny' && !lacksFacts) return false;
  return (await choosePath(assumeVerdict(proposed, 'allow'), Date.now(), deps)).kind !== 'refused';
}

function assumeVerdict({ judged, ...proposed }: NewAction, verdict: 'allow' | 'ask'): NewAction {
  return { ...proposed, judged: judged && { ...judged, verdict } };
}

async function predictSpentBudget(proposed: NewAction, deps: RequestDeps): Promise<RecordedStep['budget']> {
  const { judged } = proposed;
  if (judged === undefined || judged.charges.length === 0) return undefined;
  const path = await choosePath(assumeVerdict(proposed, 'ask'), Date.now(), deps);
  if (path.kind !== 'asked') return undefined;

  const { approval } = path.question;
  const namesNobody = toNamedSets(judged.terms).sets.length === 0;
  const asks = namesNobody ? { text: describeOwnApprovers(approval) } : await compareWithPlan(approval, proposed, deps);
  return asks && { charges: judged.charges, asks: { ...asks, code: 'budget' } };
}

async function compareWithPlan(
  own: ApprovalState,
  { planTerms, input: { requester, agent, run } }: NewAction,
  deps: RequestDeps,
): Promise<SeparateRequest | undefined> {
  if (planTerms === undefined) return undefined;
  const subject = {
    title: 'Plan',
    action: { kind: 'plan', target: {}, payload: {} },
    context: {},
    irreversible: false,
  };
  const plan = await prepareQuestion(
    { ...planTerms, ...subject, requester, actingAgent: agent, run },
    Date.now(),
    deps,
  );
  // Otherwise the plan's own request fails, and says why.
  return plan.ok ? predictOtherApprovers(own, plan.question.approval) : undefined;
}
