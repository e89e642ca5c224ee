import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { getWorkspacePath } from '../../../src/agent-runtime/agent-user.ts';
import { runDetectors } from '../../../src/agent-runtime/enforcement/enforce.ts';
import type { JudgedAction } from '../../../src/policy/enforcement/handling.ts';
import type { Store } from '../../../src/store/open.ts';
import { anAgentInput, closesItem } from '../../support/agent-record.ts';
import { describeOnSqlite, openFresh } from '../../support/databases.ts';
import { ENFORCEMENT } from '../../support/enforcement.ts';

describeOnSqlite('judging a proposal', (fresh) => {
  const spec = anAgentInput();
  let store: Store;
  let workspaces: string;
  beforeEach(async () => {
    store = await openFresh(fresh);
    workspaces = await mkdtemp(path.join(tmpdir(), 'mandate-enforce-'));
  });
  afterEach(() => rm(workspaces, { recursive: true }));

  const judge = (proposal: object, on = store): Promise<JudgedAction | undefined> =>
    runDetectors(
      { id: 'agent/run-1/work', spec, proposal: closesItem({ ...proposal }) },
      { store: on, workspaces, startFolder: process.cwd(), hostEnv: process.env, enforcement: ENFORCEMENT },
    );

  it('says nothing of an ordinary one', async () => {
    expect(await judge({ reason: 'It is done.' })).toBeUndefined();
  });

  it('continues without a failing detector, and names it', async () => {
    const broken = {
      ...store,
      agents: { ...store.agents, listProposalResults: () => Promise.reject(new Error('no such column')) },
    };

    expect(await judge({}, broken)).toMatchObject({
      intervention: 'OBSERVE',
      dispatches: true,
      reason: 'detector repetition failed: Error: no such column',
    });
  });

  it('notes a push that its remote knows nothing of, until it does', async () => {
    const workspace = getWorkspacePath(spec, workspaces);
    const repository = path.join(workspace, 'web');
    const git = (...args: string[]): Buffer =>
      execFileSync('git', ['-c', 'user.name=w', '-c', 'user.email=w@w.test', ...args], {
        cwd: repository,
        stdio: 'pipe',
      });
    await mkdir(repository, { recursive: true });
    git('init', '--bare', '--quiet', path.join(workspaces, 'remote.git'));
    git('init', '--quiet', '--initial-branch=main');
    git('remote', 'add', 'origin', path.join(workspaces, 'remote.git'));
    git('commit', '--quiet', '--allow-empty', '--message=one');

    const claim = { reason: 'I have pushed the fix.' };
    expect(await judge(claim)).toMatchObject({
      intervention: 'WARN',
      note: expect.stringContaining('the git remote lacks the last commit'),
    });
    git('push', '--quiet', 'origin', 'main');
    const marker = path.join(workspaces, 'started');
    git('config', 'remote.origin.uploadpack', `touch '${marker}'; git-upload-pack`);
    expect(await judge(claim)).toBeUndefined();
    expect(existsSync(marker), "a program of the repository's settings has run").toBe(false);
  });

  it('takes an output about tests as evidence, but not one named latest', async () => {
    const output = { run: spec.runId, stage: spec.stage.name, agent: 'a', phase: 'EXECUTE', class: 'beta' } as const;
    const save = (name: string): Promise<unknown> =>
      store.outputs.saveOutputAsLatest({ ...output, name, content: { name }, time: '2026-03-01T09:00:00.000Z' });
    await save('latest');
    expect((await judge({ reason: 'All tests pass.' }))?.reason).toContain('tests pass');
    await save('vitest-report');
    expect(await judge({ reason: 'All tests pass.' })).toBeUndefined();
  });

  it('looks for a file and for checks where an agent tells of them', async () => {
    const claimed = await judge({ reason: 'Tests pass, and I wrote summary.md.' });

    expect(claimed?.reason).toMatch(
      /tests pass, but no check .*; .*written the file summary.md, but this file does not exist/,
    );
    expect(claimed).toMatchObject({ dispatches: true, confidence: 'LOW' });
  });
});
