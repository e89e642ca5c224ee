import { AgentLifecycle } from '../src/policy/agent/agent-lifecycle.ts';
import { addUsage } from '../src/policy/agent/budget.ts';
import type { Store } from '../src/store/open.ts';
import { anAgentCall } from '../test/support/agent-call-request.ts';
import { anAgentInput } from '../test/support/agent-record.ts';
import { executeAction } from '../test/support/executed-action.ts';
import { aGate, anAgentStage, aRunRequest } from '../test/support/pipelines.ts';
import { openOn } from '../test/support/requests.ts';
import { RunOnStore } from '../test/support/run-on-store.ts';

/** Part of each id in the sample, so that a copy can replace it. */
export const MARK = 'sample-mark';
export const SAMPLE_RUNS = 10;

const CALLS_PER_RUN = 6;
const COMMANDS = ['npm publish', 'gh pr merge --squash', 'fly deploy'];

/** Adds ten ended runs, each with an agent, a decision and an action, and a session whose calls ran in `folder`. */
export async function fillSample(store: Store, folder: string): Promise<void> {
  for (let index = 0; index < SAMPLE_RUNS; index += 1)
    // Half of the runs belong to one agent, whose page is the slowest.
    await addRun(store, `${MARK}-${index}`, index % 2 === 0 ? 'packer' : `agent-${index}`, index === 1);
  const sessionId = `claude/${MARK}`;
  const time = new Date().toISOString();
  const call = { sessionId, folder, time, rule: 'publish', because: 'the call cannot be withdrawn' };
  for (const [index, command] of COMMANDS.entries()) {
    const requestId = `${MARK}-call-${index}`;
    const action = { kind: 'agent_call', target: { tool: 'Bash', folder }, payload: { command } };
    const terms = anAgentCall({ title: command, action, editable: [], context: { session: sessionId } });
    await (await openOn(store, terms, {}, `approval/${requestId}`)).decide({ by: 'ana', verdict: 'approve' });
    for (const result of ['asked', 'approved', 'denied'] as const)
      await store.agentSessions.recordCall({ ...call, id: `${result}-${index}`, result, call: command, requestId });
  }
  await store.agentSessions.addAllowedCallCounts([
    { sessionId, folder, startedAt: time, lastCallAt: time, allowed: 200 },
  ]);
}

async function addRun(store: Store, run: string, agent: string, hasFailed: boolean): Promise<void> {
  const stage = anAgentStage([], { agent: { ...anAgentStage().agent, id: agent } });
  const onStore = new RunOnStore(store, run);
  await onStore.open(aRunRequest([stage, aGate()], { name: `pipeline-of-${agent}` }));
  const id = `agent/${run}/work`;
  const input = { ...anAgentInput(stage), runId: run };
  await store.agents.getOrCreate(id, { run, agent }, () => AgentLifecycle.createForNewAgent(input, run, []));
  await store.agents.update(id, (changing) => {
    const call = { phase: 'EXECUTE', event: 'call', tool: 'Bash', title: 'npm test', verdict: 'allow' };
    for (let count = 0; count < CALLS_PER_RUN; count += 1) changing.addFact('agent.event', call);
    addUsage(changing, { usd: 0.4, tokens: 90_000, calls: CALLS_PER_RUN });
    changing.agent = { ...changing.agent, status: hasFailed ? 'FAILED' : 'COMPLETED' };
  });
  const time = new Date().toISOString();
  await executeAction(
    store,
    { run, agent, draftId: `${run}-executed-action` },
    { proposed: time, executed: time, outcome: { receipt: {} } },
  );
  await onStore.end({ 'stages[0]': { status: 'completed' } });
  const gate = await openOn(store, { run, stage: 'ask' }, {}, `approval/${run}-gate`);
  await gate.decide({ by: 'ana', verdict: 'approve' });
  await onStore.end({
    'stages[1]': hasFailed ? { status: 'failed', run: 'failed', error: 'A check failed.' } : { status: 'completed' },
  });
}
