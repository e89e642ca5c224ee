import type { InboxItem } from '../../contract/approval/request.ts';
import { agentWorkflowId, approvalWorkflowId } from '../../contract/ids.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { DryRunRefusal, type DryRunPlan, type DryRunStep } from '../../contract/run/dry-run.ts';
import type { RunWait } from '../../contract/run/run.ts';
import { formatRunName, nameRun } from '../../policy/display-names.ts';
import type { AgentRecord, PlannedAgent } from '../../policy/agent/record.ts';
import { describeExactPlan } from '../../policy/plan/request.ts';
import type { PlanRequest } from '../../policy/plan/requested-plan.ts';
import type { ListedStep } from '../../policy/plan/state.ts';
import { explainRunEnd } from '../../policy/run/explain-end.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import type { Store } from '../../store/open.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { toLabelledText, type Audience } from '../call/show-call.ts';
import { displayShownPlan } from '../plan/display-plan.ts';
import { listStepsWithFacts } from '../plan/list-text.ts';
import { showPlan, type ShownPlan } from '../plan/show-plan.ts';

/** The request that a real run would have opened. */
type UnsentRequest = PlanRequest & Pick<InboxItem, 'createdAt' | 'status' | 'runId' | 'title'>;

export interface ShownDryRun {
  readonly result: DryRunPlan;
  readonly agentId: string | undefined;
  /** What holds up the agent, if anything does. */
  readonly wait?: RunWait | undefined;
  /** Missing unless the agent has made a list. */
  readonly list?: { readonly item: UnsentRequest; readonly plan: ShownPlan };
}

const REFUSED = 'proposal.refused';

/** Returns undefined unless `store` has a dry run with this ID. Whoever sees a run sees its plan and facts. */
export async function showDryRun(runId: string, store: Store, audience: Audience): Promise<ShownDryRun | undefined> {
  // The state is read first, so that the records are never older than its status.
  const state = await store.runs.getState(runId);
  const run = await store.runs.get(runId);
  if (state === undefined || run?.request.dryRun !== true) return undefined;
  const record = await store.agents.get(agentWorkflowId(runId, run.stages[0]?.name ?? ''));
  const agent = record && (await store.agents.withSteps(record));
  const { status, cost } = state;
  // No action runs, and `refused` says which were refused.
  const warnings = state.warnings?.filter(({ code }) => code !== 'action_not_run');
  const name = (await store.runs.readNames([runId])).get(runId) ?? nameRun(state.pipeline);
  const refusals = run.prunedAt === undefined ? await store.ledger.listEntries({ run: runId, type: REFUSED }) : [];
  const error = state.endedAt && explainMissingPlan(run, agent);
  const isPlanned = status === 'completed' && error === undefined;
  const withoutList: DryRunPlan = {
    runId,
    status,
    title: formatRunName(name),
    explanation: (isPlanned && agent?.summary) || '',
    needsApproval: false,
    steps: [],
    refused: refusals.map(toRefusedProposal),
    tokens: cost?.tokens ?? 0,
    ...omitUndefined({ error, warnings, cost }),
  };

  const agentId = agent?.spec.stage.agent.id;
  const item = isPlanned ? toUnsentRequest(run, agent) : undefined;
  // The facts belong to a request that doesn't exist, so nobody's filter finds them.
  const plan = item && (await showPlan(item, { ...store, callLog: store.unfiltered.callLog }, audience));
  if (item === undefined || plan === undefined || agent?.stepList === undefined)
    return { result: withoutList, agentId, wait: state.waits?.[0] };
  const { steps, allowed } = redactSecretsIn(agent.stepList);
  const omitsFacts = (!audience.seesFacts && listStepsWithFacts(item).length > 0) || undefined;
  const result = {
    ...withoutList,
    title: item.title,
    explanation: typeof plan.explanation === 'string' ? plan.explanation : JSON.stringify(plan.explanation),
    needsApproval: allowed === undefined,
    steps: steps.map((listed, index) => toDryRunStep(listed, plan.steps[index])),
    display: displayShownPlan(plan, item, audience),
    ...omitUndefined({ omitsFacts }),
  };
  return { result, agentId, list: { item, plan } };
}

function explainMissingPlan(run: RunRecord, agent: AgentRecord | undefined): string | undefined {
  if (run.prunedAt !== undefined) return 'Retention has removed it.';
  if (run.status !== 'completed') return explainRunEnd(run) ?? `The dry run has ended with the status ${run.status}.`;
  // Only the run's report comes back from Temporal.
  return agent?.status === 'COMPLETED' ? undefined : 'It was lost when the database was restored.';
}

function toUnsentRequest(
  { runId, endedAt = '' }: RunRecord,
  agent: PlannedAgent | undefined,
): UnsentRequest | undefined {
  if (agent?.stepList === undefined || agent.plan === undefined) return undefined;
  const { requestId, spec } = agent;
  const { title, action } = redactSecretsIn(describeExactPlan(agent, agent.stepList, agent.plan));
  return {
    requestId,
    workflowId: approvalWorkflowId(requestId),
    runId,
    title: redactSecretsIn(spec.stage.plan?.approval?.title) ?? title,
    action,
    sharesComments: true,
    status: 'pending',
    createdAt: endedAt,
  };
}

function toDryRunStep({ step, verdict }: ListedStep, shown: ShownPlan['steps'][number] | undefined): DryRunStep {
  const { action, title, item, asks } = step;
  const { facts = [], notes = [] } = shown ?? {};
  return {
    ...action,
    title,
    verdict: verdict ?? null,
    ...omitUndefined({ item, asks: asks?.text }),
    warnings: notes.filter(({ about }) => about === 'warning').map(({ text }) => text),
    facts: facts.filter(({ path }) => path !== undefined).map(toLabelledText),
  };
}

function toRefusedProposal({ body: { action, reason } }: LedgerEntry): DryRunRefusal {
  const proposal = DryRunRefusal.safeParse(Object.assign({}, action, { reason }));
  return proposal.data ?? { reason: typeof reason === 'string' ? reason : '' };
}
