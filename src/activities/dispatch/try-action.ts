// Takes an action as far as its claim with the code of workers and executors, in a rehearsal. It calls none of the
// kind's functions that reach other systems: the facts are given, and its `check` is left out.

import { randomUUID } from 'node:crypto';
import type { Action } from '../../contract/action.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { TrialOutcome } from '../../contract/call/trial.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Adjustments } from '../../contract/dispatch/adjustments.ts';
import { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { actionWorkflowId } from '../../contract/ids.ts';
import type { JsonObject } from '../../contract/json.ts';
import { planRunFacts } from '../../judge/facts/plan.ts';
import { toNamedSets } from '../../judge/terms.ts';
import { getAskedTerms, type ActionRequest } from '../../policy/approval/request-state.ts';
import { createDraft } from '../../policy/dispatch/draft-state.ts';
import type { ActionRules } from '../../rules/action-rules.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { createUnsignedDraft, findApprovalPath } from '../approval/approval-path.ts';
import { buildDraftUpdate } from '../approval/request-change.ts';
import type { RequestDeps } from '../approval/request-deps.ts';
import { adjustNewAction, checkActionForApproval, type AdmittedAction } from './admission.ts';
import { checkParsedAction, type DraftRefusal } from './claim-checks.ts';
import { applyRefusal } from './claim-refusal.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { judgeByRules } from './rules-at-claim.ts';
import { rehearseFor, savePath, type TrialDeps, type TrialSettings } from './trial-deps.ts';
import { describeTriedAction, describeUnaskable } from './trial-outcome.ts';
import { tryClaim } from './try-claim.ts';

export interface ActionTrial {
  readonly agent: string;
  /** For a kind that isn't loaded, the payload has all fields. */
  readonly action: Action;
  readonly isLoaded: boolean;
  /** The inputs of the run. */
  readonly inputs?: JsonObject;
  readonly facts: JsonObject | undefined;
  /** They mustn't use a store. */
  readonly rules: ActionRules;
}

type Tried = StoredRequest & { readonly state: ActionRequest };

// An action goes back to its approval once, for a budget or a standing approval that is used up.
const MAX_ROUNDS = 4;

/** Returns what would happen to the first action of a new run, whose pipeline leaves its approval to the rules. */
export async function tryAction(trial: ActionTrial, viewer: Store, settings: TrialSettings): Promise<TrialOutcome> {
  const { agent, rules: actionRules, facts } = trial;
  const { adjustments, fault } = trial.isLoaded ? adjustNewAction(trial.action, trial.inputs) : {};
  const read = fault === undefined ? admit(trial, adjustments) : ({ ok: false, reason: fault } as const);
  if (!read.ok) return { outcome: 'refused', cause: 'other', because: read.reason };

  const draftId = randomUUID();
  const { action, admitted } = viewer.visibility
    ? makeUnique(trial.action, read, draftId)
    : { ...trial, admitted: read };
  const given = { draftId, action, agent, run: draftId, requester: draftId, approval: 'rules' };
  const input = DispatchInput.parse(given);
  const plan = planRunFacts(await actionRules.load(), action.kind);

  return rehearseFor(viewer, settings, async (shared) => {
    const { store } = shared;
    const askForFacts: RequestDeps['askForFacts'] = async () => {
      await store.callLog.offerFacts(draftId, facts ?? {});
      return { digest: digestOf(facts ?? {}), ...(plan && { planDigest: digestOf(plan) }) };
    };
    const deps = { ...shared, actionRules, askForFacts };
    const readTried = async (): Promise<Tried> => (await store.requests.get(draftId)) as Tried;
    const draft = { ...createDraft(input, Date.now()), ...omitUndefined({ adjustments }) };
    let state: ActionRequest = {
      requestId: draftId,
      workflowId: actionWorkflowId(draftId),
      createdAtMs: Date.now(),
      draft,
    };
    for (let round = 1; ; round += 1) {
      const { notCoveredBy } = state.draft;
      const origin = { isProven: true, mayUseStandingApproval: true, notCoveredBy, adjustments, admitted };
      const path = await findApprovalPath(input, deps, Date.now(), origin);
      const { judged } = path;
      const { because = '', grounds } = judged ?? {};
      const unaskable = judged && describeUnaskable(path);
      if (unaskable && toNamedSets(judged.terms).sets.length > 0) return unaskable;
      // If the rules name no approvers, those of the pipeline decide.
      if (unaskable) return { outcome: 'asks', cause: 'rules', because, grounds };

      await savePath(state, path, store);
      const opened = await readTried();
      if (opened.state.draft.status === 'approved') await claim(opened, admitted, deps);
      ({ state } = await readTried());
      const isReopened = path.kind !== 'asked' && path.kind !== 'postponed' && state.draft.status === 'pending';
      if (!isReopened || round === MAX_ROUNDS) return describeTriedAction(state, { because, grounds }, store);
    }
  });
}

function admit(
  { action, isLoaded, facts }: ActionTrial,
  adjustments: Adjustments | undefined,
): ReturnType<typeof checkActionForApproval> {
  // A tool call takes any arguments, so it can stand in for a kind of which only the name is known.
  const parsed = isLoaded ? action : { ...action, kind: TOOL_CALL, target: { tool: action.kind } };
  const admitted = checkActionForApproval(parsed, adjustments);
  if (!admitted.ok) return admitted;
  const { mcp: _server, ...own } = admitted.ready;
  const ready = { ...own, context: facts && (async () => facts) };
  const readInput = () => ({ ok: true, value: { input: action.payload, converted: {} } }) as const;
  return { ...admitted, ready: isLoaded ? ready : { ...ready, readInput } };
}

/** Nothing that others have done matches such an action, so its answer tells nothing about them. */
function makeUnique(
  action: Action,
  admitted: AdmittedAction,
  id: string,
): { readonly action: Action; readonly admitted: AdmittedAction } {
  return {
    action: { ...action, payload: { ...action.payload, [id]: true } },
    admitted: { ...admitted, ready: { ...admitted.ready, key: undefined, isRepeatable: true } },
  };
}

async function claim(existing: Tried, { ready }: AdmittedAction, trialDeps: TrialDeps): Promise<void> {
  // The other settings of an executor are only for the kind's own functions, which a trial doesn't call.
  const deps = { ...trialDeps, founderKeys: trialDeps.founderKeys ?? [] } as TrialDeps & ExecutorDeps;
  const { state } = existing;
  const { requestId, workflowId, draft: approved } = state;
  const { request, adjustments, mandate } = approved;
  const caller = createCaller(requestId);
  const signed = { draft: createUnsignedDraft(request, adjustments, caller.nowMs), signature: '' };
  const refuse = async (refusal: DraftRefusal): Promise<void> => {
    const update = buildDraftUpdate(state, caller.nowMs, (draft) => applyRefusal(draft, refusal, caller.nowMs));
    await deps.store.requests.updateRequest(caller, () => update);
  };

  const terms = { declared: [], followsRules: true, asked: getAskedTerms(state), mandate, proposer: undefined };
  const valid = await checkParsedAction(ready, { ...signed, ...terms }, deps, async () => undefined);
  if (!valid.ok) return refuse(valid.refusal);
  const ruled = await judgeByRules(state, signed.draft, ready, deps);
  if (ruled !== undefined && 'result' in ruled) return refuse(ruled);
  const checked = { ...valid, ruled, repeats: undefined, recheck: undefined };
  await tryClaim(existing, signed, checked, approved, { ...caller, workflowId }, deps);
}
