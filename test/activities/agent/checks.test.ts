import { describe, expect, it } from 'vitest';
import { runPhaseChecks } from '../../../src/activities/agent/checks.ts';
import { AgentRunInput } from '../../../src/contract/agent/agent.ts';
import type { CheckResult } from '../../../src/contract/agent/agent.ts';
import { aProposal } from '../../support/pipelines.ts';

/** Runs a shell script as the only check before a stage. */
async function check(script: string, timeoutSeconds = 60, signal?: AbortSignal): Promise<CheckResult | undefined> {
  const input: AgentRunInput = AgentRunInput.parse({
    runId: 'run-1',
    path: 'stages[0]',
    requester: 'ada',
    stage: {
      kind: 'agent',
      name: 'build',
      agent: { id: 'builder', adapter: 'command', command: ['true'], objective: 'Build it.' },
      preflight: [{ name: 'it', command: ['sh', '-c', script], timeoutSeconds }],
    },
    inputs: {},
    artifacts: [],
  });
  // Only checks in VERIFY use the database.
  const nothing = undefined as never;
  const deps = {
    store: nothing,
    artifacts: nothing,
    tierRules: nothing,
    enforcement: nothing,
    lockSeconds: 300,
    workspaces: '',
    hostEnv: process.env,
    dataFolder: '',
    loadRules: undefined as never,
    calls: undefined as never,
  };
  const [result] = await runPhaseChecks(input, 'PREFLIGHT', deps, signal ?? new AbortController().signal);
  return result;
}

describe('a check', () => {
  it('passes with the last lines that it printed', async () => {
    expect(await check('echo 1; echo 2 >&2; echo 3; echo 4')).toMatchObject({
      passed: true,
      detail: expect.stringMatching(/3 \| 4/),
    });
  });

  it.each([
    ['exit 3', 'exit code 3'],
    ['echo broken; exit 1', 'exit code 1: broken'],
    ['kill -9 $$', 'killed by SIGKILL'],
  ])('fails with the reason: %s', async (script, detail) => {
    expect(await check(script)).toMatchObject({ name: 'it', passed: false, detail });
  });

  it('proposes an effect only if the proposal is its last event', async () => {
    const says = (event: unknown): string => `echo '${JSON.stringify(event)}'`;
    const decided = { type: 'decision', proposal: 'p1', outcome: 'completed' };

    expect((await check(says(aProposal())))?.proposed).toEqual({ proposalId: 'p1', kind: 'ledger_done' });
    expect((await check(`${says(aProposal())}; ${says(decided)}; echo all well`))?.proposed).toBeUndefined();
  });

  it('ends all its processes and does not wait for background jobs', async () => {
    const started = performance.now();

    const result = await check('sleep 600 & echo $!');

    expect(result).toMatchObject({ passed: true });
    expect(() => process.kill(Number(result?.detail), 0)).toThrow('ESRCH');
    expect(performance.now() - started).toBeLessThan(10_000);
  });

  it('ends at its timeout, with all its processes', async () => {
    const started = performance.now();

    const result = await check('sleep 600 & echo waiting; sleep 600', 1);

    expect(result).toMatchObject({
      name: 'it',
      passed: false,
      detail: expect.stringMatching(/^the check did not finish within 1 s .*: waiting$/),
    });
    expect(performance.now() - started).toBeLessThan(10_000);
  });

  it('is stopped when its activity is cancelled', async () => {
    await expect(check('sleep 600', 60, AbortSignal.timeout(100))).rejects.toThrow(/aborted/);
  });
});
