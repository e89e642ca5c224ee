import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { writeCopies } from '../../../../src/integrations/tasks/runtime/copies.ts';
import { findSandboxFault } from '../../../../src/agent-runtime/sandbox.ts';
import { createTask } from '../../../agents/support/task.ts';
import { createGitWorld, writeFiles } from '../../../support/git-world.ts';
import { startMandate, type Mandate } from '../../../support/mandate.ts';

const shell = (script: string): string[] => ['sh', '-c', script];
// Speaks like Claude Code.
const CLIENT = [
  ...shell(
    `[ "$1" = --version ] && exit; cat > prompt.txt; echo '{"type":"result","is_error":false,"result":"Repair"}'`,
  ),
  'client',
];
const hasSandbox = (await findSandboxFault(process.env)) === undefined;

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(() => mandate.stop());

it('asks about checks that fail on the base, tells the agent, and keeps what they wrote out of the change', async () => {
  const task = await createTask(mandate, 'claude', 'claude');
  const verify = [
    { name: 'passing', command: ['true'] },
    {
      name: 'failing',
      command: shell('test -e prompt.txt || { echo >> cart.js; rm test.js; touch left.txt; false; }'),
    },
  ];
  await task.start([], { agent: { command: CLIENT }, repository: { path: task.folder, onBaseFailure: 'ask' }, verify });

  const question = await task.request('finding');
  expect(question.action.payload['title']).toBe('failing already fails on main');
  expect(task.has('prompt.txt')).toBe(false);
  await question.approve();
  const review = await task.request('git_push');
  await review.approve();
  await task.result();

  const commit = review.action.payload['commit'] as string;
  expect(task.git(task.remote, 'show', '--name-only', '--format=', commit)).toBe('prompt.txt');
  expect(task.git(task.remote, 'show', `${commit}:prompt.txt`)).toMatch(/already fail.*failing/s);
});

it('sends back what the agent has edited in a submodule, but not what a check on the base wrote there', async () => {
  const task = await createTask(mandate, 'claude', 'claude');
  const library = createGitWorld({ 'lib.js': '1\n' });
  task.git(task.folder, '-c', 'protocol.file.allow=always', 'submodule', 'add', library.remote, 'lib');
  task.git(task.folder, 'commit', '--message', 'Add the library');
  task.git(task.folder, 'push');
  const edit = 'if [ -e prompt.txt ]; then echo 1; else echo 2; fi > lib/lib.js; cat > prompt.txt';
  const command = CLIENT.map((word) => word.replace('cat > prompt.txt', edit));
  const verify = [{ name: 'build', command: shell('touch lib/built.txt') }];
  await task.start([], { agent: { command }, repository: { path: task.folder, onBaseFailure: 'ask' }, verify });

  const review = await task.request('git_push');
  await review.approve();
  await task.result();

  const prompt = task.git(task.remote, 'show', `${review.action.payload['commit'] as string}:prompt.txt`);
  expect(prompt).toMatch(/submodule.*: lib\/lib\.js\./);
});

it('shows a failed set-up with its last lines and its log, and deletes the copies after a rejection', async () => {
  const task = await createTask(mandate, 'claude', 'claude', { '.gitignore': '.env\n' });
  writeFiles(task.folder, { '.env': 'TOKEN=made-up-4711\n' });
  const setup = shell('seq 30; cat .env; echo ECONNREFUSED 127.0.0.1:6379; false');
  const repository = { path: task.folder, setup, copy: ['.env'], onBaseFailure: 'ask' as const };
  const runId = await task.start([], { agent: { command: CLIENT, sandbox: hasSandbox }, repository });

  const question = await task.request('finding');
  expect(task.has('.env')).toBe(true);
  await question.reject('later');
  await task.result();

  const [{ message } = {}] = await task.events('warning');
  expect(message).toMatch(/^setup already fails on main:\n.* {2}20\n.* {2}TOKEN=\[removed]\n.*mandate logs/s);
  expect(JSON.stringify(message).includes('--allow-host localhost:6379')).toBe(hasSandbox);
  expect((await task.events('message'))[0]?.['message']).toContain('seq 30');
  expect(await task.client.log(runId, 'work')).toContain('\n1\n2\n');
  expect(task.has('.env')).toBe(false);
  expect(existsSync(path.join(task.tree(), '../copies.json'))).toBe(false);
});

it('writes no copy through a link in the clone', async () => {
  const { root, folder } = createGitWorld({ 'cart.js': '' });
  const outside = path.join(root, 'outside');
  mkdirSync(outside);
  symlinkSync(outside, path.join(folder, 'api'));

  expect(await writeCopies(folder, new Map([['api/.env', Buffer.from('made-up')]]))).toBe('api/.env');
  expect(readdirSync(outside)).toEqual([]);
});
