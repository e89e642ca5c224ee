import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createCodingDriver } from '../../../src/integrations/tasks/driver.ts';
import type { CodingDeps } from '../../../src/integrations/tasks/runtime/task-deps.ts';
import type { StageDeps } from '../../../src/activities/agent/driver.ts';
import { ensureAgentRecord, requireAgentRecord } from '../../../src/agent-runtime/agent-record.ts';
import { TurnCalls } from '../../../src/integrations/tasks/runtime/calls.ts';
import { createTaskGate } from '../../../src/integrations/calls/hook/create-task-gate.ts';
import { finishStage } from '../../../src/activities/agent/finish.ts';
import { runPreflight } from '../../../src/activities/agent/preflight.ts';
import { takeTurn } from '../../../src/activities/agent/turn/turn.ts';
import { createArtifactStore } from '../../../src/store/artifact-store.ts';
import { loadCodingAgentRules, loadPastRules } from '../../../src/rules/file.ts';
import { createSource } from '../../../src/rules/source-file.ts';
import { createMandate } from '../../../src/client.ts';
import { AgentRunInput } from '../../../src/contract/agent/agent.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import type { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import { createActivityEnvironment } from '../../support/activity-environment.ts';
import { createCallsOn } from '../../support/call-deps.ts';
import { castVote } from '../../support/cast-vote.ts';
import { ENFORCEMENT } from '../../support/enforcement.ts';
import { createGitWorld, writeFiles } from '../../support/git-world.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { until } from '../../support/until.ts';
import { withVersion } from '../../support/with-version.ts';

// Speaks like Claude Code. `call TOOL INPUT COMMAND` runs the command unless the hook denies the call.
const CLIENT = String.raw`
[ "$1" = --version ] && { echo 99.0.0; exit; }
cat > /dev/null
report() { echo '{"type":"user","message":{"content":[{"type":"tool_result"}]}}'; }
call() {
  answer=$(printf '{"session_id":"s","cwd":"%s","tool_name":"%s","tool_input":%s}' "$PWD" "$1" "$2" | sh ../home/hook.sh)
  case $answer in *deny*) ;; *) sh -c "$3"; report ;; esac
}
finish() { echo '{"type":"result","is_error":false,"result":"Round the total."}'; }
`;
const WRITE = `call Write '{"file_path":"round.js","content":"1"}' 'echo 1 > round.js'`;
const PLANNED = { plan: { agent: true } };
const WORK = { signal: new AbortController().signal, hasWaited: false, setWaiting: () => undefined };

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'], approvalRules: {} });
});
afterAll(() => mandate.stop());

interface Stage {
  readonly id: string;
  readonly deps: StageDeps & CodingDeps;
  readonly agent: AgentRecord;
  takeTurn(phase: 'PLAN' | 'EXECUTE'): Promise<AgentRecord>;
  finish(): Promise<AgentRecord>;
}

/** Prepares a stage without a sandbox, whose client runs a script in each turn. */
async function prepareStage(script: string, settings: object = {}): Promise<Stage> {
  const { root, folder, options } = createGitWorld({
    'cart.js': 'const total = 1;\n',
    'mandate.rules.yaml': withVersion(
      `deny: [make erase, { run: git commit, when: "branch == 'main'" }]\nask: [{ run: make deploy, approvers: [ana] }]\n`,
    ),
  });
  writeFiles(root, { 'client.sh': `${CLIENT}\n${script}\nfinish\n` });
  const command = ['sh', path.join(root, 'client.sh')];
  const agent = { id: 'coder', adapter: 'claude', command, sandbox: false, objective: 'Round the total.' };
  const stage = { kind: 'agent', name: 'work', agent, ...settings };
  const runId = `run-${randomBytes(6).toString('hex')}`;
  const input = { runId, path: 'stages[0]', stage, requester: 'gus', inputs: {}, artifacts: [], baseDirectory: folder };
  const { store, config, client } = mandate;
  const gate = createTaskGate({ calls: createCallsOn(mandate), store, hasRunEnded: async () => false });
  const own = { loadRules: loadCodingAgentRules, gate };
  const deps: StageDeps & CodingDeps = {
    store,
    artifacts: createArtifactStore(path.join(root, 'artifacts')),
    tierRules: config.tierRules,
    enforcement: ENFORCEMENT,
    lockSeconds: 300,
    workspaces: path.join(root, 'workspaces'),
    startFolder: process.cwd(),
    hostEnv: options.env,
    dataFolder: mandate.folder,
    ...own,
    driver: createCodingDriver(own),
  };
  const id = agentWorkflowId(runId, 'work');
  const run = (step: () => Promise<AgentRecord>): Promise<AgentRecord> =>
    createActivityEnvironment({ activityId: randomUUID() }, { client }).run(step);
  await ensureAgentRecord(id, AgentRunInput.parse(input), store);
  const prepared = await run(() => runPreflight(id, deps, WORK));
  expect(prepared.error).toBeUndefined();
  return {
    id,
    deps,
    agent: prepared,
    takeTurn: (phase) => run(() => takeTurn(id, { phase }, deps, WORK)),
    finish: () => run(() => finishStage(id, { secret: 'secret' }, deps, WORK)),
  };
}

it('refuses a write before the plan is accepted, and allows it afterwards', async () => {
  const stage = await prepareStage(WRITE, PLANNED);
  const file = path.join(stage.agent.coding?.tree ?? '', 'round.js');
  const planned = await stage.takeTurn('PLAN');

  expect(existsSync(file)).toBe(false);
  expect(planned.phase).toBe('EXECUTE');
  expect(planned.error).toBeUndefined();
  expect(await stage.takeTurn('EXECUTE')).toMatchObject({ hasWorked: true });
  expect(existsSync(file)).toBe(true);
});

it('fails a plan whose turn has changed files without a call', async () => {
  const stage = await prepareStage('echo 1 > round.js', PLANNED);

  expect(await stage.takeTurn('PLAN')).toMatchObject({ error: expect.stringContaining('changed files') });
});

it('refuses a call that the rules deny, and a push by the agent', async () => {
  const denied = ['make erase', 'git push origin work'].map(
    (command) => `call Bash '{"command":"${command}"}' 'echo 1 > ran'`,
  );
  const stage = await prepareStage([...denied, WRITE].join('\n'));

  expect(await stage.takeTurn('EXECUTE')).toMatchObject({ hasWorked: true });
  expect(existsSync(path.join(stage.agent.coding?.tree ?? '', 'ran'))).toBe(false);
  const [entry] = await mandate.store.ledger.listEntries({
    run: stage.agent.spec.runId,
    fields: { rule: 'make erase', verdict: 'deny' },
  });
  expect(entry?.body).toMatchObject({ line: 1 });
  expect(await mandate.store.rules.getText(entry?.body['rulesVersion'] as string)).toContain('make erase');
});

it('judges a call on the branch that the work goes to, although the task starts from main', async () => {
  const stage = await prepareStage(`call Bash '{"command":"git commit"}' 'echo 1 > ran'`);
  await stage.takeTurn('EXECUTE');

  expect(existsSync(path.join(stage.agent.coding?.tree ?? '', 'ran'))).toBe(true);
});

it('fails a turn with a call that the hook has not judged', async () => {
  const stage = await prepareStage(`${WRITE}\nreport`);

  expect(await stage.takeTurn('EXECUTE')).toMatchObject({
    hasWorked: false,
    error: expect.stringContaining('had not allowed'),
  });
});

it('does not count checks that change the files of the commit', async () => {
  const stage = await prepareStage(WRITE, { verify: [{ name: 'format', command: ['sh', '-c', 'echo 2 > round.js'] }] });
  await stage.takeTurn('EXECUTE');
  const { isVerified, feedback, error } = await stage.finish();

  expect(isVerified).toBeUndefined();
  expect(feedback?.check ?? error).toContain('unchanged-files');
});

it.each<[string, (changing: AgentLifecycle) => void]>([
  ['was revoked', (changing) => changing.recordFirstRevocation({ by: 'olga', reason: 'it loops' })],
  ['has failed', (changing) => changing.markAsFailing('It broke a rule.')],
])('refuses an approved call whose agent %s during the wait', async (_, stop) => {
  const { id, deps, agent } = await prepareStage('');
  const { agents } = deps.store;
  const { coding } = agent;
  if (coding === undefined) throw new Error('The stage has no clone.');
  const events = { updateAgent: (change: typeof stop) => agents.update(id, change) };
  const call = { session_id: id, cwd: coding.tree, tool_name: 'Bash', tool_input: { command: 'make deploy' } };
  const calls = await TurnCalls.create({ adapter: 'claude', agent, coding, events, deps });
  const refusal = calls.answer(JSON.stringify(call), WORK.signal);
  const requestId = await until(
    'the request',
    async () => (await requireAgentRecord(id, deps.store)).coding?.callRequests?.[0],
  );
  await agents.update(id, stop);
  await castVote(createMandate(mandate.client), requestId, { by: 'ana', verdict: 'approve' });

  expect(await refusal).toBeTypeOf('string');
  expect(calls.allowed).toBe(0);
});

it('ignores the allow rules of a task that started under a file without version', async () => {
  const { id, deps, agent } = await prepareStage('');
  if (agent.coding === undefined) throw new Error('The stage has no clone.');
  const text = 'extends: built-in\nallow: [skip-checks]';
  const { rules, version = '' } = loadPastRules(text);
  await deps.store.rules.save({ ...createSource(id, 'project', id), version, text }, { by: null });
  const coding = { ...agent.coding, rules: JSON.stringify({ ...rules, version }) };
  const events = { updateAgent: (change: (changing: AgentLifecycle) => void) => deps.store.agents.update(id, change) };
  const call = { session_id: id, cwd: coding.tree, tool_name: 'Bash', tool_input: { command: 'git commit -n' } };
  const calls = await TurnCalls.create({ adapter: 'claude', agent, coding, events, deps });

  expect(await calls.answer(JSON.stringify(call), WORK.signal)).toContain('skip-checks');
});

it("doesn't let the starter of a named run approve its agent's call, although a rule names them", async () => {
  const { id, deps, agent: stored } = await prepareStage('');
  const agent = { ...stored, spec: { ...stored.spec, requester: 'ana', isNamed: true as const } };
  const { coding } = agent;
  if (coding === undefined) throw new Error('The stage has no clone.');
  const events = { updateAgent: (change: (changing: AgentLifecycle) => void) => deps.store.agents.update(id, change) };
  const call = { session_id: id, cwd: coding.tree, tool_name: 'Bash', tool_input: { command: 'make deploy' } };
  const calls = await TurnCalls.create({ adapter: 'claude', agent, coding, events, deps });

  expect(await calls.answer(JSON.stringify(call), WORK.signal)).toContain('none of the approvers may decide');
  expect(calls.allowed).toBe(0);
});
