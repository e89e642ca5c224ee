import { readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TASK_CLIENTS } from '../../../src/integrations/tasks/runtime/clients.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import type { CodingAdapter } from '../../../src/contract/run/pipeline.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { stateOf } from '../../support/processes.ts';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';
import { CODING_AGENTS, installCodingAgent } from './coding-agents.ts';
import { BAD_LOGIN, usageLimit } from './refusals.ts';
import { ANA, createTask, FIX, TEST } from './task.ts';
import { withVersion } from '../../support/with-version.ts';

const SLOW = 'echo started >> started.txt; sleep 600';
const SLEEP = /^sleep /;
const DONE = [FIX, { say: 'Round the total' }];
const PLAN = { plan: { agent: true, approval: ANA } } as const;

/** Tests what must hold for each client when people intervene or something dies. */
export async function describeInterruptions(adapter: CodingAdapter): Promise<void> {
  const program = await installCodingAgent(CODING_AGENTS[adapter]);
  describe.runIf(program !== undefined)(`${TASK_CLIENTS[adapter].name} in a run`, () => {
    let mandate: Mandate;
    beforeAll(async () => {
      mandate = await startMandate();
    });
    afterAll(async () => mandate.stop());
    const create = () => createTask(mandate, adapter, program ?? '');
    type Task = Awaited<ReturnType<typeof create>>;
    const sleeping = (task: Task) => until('the command', () => task.processes(SLEEP)[0]);
    const sessionOf = (task: Task) => until('the session', async () => (await task.record())?.coding?.session?.id);

    it('cannot write in PLAN without a sandbox either, and gets a new session if its own is lost', async () => {
      const task = await create();
      await task.start(['touch planned.txt', { say: 'THE-PLAN' }, ...DONE], PLAN);
      const plan = await task.request('plan');
      const session = await sessionOf(task);
      const home = path.join(task.tree(), '..', 'home');
      rmSync(path.join(task.home, '.claude', 'projects'), { recursive: true, force: true });
      for (const name of readdirSync(home)) rmSync(path.join(home, name), { recursive: true });
      await plan.approve();
      await task.request('git_push');

      expect(task.has('planned.txt')).toBe(false);
      expect(await sessionOf(task)).not.toBe(session);
      expect(task.requests.at(-1)).toContain('THE-PLAN');
    });

    it('holds a call until a person decides, and runs it only if approved', async () => {
      const task = await create();
      task.commit({ 'mandate.rules.yaml': withVersion('ask:\n  - run: touch\n') });
      await task.start(['touch rejected.txt', 'touch approved.txt', { say: 'Add a file' }]);
      await (await task.request('tool_call')).reject('NOT-THIS-ONE');
      const second = await task.request('tool_call');
      expect(task.has('approved.txt')).toBe(false);
      await second.approve();
      await task.request('git_push');

      expect(task.has('rejected.txt')).toBe(false);
      expect(task.has('approved.txt')).toBe(true);
      expect(task.requests.at(-1)).toContain('NOT-THIS-ONE');
    });

    it('continues its session after it was killed, and leaves no command running', async () => {
      const task = await create();
      await task.start([SLOW, ...DONE]);
      const command = await sleeping(task);
      const session = await sessionOf(task);
      process.kill(-(task.processes(/--json|stream-json|--format/)[0] ?? NaN), 'SIGKILL');
      await task.request('git_push');

      expect(task.processes()).not.toContain(command);
      expect(await task.record()).toMatchObject({ kills: 1, coding: { session: { id: session } } });
    });

    it('ends with Mandate when that is killed, and continues its session and its budget afterwards', async () => {
      const task = await create();
      await mandate.rest(['agents']);
      const victim = await startChildWorker(mandate, { roles: ['agents'], env: task.env });
      try {
        await task.start([SLOW, FIX, 'true', { say: 'Round the total' }], { agent: { budget: { maxCalls: 2 } } });
        await sleeping(task);
        await sessionOf(task);
      } finally {
        await victim.kill();
      }
      const session = await sessionOf(task);
      await until('the end of all processes', () => task.processes().length === 0);
      await mandate.work(['agents']);
      const budget = await task.request('budget');
      expect(budget.action.payload).toEqual({ budget: 'maxCalls', used: 2, limit: 2, newLimit: 4 });
      await budget.approve();
      await task.request('git_push');

      expect(await sessionOf(task)).toBe(session);
    });

    it('is halted by a pause, gets new instructions in its session, and is ended by a revocation', async () => {
      const task = await create();
      const runId = await task.start([SLOW, SLOW, ...DONE]);
      const first = await sleeping(task);
      const session = await sessionOf(task);
      await task.client.operate(runId, { order: 'pause', by: 'gus' });
      await until('the halt of the command', () => stateOf(first) === 'T');
      await task.client.operate(runId, { order: 'resume', by: 'gus' });
      await until('the command to continue', () => stateOf(first) !== 'T');
      await task.client.operate(runId, {
        order: 'redirect',
        by: 'gus',
        reason: 'wrong file',
        adjustments: 'NEW-INSTRUCTIONS',
      });
      await until('the next command', () => task.processes(SLEEP).some((pid) => pid !== first));
      expect(task.requests.at(-1)).toContain('NEW-INSTRUCTIONS');
      expect(await sessionOf(task)).toBe(session);
      await task.client.operate(runId, { order: 'revoke', by: 'gus', reason: 'it went astray' });

      expect((await task.result()).status).toBe('revoked');
      expect(task.processes()).toEqual([]);
      expect(task.pushed()).toBe('');
    });

    it('asks for a login that has ended, and then continues', async () => {
      const task = await create();
      await task.start([FIX, BAD_LOGIN, { say: 'Round the total' }]);
      const login = await task.request('login');
      expect(login.action.payload['command']).toBe(TASK_CLIENTS[adapter].loginCommand);
      task.steps.shift();
      await login.approve();

      expect((await task.request('git_push')).action.target['remote']).toBe(task.remote);
    });

    it('waits for the end of a usage limit with a timer of Temporal, and without a process', async () => {
      const task = await create();
      const runId = await task.start([usageLimit(adapter, 7_200)]);
      const workflow = mandate.client.workflow.getHandle(agentWorkflowId(runId, 'work'));
      const waiting = await until(
        'the wait',
        async () => (await task.events('waiting'))[0] ?? (await task.entries('agent.ended'))[0],
      );
      expect(waiting).toMatchObject({ event: 'waiting' });
      await until('the timer', async () =>
        (await workflow.fetchHistory()).events?.some((event) => event.timerStartedEventAttributes),
      );

      // Gemini CLI does not say when the limit ends.
      const expectedMs = Date.now() + (adapter === 'gemini' ? 15 : 120) * 60_000;
      expect(Math.abs(Date.parse(waiting['until'] as string) - expectedMs)).toBeLessThan(5 * 60_000);
      expect(task.processes()).toEqual([]);
    });

    it('fails if it runs a call that its hook has not judged', async () => {
      const task = await create();
      const withoutHook = [
        'sh',
        '-c',
        'test ! -e ../home/hook.sh || : > ../home/hook.sh; exec "$0" "$@"',
        program ?? '',
      ];
      await task.start(DONE, { agent: { command: withoutHook } });

      expect((await task.result()).status).toBe('failed');
      expect(await task.events('failed')).toMatchObject([{ failure: 'unjudged_call' }]);
      expect(task.pushed()).toBe('');
    });

    it('asks before a round that its budget does not cover', async () => {
      const task = await create();
      const budget = TASK_CLIENTS[adapter].reportsUsd ? { maxUsd: 0.15 } : { maxTokens: 30_000 };
      const notes = (text: string) => [`echo ${text} > notes.txt`, { say: 'Add notes' }];
      await task.start([...notes('one'), ...notes('two'), ...DONE], { agent: { budget }, verify: [TEST] });
      const asked = await task.request('budget');
      await asked.reject('enough');
      const { stages } = await task.result();

      expect(asked.action.payload).toMatchObject({ budget: Object.keys(budget)[0], limit: Object.values(budget)[0] });
      expect(stages[0]?.error).toContain(task.tree());
      expect(task.steps).toContain(FIX);
    });
  });
}
