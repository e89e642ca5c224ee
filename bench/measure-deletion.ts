import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { HOOK_FOLDER } from '../src/integrations/hook/hook-server.ts';
import { installHookFiles } from '../src/integrations/hook/launcher/install.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';
import { median } from './statistics.ts';

// The judge's first attempt. After it, a call is judged again without the scripts that it runs.
const JUDGE_LIMIT_MS = 1_000;
const FILES_PER_FOLDER = 100;
const SESSIONS = 5;

/**
 * The whole hook for deleting a folder that has nearly all files of a repository. It is the first call of its session,
 * which also lists the unsaved files. Bare is the judge's time limit.
 */
export function measureDeletion({ folder }: Pick<BenchEnvironment, 'folder'>, files: number): Figure {
  const [data, project] = [path.join(folder, 'deletion-data'), path.join(folder, 'deletion')];
  for (let index = 0; index < files; index += 1) {
    const inner = path.join(project, 'src', String(Math.floor(index / FILES_PER_FOLDER)));
    if (index % FILES_PER_FOLDER === 0) mkdirSync(inner, { recursive: true });
    writeFileSync(path.join(inner, `${index}.js`), `${index % FILES_PER_FOLDER}\n`);
  }
  const settings = ['-c', 'user.name=ana', '-c', 'user.email=ana@example.com', '-c', 'gc.auto=0'];
  for (const args of [['init'], ['add', '.'], ['commit', '--no-gpg-sign', '-m', 'one']])
    execFileSync('git', [...settings, ...args], { cwd: project, stdio: 'ignore' });
  writeFileSync(path.join(project, 'src', 'plan.md'), 'plan\n');
  installHookFiles(data, false);

  const times = Array.from({ length: SESSIONS }, (_, index) => {
    const call = { session_id: `s${index}`, cwd: project, tool_name: 'Bash', tool_input: { command: 'rm -rf src' } };
    const hook = [path.join(data, HOOK_FOLDER, 'hook.sh'), 'claude'];
    const began = performance.now();
    const { stdout } = spawnSync('sh', hook, { input: JSON.stringify(call), encoding: 'utf8' });
    // Without an answer of git in time, the hook would name the committed files too.
    if (!stdout.includes('would lose src/plan.md: '))
      throw new Error(`The hook has answered a deletion with: ${stdout}`);
    return performance.now() - began;
  });
  return {
    name: `hook for a deletion among ${files.toLocaleString('en')} files`,
    unit: 'ms',
    bare: JUDGE_LIMIT_MS,
    mandate: median(times),
    goal: { atMost: 1 },
  };
}
