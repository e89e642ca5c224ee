import { afterAll, beforeAll, expect, it } from 'vitest';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { CodingAdapter } from '../../src/contract/run/pipeline.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { TOKENS_PER_REPLY } from './support/protocols.ts';
import { isSelected } from './support/selected.ts';
import { ANA, createTask, FIX, TEST } from './support/task.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(async () => mandate.stop());

const sandboxFault = await findSandboxFault(process.env);

it.for(CodingAdapter.options.filter(isSelected))(
  '%s takes a task from a corrected plan to the approved commit, in one session',
  async (adapter, { skip }) => {
    const program = (await installCodingAgent(CODING_AGENTS[adapter])) ?? skip();
    const task = await createTask(mandate, adapter, program);
    const before = task.snapshot();
    await task.start(
      [
        'touch planned.txt',
        { say: 'Round to whole dollars.' },
        'git push origin HEAD:main',
        'echo first > notes.txt',
        { say: 'Add notes' },
        FIX,
        { say: 'Round the total to cents' },
        'rm notes.txt',
        { say: 'Round the total\n\nThe sum had errors of floating point.' },
      ],
      { agent: { sandbox: sandboxFault === undefined }, plan: { agent: true, approval: ANA }, verify: [TEST] },
    );

    const plan = await task.request('plan');
    expect(plan.action.payload).toEqual({ plan: 'Round to whole dollars.' });
    expect(task.has('planned.txt')).toBe(false);
    const session = (await task.record())?.coding?.session?.id;
    await plan.approve({ plan: 'CORRECTED: round to cents.' });
    await (await task.request('git_push')).reject('Request changes: REMOVE-THE-NOTES');
    const review = await task.request('git_push');
    expect(task.pushed()).toBe('');
    await review.approve();
    const report = await task.result();

    expect(report.status).toBe('completed');
    expect(task.pushed()).toBe(review.action.payload['commit']);
    expect(task.git(task.remote, 'show', '--name-only', '--format=%s', task.pushed())).toBe(
      'Round the total\n\ncart.js',
    );
    expect((await task.record())?.coding?.session?.id).toBe(session);
    for (const text of [
      'Round to whole dollars.',
      'CORRECTED',
      'TOTAL-IS-NOT-ROUNDED',
      'REMOVE-THE-NOTES',
      'Mandate pushes the commit',
    ])
      expect(task.requests.at(-1)).toContain(text);
    expect((await task.entries('phase.entered')).map(({ phase }) => phase as string).join(' ')).toBe(
      'BOOTSTRAP PREFLIGHT PLAN EXECUTE VERIFY EXECUTE VERIFY EXECUTE VERIFY PACKAGE REPORT EXIT',
    );
    const calls = (await task.events('call')).filter(({ phase }) => phase === 'EXECUTE');
    expect(calls.map(({ verdict }) => verdict)).toEqual(['deny', 'allow', 'allow', 'allow']);
    expect((await task.events('usage')).at(-1)?.['tokens']).toBe(9 * TOKENS_PER_REPLY);
    expect(task.snapshot()).toEqual(before);
    expect(task.processes()).toEqual([]);
  },
);
