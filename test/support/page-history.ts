import { mock } from 'node:test';
import { AgentLifecycle } from '../../src/policy/agent/agent-lifecycle.ts';
import { addUsage } from '../../src/policy/agent/budget.ts';
import type { Store } from '../../src/store/open.ts';
import { anAgentCall } from './agent-call-request.ts';
import { anAgentInput } from './agent-record.ts';
import { anAgentStage, aRunRequest } from './pipelines.ts';
import { openOn } from './requests.ts';
import { RunOnStore } from './run-on-store.ts';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;

const COMMAND = 'npm run release';

// How busy each day was, the oldest first.
const LOADS = [3, 4, 2, 5, 3, 2, 4, 5, 7, 4, 8, 6, 9, 5];

/** Records two weeks of a coding agent in `folder` and of a nightly run, for the charts of the overview. */
export async function fillHistory(store: Store, folder: string): Promise<void> {
  const nowMs = Date.now();
  mock.timers.enable({ apis: ['Date'] });
  try {
    for (const [index, load] of LOADS.entries()) {
      mock.timers.setTime(nowMs - (LOADS.length - 1 - index) * DAY - 30 * MINUTE);
      await addRun(store, `nightly-${index}`, load);
      await addSession(store, `claude/day-${index}`, folder, load);
    }
  } finally {
    mock.timers.reset();
  }
}

async function addRun(store: Store, run: string, load: number): Promise<void> {
  const agent = 'fixer';
  const stage = anAgentStage([], { agent: { ...anAgentStage().agent, id: agent } });
  const opened = new RunOnStore(store, run);
  await opened.open(aRunRequest([stage], { name: 'nightly-fixes' }));
  const id = `agent/${run}/work`;
  const input = { ...anAgentInput(stage), runId: run };
  await store.agents.getOrCreate(id, { run, agent }, () => AgentLifecycle.createForNewAgent(input, run, []));
  await store.agents.update(id, (lifecycle) => {
    addUsage(lifecycle, { usd: 0.37 * load, tokens: 41_000 * load, calls: 0 });
    lifecycle.agent = { ...lifecycle.agent, status: 'COMPLETED' };
  });
  await opened.end({ 'stages[0]': { status: 'completed' } });
}

async function addSession(store: Store, sessionId: string, folder: string, load: number): Promise<void> {
  const time = new Date().toISOString();
  const { agentSessions } = store;
  await agentSessions.addAllowedCallCounts([
    { sessionId, folder, startedAt: time, lastCallAt: time, allowed: 7 * load },
  ]);
  const record = (id: string, result: 'asked' | 'denied', call: string, rule: string) =>
    agentSessions.recordCall({ sessionId, folder, time, id, result, call, rule, because: `the rule ${rule} applies` });
  for (let count = 0; count < load; count += 3)
    await record(`push-${count}`, 'denied', 'git push --force', 'force-push');
  for (let count = 0; count < load; count += 1) await record(`release-${count}`, 'asked', COMMAND, COMMAND);
  const action = { kind: 'agent_call', target: { tool: 'Bash', folder }, payload: { command: COMMAND } };
  const request = await openOn(store, anAgentCall({ title: COMMAND, action, context: { session: sessionId } }));
  mock.timers.setTime(Date.now() + (11 - load) * MINUTE);
  await request.decide({ by: 'ana', verdict: 'approve' });
}
