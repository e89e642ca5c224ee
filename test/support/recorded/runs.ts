import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createMandate, type Mandate, type RunRequest } from '../../../src/client.ts';
import { agentWorkflowId, runWorkflowId } from '../../../src/contract/ids.ts';
import { castVote } from '../cast-vote.ts';
import { aDispatch, approve, startDispatch } from '../dispatches.ts';
import { withLostRemovals } from '../lost-removals.ts';
import { aGate, anAgentStage, aProposal, aRunRequest } from '../pipelines.ts';
import { PlainRun } from '../plain-run.ts';
import { createShop } from '../shop.ts';
import { until } from '../until.ts';
import type { Path, Recorded, Surroundings } from './path.ts';

type Stage = RunRequest['pipeline']['stages'][number];

/** An agent as a shell script, so that no history contains a path of this machine. */
function agent(script: string, overrides: Parameters<typeof anAgentStage>[1] = {}): Stage {
  const stage = anAgentStage([], overrides);
  return { ...stage, agent: { ...stage.agent, command: ['sh', '-c', `read -r packet; ${script}`] } };
}

const says = (event: unknown): string => `echo '${JSON.stringify(event)}'`;
const DONE = says({ type: 'done' });
const PROPOSES = `${says(aProposal())}; read -r decision; ${DONE}`;
const LINGERS = 'exec sleep 600';
const RULE = { actions: [{ kind: 'ledger_done' as const, approval: 'none' as const }] };
const PLAN = { plan: { agent: true as const, approval: { approvers: [{ id: 'ana' }] } } };
const PLANS = `case $packet in *'"phase":"PLAN"'*) ${says({ type: 'plan', plan: { steps: ['one'] } })} ;; esac; ${DONE}`;

function path(stages: readonly Stage[], act: (client: Mandate, runId: string) => Promise<unknown>): Path {
  return async ({ mandate }) => {
    const client = createMandate(mandate.client);
    const { runId } = await client.start({ ...aRunRequest(stages, { items: ['one'] }), baseDirectory: tmpdir() });
    await act(client, runId);
    const report = await client.result(runId);
    const begun = report.stages.filter(({ kind, startedAt }) => kind === 'agent' && startedAt !== undefined);
    const agents = begun.map(({ name }) => agentWorkflowId(runId, name));
    return [runWorkflowId(runId), ...agents].map((workflowId) => ({ workflowId }));
  };
}

function both(script: string): Stage {
  return { kind: 'parallel', name: 'both', branches: [[agent(script)], [aGate()]] };
}

const nothing = (): Promise<void> => Promise.resolve();

async function decide(client: Mandate, runId: string, verdict: 'approve' | 'reject'): Promise<void> {
  const requestId = await until('a request', async () => (await client.show(runId)).waitingForRequests[0]);
  await castVote(client, requestId, { by: 'ana', verdict, ...(verdict === 'reject' ? { reason: 'no' } : {}) });
}

async function atWork(client: Mandate, runId: string): Promise<void> {
  await until('the agent at work', async () => (await client.show(runId)).phase === 'EXECUTE');
}

/** A run that shows what an action waits for. */
async function showAction({ mandate, receiver }: Surroundings): Promise<Recorded[]> {
  const client = createMandate(mandate.client);
  const { runId } = await client.start(aRunRequest([aGate()]));
  const action = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`, { run: runId }));
  await approve(mandate.client, action);
  await action.result();
  await decide(client, runId, 'approve');
  await client.result(runId);
  return [{ workflowId: runWorkflowId(runId) }, action];
}

/** An action that removes itself from its run, which then ignores a late signal about it. */
async function repeatRemoval({ mandate, receiver }: Surroundings): Promise<Recorded[]> {
  const run = await PlainRun.start(mandate.client, aRunRequest([aGate()]));
  const gate = await run.waitForRequest();
  const action = await startDispatch(mandate.client, aDispatch(`${receiver.url}/ok`, { run: run.id }));
  const { draftId } = await withLostRemovals(async () => {
    await approve(mandate.client, action);
    return action.result();
  });
  await run.signal('waiting', { requestId: draftId, text: 'Outdated', version: 1 });
  await run.signal('approve', { by: 'ana', requestId: gate.requestId });
  await run.result();
  return [{ workflowId: run.id }, action];
}

/** A run that refuses an early approval and an unknown signal, and passes on the next approval. */
async function signalRun({ mandate }: Surroundings): Promise<Recorded[]> {
  const run = await PlainRun.start(mandate.client, aRunRequest([aGate()]), ['approve', 'ana']);
  const { workflowId } = await run.waitForRequest();
  await mandate.client.workflow.getHandle(workflowId).signal('APPROVE', 'ben');
  await mandate.client.workflow.getHandle(workflowId).signal('approved', 'ana');
  await run.waitForDetails('"approved" is unknown');
  await run.signal('Approve', 'ana');
  await run.waitForDetails('"Approve" is unknown');
  await run.signal('APPROVE', 'ana');
  await run.result();
  return [{ workflowId: run.id }, { workflowId }];
}

export const RUNS: Record<string, Path> = {
  'run-signalled': signalRun,
  'run-completed': path([agent(PROPOSES, RULE), aGate()], (client, runId) => decide(client, runId, 'approve')),
  'run-with-plan': path([agent(PLANS, PLAN)], (client, runId) => decide(client, runId, 'approve')),
  'run-with-refused-plan': path([agent(PLANS, PLAN)], (client, runId) => decide(client, runId, 'reject')),
  'run-with-checks': path(
    [
      agent(`echo made > made.txt; ${says({ type: 'output', name: 'made.txt', path: 'made.txt' })}; ${DONE}`, {
        artifacts: ['made.txt', 'missing.txt'],
        verify: [{ name: 'look', command: ['true'] }],
      }),
    ],
    nothing,
  ),
  'run-of-branches': path([both(DONE)], (client, runId) => decide(client, runId, 'approve')),
  'run-of-failed-branches': path([both('exit 3')], nothing),
  'run-rejected': path([aGate()], (client, runId) => decide(client, runId, 'reject')),
  'run-failed-agent': path([agent('exit 1')], nothing),
  'run-failed-preflight': path([agent(DONE, { preflight: [{ name: 'never', command: ['false'] }] })], nothing),
  'run-revoked': path([agent(LINGERS)], async (client, runId) => {
    await atWork(client, runId);
    await client.operate(runId, { order: 'revoke', by: 'gus', reason: 'it went astray' });
  }),
  'run-revoked-by-policy': path(
    [agent(`${PROPOSES}; ${LINGERS}`.replace(DONE, says(aProposal({ id: 'p2' }))))],
    nothing,
  ),
  'run-cancelled': path([agent(LINGERS)], async (client, runId) => {
    await atWork(client, runId);
    await client.operate(runId, { order: 'cancel', by: 'gus' });
  }),
  'run-cancelled-at-its-gate': path([aGate()], async (client, runId) => {
    await until('a request', async () => (await client.show(runId)).waitingForRequests[0]);
    await client.operate(runId, { order: 'cancel', by: 'gus' });
  }),
  'run-cancelled-by-default': path([aGate({ timeoutSeconds: 1, onTimeout: 'cancelRun' })], nothing),
  'run-suspended': path([aGate({ timeoutSeconds: 1, onTimeout: 'suspend' })], async (client, runId) => {
    await until('the pause', async () => (await client.show(runId)).status === 'paused');
    await decide(client, runId, 'approve');
  }),
  'run-paused': path([aGate()], async (client, runId) => {
    // A run that is paused before its gate does not ask anyone.
    await until('a request', async () => (await client.show(runId)).waitingForRequests[0]);
    await client.operate(runId, { order: 'pause', by: 'olga', reason: 'lunch' });
    await decide(client, runId, 'approve');
    await client.operate(runId, { order: 'resume', by: 'olga' });
  }),
  'run-continued': async ({ mandate, continuesAt }) => {
    const client = createMandate(mandate.client);
    const { runId } = await client.start(aRunRequest([aGate()]));
    const run = mandate.client.workflow.getHandle(runWorkflowId(runId));
    const { runId: first } = await run.describe();
    for (let sent = 0; sent <= continuesAt; sent += 1) await run.signal('goOn');
    await until('a new history', async () => (await run.describe()).runId !== first);
    await decide(client, runId, 'approve');
    await client.result(runId);
    const { runId: second } = await run.describe();
    return [first, second].map((execution) => ({ workflowId: run.workflowId, runId: execution }));
  },

  'run-with-rounds': async (surroundings) => {
    const folder = mkdtempSync(join(tmpdir(), 'mandate-rounds-'));
    const limited = says({ type: 'rate_limit_event', rate_limit_info: { status: 'rejected', resetsAt: 1 } });
    const refused = says({ type: 'result', is_error: true, api_error_status: 429, result: 'limit' });
    const works = `echo round >> rounds; ${says({ type: 'result', is_error: false, result: 'Count the rounds' })}`;
    const script = `[ "$0" = --version ] && exit; if [ -e rounds ]; then ${works}; else touch rounds; ${limited}; ${refused}; fi`;
    const stage = anAgentStage([], {
      agent: {
        id: 'coder',
        adapter: 'claude',
        command: ['sh', '-c', script],
        sandbox: false,
        objective: 'Count the rounds.',
      },
      repository: { path: createShop(folder).checkout },
      verify: [{ name: 'twice', command: ['sh', '-c', '[ "$(wc -l < rounds)" -eq 2 ]'] }],
    });
    return path([stage], nothing)(surroundings).finally(() => rmSync(folder, { recursive: true }));
  },

  'run-with-lost-removal': repeatRemoval,
  'run-with-action': showAction,
  // Recorded when the workflow of each action sent its texts to the run. Today an activity sends them.
  'run-told-by-action': showAction,

  'run-continued-while-waiting': async ({ mandate, continuesAt }) => {
    const client = createMandate(mandate.client);
    const { runId } = await client.start(aRunRequest([aGate()]));
    const run = mandate.client.workflow.getHandle(runWorkflowId(runId));
    const { runId: first } = await run.describe();
    for (let sent = 0; sent <= continuesAt; sent += 1)
      await run.signal('waiting', { requestId: 'other', text: `${sent}` });
    await until('a new history', async () => (await run.describe()).runId !== first);
    await decide(client, runId, 'approve');
    await client.result(runId);
    return [{ workflowId: run.workflowId, runId: first }];
  },
};
