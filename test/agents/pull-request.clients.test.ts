import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { CodingAdapter } from '../../src/contract/run/pipeline.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { ANA, BRANCH, createTask, FIX, TEST, type Step } from './support/task.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(async () => mandate.stop());

const sandboxFault = await findSandboxFault(process.env);

/** How each client reads a file while it plans. */
const READ: Record<CodingAdapter, (file: string) => Step> = {
  claude: (file) => ({ tool: 'Read', input: { file_path: file } }),
  codex: (file) => `cat ${file}`,
  gemini: (file) => ({ tool: 'read_file', input: { file_path: file } }),
  opencode: (file) => ({ tool: 'read', input: { filePath: file } }),
};

it.for(CodingAdapter.options)('%s reads the feedback for its plan, and merges the base', async (adapter, { skip }) => {
  const program = (await installCodingAgent(CODING_AGENTS[adapter])) ?? skip();
  const task = await createTask(mandate, adapter, program);
  task.git(task.remote, 'branch', BRANCH, 'main');
  const tips = [task.pushElsewhere({ 'cart.js': 'ours\n' }, BRANCH), task.pushElsewhere({ 'cart.js': 'theirs\n' })];
  const files = [{ name: 'comments.txt', title: '1 open comment', text: 'USE-WHOLE-CENTS\n' }];
  await task.start([], {
    agent: { sandbox: sandboxFault === undefined },
    repository: { path: task.folder, branch: BRANCH, feedback: { url: 'https://example.org/pull/12', files } },
    plan: { agent: true, approval: ANA },
    verify: [TEST],
  });
  task.steps.push(READ[adapter](path.join(task.tree(), '.pr-feedback/comments.txt')), { say: 'Merge and round.' });

  const plan = await task.request('plan');
  expect(task.requests.at(-1)?.includes('USE-WHOLE-CENTS')).toBe(true);
  task.steps.push('git merge --no-ff --no-commit origin/main', FIX, { say: 'Merge main' });
  await plan.approve();
  await (await task.request('git_push')).approve();

  expect((await task.result()).status).toBe('completed');
  expect(task.git(task.remote, 'log', '-1', '--format=%P', BRANCH)).toBe(tips.join(' '));
  expect(task.git(task.remote, 'diff', '--name-only', 'main', BRANCH)).toBe('cart.js');
});
