import type { Context } from 'hono';
import { mayTakeBack } from '../../activities/order/take-back.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { isFullyReversible } from '../../contract/dispatch/kinds.ts';
import type { StandingApprovalRecord } from '../../contract/standing-approval.ts';
import { readPlanStanding } from '../../display/plan/read-standing.ts';
import { isOpen } from '../../policy/approval/request-state.ts';
import { countTickedText, readRequestedPlan } from '../../policy/plan/requested-plan.ts';
import { checkCoverage } from '../../policy/standing-approval/coverage.ts';
import { hasRequestedChanges } from '../../policy/review/requested-changes.ts';
import type { Store } from '../../store/open.ts';
import { dropFullStop, findFullStop } from '../../values/plain-text.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { Notice } from '../frame/message.tsx';
import { getRequestOutcome } from '../record/outcome.ts';
import type { PageEnv } from '../routes.ts';
import { runPath } from '../run/run-text.ts';
import { TakeBackForm } from './decide-form.tsx';
import { missingApprovalsText } from './decision-state.ts';
import { readFinding } from './finding.tsx';
import { describeOwnVotes, nameOwnVote } from './own-votes.ts';
import { PlanOutlook } from './plan-state.tsx';
import { countMissingApprovals, requestPath, summarizeRequest } from './request-summary.ts';
import { findApprovalRequest, ROWS_PER_PAGE, type FoundRequest } from './requests.tsx';
import { Result } from './result.tsx';

/** Returns where to go when nothing else needs a decision: the request's run, where its next request will appear. */
export async function findWaitingPlace({ runId }: Pick<InboxItem, 'runId'>, { runs }: Store): Promise<string> {
  // A session or a single action has a run ID, but no page.
  return runId !== undefined && (await runs.readNames([runId])).has(runId) ? runPath(runId) : '/inbox';
}

/** Shows the result of the viewer's last decisions. Reads them from the database, because anyone can write a URL. */
export async function createDecisionNotice(context: Context<PageEnv>, store: Store): Promise<Html | undefined> {
  const viewer = context.get('viewer');
  const { person } = viewer;
  const ids = (context.req.queries('decided') ?? []).slice(0, ROWS_PER_PAGE);
  const all = await Promise.all(ids.map((id) => findApprovalRequest(store, id, viewer.clock)));
  const found = all.flatMap((each) => (each?.item.votes.some(({ by }) => by === person) === true ? [each] : []));
  const [first] = found;
  if (first === undefined) return undefined;
  const own = first.item.votes.filter(({ by }) => by === person);
  const verdict = own[0]?.verdict ?? 'approve';
  if (found.length > 1) {
    const votes = describeOwnVotes(
      verdict,
      found.map(({ item }) => item),
    );
    const approved = found.filter(({ item }) => item.status === 'approved');
    return <Notice isDecision>{`${votes} ${actionOutcomeCountsText(approved)}`}</Notice>;
  }
  const { item, state } = first;
  const mandate = context.req.query('mandate');
  const standingApproval = mandate === undefined ? undefined : await store.standingApprovals.get(mandate);
  const repetitions = countAllowedRepetitions(standingApproval, first);
  const plan = verdict === 'approve' ? readRequestedPlan(item) : undefined;
  const standing = verdict === 'approve' ? await readPlanStanding(item, store) : undefined;
  const finding = readFinding(item);
  const verb = hasRequestedChanges(own) ? 'requested changes to' : nameOwnVote(verdict, item);
  const continued = item.isQuestion ? 'answered:' : 'chose to continue:';
  const title = finding?.title ?? summarizeRequest(item).sentence;
  const missing = countMissingApprovals(item.needs);
  return (
    <Notice isDecision action={mayTakeBack(state, person) && <TakeBackForm item={item} viewer={viewer} />}>
      You {finding === undefined ? verb : verdict === 'approve' ? continued : 'chose to stop:'}{' '}
      {plan !== undefined && `${countTickedText(plan.steps.length, plan.skip.length)} in `}
      <a href={requestPath(item.requestId)}>{escapeMisleadingCharacters(dropFullStop(title))}</a>
      {findFullStop(dropFullStop(title))} {isOpen(item) && missingApprovalsText(missing)}
      {item.status === 'approved' && state.draft !== undefined && <Result state={state} viewer={viewer} />}
      {standing !== undefined && <PlanOutlook standing={standing} />}
      {repetitions > 0 && (
        <>
          <br />
          The agent may do the same {repetitions === 1 ? 'once more' : `${repetitions} more times`}.{' '}
          <a href="/mandates">Withdraw this</a>
        </>
      )}
    </Notice>
  );
}

/** Returns how often an agent may repeat an action under a standing approval: 0 if that does not cover the action. */
function countAllowedRepetitions(
  standingApproval: StandingApprovalRecord | undefined,
  { item: { action }, state: { draft } }: FoundRequest,
): number {
  if (standingApproval === undefined || draft === undefined) return 0;
  const { agent, run } = draft.request;
  const query = { action, agent, run, reversible: isFullyReversible(action.kind), nonDelegable: [] };
  const isCovered = checkCoverage(standingApproval, query, Date.now()).ok;
  return isCovered ? standingApproval.maxUses - standingApproval.uses : 0;
}

/** Returns, for example, `Done: 9. Failed: 1.` */
function actionOutcomeCountsText(found: readonly FoundRequest[]): string {
  const texts = found.flatMap(({ state }) => (state.draft === undefined ? [] : [getRequestOutcome(state).text]));
  return [...new Set(texts)].map((text) => `${text}: ${texts.filter((each) => each === text).length}.`).join(' ');
}
