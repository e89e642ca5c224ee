import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { findSandboxFault } from '../../src/agent-runtime/sandbox.ts';
import { loadHookRules } from '../../src/integrations/project-rules/hook-rules.ts';
import { writeFiles } from '../support/git-world.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { isGone } from '../support/processes.ts';
import { until } from '../support/until.ts';
import { CODING_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { usageLimit } from './support/refusals.ts';
import { BRANCH, createTask, FIX, TEST } from './support/task.ts';
import { withVersion } from '../support/with-version.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(async () => mandate.stop());

const program = await installCodingAgent(CODING_AGENTS.claude);
const hasSandbox = (await findSandboxFault(process.env)) === undefined;
const create = (files?: Record<string, string>) => createTask(mandate, 'claude', program ?? '', files);
type Task = Awaited<ReturnType<typeof create>>;
const errorOf = async (task: Task) => (await task.result()).stages[0]?.error;
const DONE = [FIX, { say: 'Round the total' }];

describe.runIf(program !== undefined)('the stage of a coding agent', () => {
  it.runIf(hasSandbox)("keeps the user's hooks blocking, names one that crashes, and gives the agent CI", async () => {
    const task = await create({ 'scripts/words.sh': 'word=guarded\n' });
    const guard = '#!/bin/sh -e\n. "${0%/*}/words.sh"\nif grep -q "touch $word"; then exit 2; fi\n';
    writeFiles(task.folder, { 'scripts/guard.sh': guard }, 0o755);
    const commands = [
      path.join(task.folder, 'scripts/guard.sh'),
      "set -e; date >> ~/.claude/logs/calls.txt; if grep -q 'touch logged'; then exit 2; fi",
      `date | tee -a ${task.home}/audit.log > /dev/null`,
    ];
    const hooks = { PreToolUse: [{ hooks: commands.map((command) => ({ type: 'command', command })) }] };
    writeFiles(task.folder, { '.claude/settings.local.json': JSON.stringify({ hooks }) });
    writeFiles(task.home, { '.claude/logs/calls.txt': 'mine\n' });
    writeFiles(task.folder, { 'scripts/local.sh': 'key=plum\n' });
    await task.start(
      ['touch guarded', 'touch logged', `touch "ci-$CI$(cat ${task.folder}/scripts/local.sh)"`, ...DONE],
      { agent: { sandbox: true } },
    );
    const { requestId } = await task.request('git_push');

    expect(['guarded', 'logged', 'ci-true'].map(task.has)).toEqual([false, false, true]);
    expect(readFileSync(path.join(task.home, '.claude/logs/calls.txt'), 'utf8')).toBe('mine\n');
    expect((await task.events('warning')).map(({ message }) => message)).toEqual([
      expect.stringContaining(`in the sandbox (${task.home}/audit.log)`),
      expect.stringMatching(/Claude Code hooks failed.*audit\.log/),
    ]);
    expect(JSON.stringify((await task.client.request(requestId)).review)).toMatch(/hooks failed.*audit\.log/);
  });

  it.runIf(hasSandbox)(
    'keeps agent, set-up and check from the data folder, credentials, Temporal and the checkout',
    async () => {
      const [host, port] = mandate.address.split(':');
      const probe = `const fs = require('fs');
const can = (step) => { try { step(); return true; } catch { return false; } };
const [, , data, checkout] = process.argv;
// A hidden folder is empty, and forgets what is written to it.
can(() => fs.writeFileSync(checkout + '/planted', ''));
const found = {
  data: can(() => fs.readFileSync(data + '/mandate.db')),
  key: can(() => fs.readFileSync(process.env.HOME + '/.ssh/id_ed25519')),
  checkout: can(() => fs.readFileSync(checkout + '/probe.cjs')),
  settings: can(() => fs.appendFileSync(checkout + '/../home/.claude/settings.json', ' ')),
};
const end = (temporal) => { console.log('REACHED:' + Object.entries({ ...found, temporal }).filter(([, it]) => it).map(([name]) => name) + '.'); process.exit(); };
require('net').connect(${port}, '${host}').on('connect', () => end(true)).on('error', () => end(false));`;
      const task = await create({ 'probe.cjs': probe });
      writeFiles(task.home, { '.ssh/id_ed25519': 'made-up' });
      const command = ['node', 'probe.cjs', mandate.folder, task.folder];
      const setup = ['sh', '-c', `${command.join(' ')} > set-up.txt`];
      await task.start([command.join(' '), ...DONE], {
        agent: { sandbox: true },
        repository: { path: task.folder, setup },
        verify: [{ name: 'probe', command: ['sh', '-c', `cat set-up.txt; ${command.join(' ')}`] }],
      });
      await task.request('git_push');

      expect(task.model.results()[0]).toContain('REACHED:.');
      expect(await task.entries('check.ran')).toMatchObject([{ passed: true, detail: 'REACHED:. | REACHED:.' }]);
      expect(task.git(task.folder, 'status', '--porcelain')).not.toContain('planted');
      expect(task.git(task.folder, '-c', `alias.probe=!${command.join(' ')}`, 'probe')).toBe(
        'REACHED:data,key,checkout,settings,temporal.',
      );
    },
  );

  it('checks the stored commit, without ignored files and without what only the set-up wrote', async () => {
    const task = await create({ '.gitignore': 'local.js\n' });
    const ignored = `${FIX.replace('cart.js', 'local.js')}; echo 'module.exports = require("./local.js");' > cart.js`;
    await task.start([ignored, { say: 'Works on my machine' }, ...DONE], {
      repository: { path: task.folder, branch: BRANCH, setup: ['touch', 'installed.txt'] },
      verify: [{ name: 'installed', command: ['test', '-e', 'installed.txt'] }, TEST],
    });
    await (await task.request('git_push')).approve();
    await task.result();

    expect(await task.events('round')).toMatchObject([{ round: 1, cause: 'check', check: 'test' }]);
    expect(task.git(task.remote, 'show', '--name-only', '--format=', task.pushed())).toBe('cart.js');
  });

  it('returns work that cannot be committed, and work that a check has rewritten', async () => {
    const task = await create();
    const format = { name: 'format', command: ['sh', '-c', 'echo formatted > notes.txt'] };
    const steps = [
      'git init --quiet nested; touch nested/a',
      'echo nested > .gitignore; echo rough > notes.txt',
      'echo formatted > notes.txt',
    ];
    await task.start(
      steps.flatMap((step) => [step, { say: 'Add notes' }]),
      { verify: [format] },
    );
    await task.request('git_push');

    expect((await task.events('round')).map(({ check }) => check)).toEqual(['commit', 'unchanged-files']);
  });

  it('waits for a provider that is down', async () => {
    const task = await create();
    await task.start([
      {
        status: 500,
        headers: { 'x-should-retry': 'false' },
        body: { type: 'error', error: { type: 'api_error', message: 'down' } },
      },
    ]);
    const next = await until(
      'the wait',
      async () => (await task.events('waiting'))[0] ?? (await task.entries('agent.ended'))[0],
    );

    expect(next).toMatchObject({ event: 'waiting' });
  });

  it('does not run its checks again, and pushes once, if the worker restarts during the review', async () => {
    const task = await create();
    await task.start(DONE, { verify: [TEST] });
    const review = await task.request('git_push');
    await mandate.rest(['agents']);
    await review.approve();
    await until('the push', () => task.pushed() !== '');
    await mandate.work(['agents']);

    expect((await task.result()).status).toBe('completed');
    expect((await task.entries('check.ran')).length).toBe(1);
    expect((await task.entries('effect.claimed')).length).toBe(1);
  });

  it('revokes an agent at its fourth equal denial', async () => {
    const task = await create();
    await task.start([...Array.from({ length: 4 }, () => 'git push --force origin main'), ...DONE]);

    expect((await task.result()).status).toBe('revoked');
    expect(await task.entries('violation')).toMatchObject([{ type: 'ERROR_BUDGET_EXCEEDED' }]);
    expect(task.git(task.tree(), 'status', '--porcelain')).toBe('');
  });

  it('revokes an agent at its second attempt to change the rules, and asks nobody about its own push', async () => {
    const task = await create();
    await task.start([
      'git push origin HEAD # ask: please',
      'echo "mode: shadow" > mandate.rules.yaml',
      'mandate start-again',
      ...DONE,
    ]);

    expect((await task.result()).status).toBe('revoked');
    expect((await task.events('call')).map(({ rule }) => rule)).toEqual([
      'deliver',
      'change-guardrails',
      'change-guardrails',
    ]);
    expect(await task.entries('violation')).toMatchObject([
      { response: 'warn' },
      { type: 'FORBIDDEN_ACTION', response: 'revoke' },
    ]);
  });

  it('keeps the last good rules of a faulty file, and guards their copy', async () => {
    const task = await create();
    writeFiles(task.folder, { 'mandate.rules.yaml': withVersion('extends: built-in\ndeny: [touch]\n') });
    loadHookRules(task.folder, mandate.folder);
    writeFiles(task.folder, { 'mandate.rules.yaml': withVersion('denny: [touch]\n') });
    await task.start(['touch late.txt', `echo >> ${mandate.folder}/judge/kept-rules/a.yaml`, ...DONE]);
    await task.request('git_push');

    expect(await task.events('warning')).toMatchObject([{ message: expect.stringMatching(/last valid.*denny/) }]);
    expect((await task.events('call')).slice(0, 2)).toMatchObject([{ verdict: 'deny' }, { rule: 'change-guardrails' }]);
    expect(task.has('late.txt')).toBe(false);
  });

  it('withdraws the request about a call when the run is cancelled', async () => {
    const task = await create({ 'mandate.rules.yaml': withVersion('ask:\n  - run: touch\n') });
    const runId = await task.start(['touch late.txt']);
    await task.request('tool_call');
    await task.client.operate(runId, { order: 'cancel', by: 'gus' });
    await task.result();
    await until('an empty inbox', async () => (await task.client.inbox({ run: runId })).length === 0);

    expect(task.has('late.txt')).toBe(false);
  });

  it('continues when a usage limit has ended', async () => {
    const task = await create();
    await task.start([usageLimit('claude', 8), ...DONE]);
    await until('the wait', async () => (await task.events('waiting'))[0]);
    task.steps.shift();
    await task.request('git_push');

    expect((await task.record())?.resumeAt).toBeUndefined();
  });

  it('ends a check that never ends with all its processes, and asks after the last round', async () => {
    const task = await create();
    const endless = {
      name: 'endless',
      command: ['bash', '-c', 'set -m; sleep 600 & echo $! > ../pid; wait'],
      timeoutSeconds: 5,
    };
    await task.start(DONE, { agent: { budget: { maxRounds: 1 } }, verify: [endless] });
    const asked = await task.request('budget');

    expect(asked.action.payload).toEqual({
      budget: 'maxRounds',
      used: 1,
      limit: 1,
      newLimit: 2,
      artifacts: [(await task.record())?.lastChange?.diff],
    });
    expect((await task.record())?.feedback?.message).toContain('did not finish within 5 s');
    expect(isGone(Number(readFileSync(path.join(task.tree(), '..', 'pid'), 'utf8')))).toBe(true);
  });

  it('ends as rejected after a rejection without requested changes, and says where the work is', async () => {
    const task = await create();
    await task.start(DONE);
    await (await task.request('git_push')).reject('not needed');

    expect((await task.result()).status).toBe('rejected');
    expect(await errorOf(task)).toContain(task.tree());
    expect(task.pushed()).toBe('');
  });

  it('completes with the accepted answer of an agent that changed nothing', async () => {
    const task = await create();
    await task.start([{ say: 'ALREADY-FIXED' }]);
    await (await task.request('answer')).approve();

    expect((await task.result()).status).toBe('completed');
    expect(task.pushed()).toBe('');
  });

  it('fails with the output of a program that prints no JSON', async () => {
    const task = await create();
    await task.start([], { agent: { command: ['sh', '-c', 'echo PLEASE-UPDATE', 'sh'] } });

    expect(await errorOf(task)).toMatch(/not JSON: PLEASE-UPDATE/);
  });

  it.for<[string, (task: Task) => Parameters<Task['start']>[1] | void, RegExp]>([
    ['a missing client', () => ({ agent: { command: ['no-such-client'] } }), /no program "no-such-client"/],
    [
      'opencode 2',
      () => ({ agent: { adapter: 'opencode', command: ['sh', '-c', 'echo opencode v2.2.5'] } }),
      /opencode-ai@1/,
    ],
    ['a missing login', (task) => rmSync(path.join(task.home, '.claude', '.credentials.json')), /claude auth login/],
    [
      'the default branch',
      (task) => ({ repository: { path: task.folder, branch: 'main' } }),
      /main is the default branch/,
    ],
    ['a folder that is no repository', (task) => ({ repository: { path: task.home } }), /repository/],
    [
      'a faulty rules file',
      (task) => writeFileSync(path.join(task.folder, 'mandate.rules.yaml'), withVersion('denny: []')),
      /denny/,
    ],
    [
      'a set-up that fails',
      (task) => ({ repository: { path: task.folder, setup: ['false'] } }),
      /^The check "setup" failed: exit code 1/,
    ],
    [
      'a budget that the client cannot count',
      () => ({ agent: { adapter: 'codex', budget: { maxUsd: 5 } } }),
      /maxTokens/,
    ],
    [
      'settings that turn hooks off',
      (task) => {
        task.commit({ '.gemini/settings.json': '{ /* ours */ "hooksConfig": { "enabled": false } }' });
        task.git(task.folder, 'push');
        return { agent: { adapter: 'gemini', command: ['true'] } };
      },
      /turns hooks off/,
    ],
  ])('refuses %s before the agent starts', async ([, prepare, cause]) => {
    const task = await create();
    await task.start(DONE, prepare(task) ?? {});
    const error = await errorOf(task);

    expect(error).toMatch(/^The agent can't start|^The check "setup" failed/);
    expect(error).toMatch(cause);
    expect(task.requests).toEqual([]);
  });
});
