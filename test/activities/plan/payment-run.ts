import { randomUUID } from 'node:crypto';
import { Client, Connection } from '@temporalio/client';
import { inject, onTestFinished } from 'vitest';
import { admitProposal } from '../../../src/activities/agent/turn/proposals.ts';
import { checkWorkflowTurn } from '../../../src/activities/agent/workflow/check-turn.ts';
import { handleWorkflowEvent } from '../../../src/activities/agent/workflow/events.ts';
import { openWorkflowTurn, type WorkflowAgentDeps } from '../../../src/activities/agent/workflow/open-turn.ts';
import { judgeMessages } from '../../../src/activities/approval/judge-messages.ts';
import { openApprovalRequest } from '../../../src/activities/approval/open-request.ts';
import { checkDraft } from '../../../src/activities/dispatch/executor-activities.ts';
import { advancePlan } from '../../../src/activities/plan/apply-plan.ts';
import { ensureAgentRecord, getNextAgentStep } from '../../../src/agent-runtime/agent-record.ts';
import type { Action } from '../../../src/contract/action.ts';
import { AgentRunInput } from '../../../src/contract/agent/agent.ts';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import type { ClarifiedPlan } from '../../../src/contract/agent/plan.ts';
import type { EventAnswer } from '../../../src/contract/agent/workflow-protocol.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { agentWorkflowId, approvalWorkflowId } from '../../../src/contract/ids.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import { EnforcementSettings } from '../../../src/policy/enforcement/settings.ts';
import { redactSecretsIn } from '../../../src/values/secrets.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { BUILT_IN_HANDLERS } from '../../support/enforcement.ts';
import { anInvoice, openPayables } from '../../support/payables.ts';

export const by = (...ids: string[]) => ({ approvers: ids.map((id) => ({ id })) });
export const invoice = (amount: number, more: JsonObject = {}): Action => anInvoice({ amount, ...more }).action;

interface Setup {
  /** Default: Lea. */
  readonly plan?: object;
  readonly replan?: boolean;
  readonly runIfAllowed?: boolean;
  readonly item?: string | undefined;
  /** The stage's terms for `pay_invoice`. Default: the rules. */
  readonly terms?: object;
  readonly stage?: object;
  readonly input?: object;
}

/** Calls the activities of an exact plan for invoices one by one, so that a test can change anything in between. */
export async function openPaymentRuns({
  enforcement = {},
  ...options
}: Parameters<typeof openPayables>[0] & { enforcement?: object } = {}) {
  const payables = await openPayables(options);
  const { desk } = payables;
  const { store, workerDeps } = desk;
  desk.configure({ checkAction: (draft) => checkDraft(draft, desk.deps, AbortSignal.timeout(60_000)) });
  const connection = await Connection.connect({ address: inject('temporalAddress') });
  onTestFinished(() => connection.close());
  const client = new Client({ connection, namespace: `pool-${process.env['VITEST_POOL_ID'] ?? '1'}` });
  const asActivity = <T>(work: () => Promise<T>) => createActivityEnvironment({}, { client }).run(work) as Promise<T>;
  const deps = {
    ...desk.deps,
    enforcement: { ...EnforcementSettings.parse(enforcement), handlers: BUILT_IN_HANDLERS },
    workspaces: desk.folder,
    startFolder: desk.folder,
    hostEnv: {},
    requests: workerDeps,
    agentWorkflows: [{ name: 'clerk', taskQueue: 'books' }],
  } as unknown as WorkflowAgentDeps;

  async function start({ plan = by('lea'), replan, runIfAllowed, item, terms, stage, input }: Setup = {}) {
    const runId = randomUUID();
    const id = agentWorkflowId(runId, 'pay');
    const spec = AgentRunInput.parse({
      runId,
      path: 'stages[0]',
      requester: 'gus',
      inputs: {},
      artifacts: [],
      stage: {
        kind: 'agent',
        name: 'pay',
        agent: { id: 'clerk', workflow: 'clerk', objective: 'Pay the open invoices.' },
        plan: { agent: true, exact: true, replan, runIfAllowed, item, approval: plan },
        actions: [{ kind: 'pay_invoice', approval: 'rules', ...terms }],
        ...stage,
      },
      ...input,
    });
    await ensureAgentRecord(id, spec, store);
    await store.agents.update(id, (changing) => {
      changing.enterPhase('PREFLIGHT');
      changing.beginWork();
    });
    const run = await resume(runId);
    await run.openTurn('PLAN');
    return run;
  }

  /** Continues a run that is in the database. */
  async function resume(runId: string) {
    const id = agentWorkflowId(runId, 'pay');
    const readAgent = async () => store.agents.withSteps((await store.agents.get(id))!);
    const { spec, requestId } = await readAgent();
    let planId = requestId;
    const openTurn = (phase: 'PLAN' | 'EXECUTE') =>
      asActivity(() => openWorkflowTurn(id, { phase, secret: runId, asked: planId }, deps));

    const call = () => ({ workflowId: approvalWorkflowId(planId), call: randomUUID(), nowMs: Date.now() });
    const readPlan = async () => (await payables.readRequest({ draftId: planId }))!;
    let events = 0;

    const readTurnNumber = async () => (await readAgent()).workflowTurn!.number;

    async function send(event: object, number = (events += 1)) {
      const origin = { numbering: 'turn', historyEventId: number, lineage: [], eventWorkflowId: '' };
      const sender = { ...origin, id, turnNumber: await readTurnNumber(), eventKey: String(number) };
      return asActivity(() => handleWorkflowEvent(event, sender, deps)) as Promise<EventAnswer>;
    }

    async function open(draftId: string) {
      await desk.propose({ draftId } as DispatchRequest, workerDeps);
      return { draftId };
    }

    /** Opens the next step's action, without claiming it. */
    async function openStep() {
      const next = await openTurn('EXECUTE');
      return 'do' in next && next.do === 'apply' ? open(next.draftId) : undefined;
    }

    return {
      runId,
      agentId: id,
      planId,
      send,
      readAgent,
      readPlan,
      openTurn,
      openStep,
      /** Continues the plan from a record that was read earlier. */
      advanceFrom: (agent: AgentRecord, instructions: readonly ClarifiedPlan[] = []) =>
        asActivity(() => advancePlan(id, agent, instructions, deps)),
      add: (action: Action, more: object = {}, number = (events += 1)) =>
        send({ type: 'proposal', id: String(number), action, seen: [JSON.stringify(action)], ...more }, number),
      /** Ends PLAN, and returns the list in the plan's request. */
      submit: async () => {
        await asActivity(async () =>
          checkWorkflowTurn(id, await readTurnNumber(), { outcome: 'These are due.' }, deps),
        );
        const next = redactSecretsIn(await getNextAgentStep(id, await readAgent(), store));
        if (next.do !== 'ask') throw new Error((await readAgent()).error);
        planId = next.requestId;
        await openApprovalRequest(next.request, { ...call(), execution: planId, isNew: true }, workerDeps);
        return readExactPlan((await readPlan()).action)!;
      },
      async vote(
        person: string,
        { verdict = 'approve', ...more }: { verdict?: 'approve' | 'reject'; [name: string]: unknown } = {},
      ) {
        const payload = {
          by: person,
          digest: (await readPlan()).digest,
          ...(verdict === 'reject' && { reason: 'no' }),
          ...more,
        };
        const messages = [{ kind: verdict, payload, atMs: Date.now() }];
        const seen = (await store.requests.get(planId))!.version;
        await asActivity(() => judgeMessages({ seen, messages, untilMs: Date.now() }, call(), planId, workerDeps));
        return readPlan();
      },
      /** Runs steps until the plan ends, or returns the one that waits, with its request. */
      apply: async () => {
        for (let step = await openStep(); step !== undefined; step = await openStep()) {
          const { status } = await payables.proceed(step);
          if (status === 'pending' || status === 'approved') return { ...step, ...(await payables.readRequest(step)) };
        }
        return undefined;
      },
      /** Proposes an action in EXECUTE. */
      async propose(action: Action) {
        const draftId = randomUUID();
        const seen = [JSON.stringify(action)];
        await admitProposal(id, spec, { type: 'proposal', id: draftId, action }, draftId, deps, { seen });
        return payables.proceed(await open(draftId));
      },
    };
  }

  async function plan(actions: readonly Action[], setup?: Setup) {
    const run = await start(setup);
    for (const action of actions) await run.add(action);
    return { ...run, ...(await run.submit()) };
  }

  return { ...payables, start, resume, plan, deps, client, asActivity };
}
