import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { HOOK_FOLDER } from '../src/integrations/hook/hook-server.ts';
import { installHookFiles } from '../src/integrations/hook/launcher/install.ts';
import type { BenchEnvironment } from './bench-environment.ts';
import type { Figure } from './figure.ts';

// The judge's two attempts together. They end by the clock, so this is the same on every machine.
const JUDGE_LIMIT_MS = 1_400;

const FILES = {
  'long.sh': 'echo "$(cat a | sort)" > b; '.repeat(7_000),
  'itself.sh': 'sh ./itself.sh; sh ./long.sh\n'.repeat(5_000),
  'long.py': 'import os\n'.concat('os.system("ls " + a)\n'.repeat(9_000)),
};

const COMMANDS = {
  'here-documents': 'cat <<a\nx\na\n'.repeat(30_000),
  'here-documents in lines': `cat ${'<<a '.repeat(90)}\n${'a\n'.repeat(90)}`.repeat(700),
  substitutions: `${'echo $('.repeat(20_000)}x${')'.repeat(20_000)}`,
  braces: `echo ${'{a,b}'.repeat(5_000)}`,
  'doubled variables': `a=xx; ${'a=$a$a; '.repeat(200)}rm $a`,
  loops: `${'for a in 1 2 3 4 5 6 7 8 9; do '.repeat(40)}ls; ${'done; '.repeat(40)}`,
  pipes: `ls ${'| cat '.repeat(60_000)}`,
  wrappers: `${'env '.repeat(90_000)}ls`,
  stars: `rm ${'*?'.repeat(2_000)}x && git push origin +${'*a'.repeat(40_000)}`,
  SQL: `psql -c "${'/*'.repeat(150_000)}"`,
  '10 MB': `echo ${'x'.repeat(10_000_000)}`,
  'script that runs itself': 'sh ./itself.sh',
  'Python file': 'python long.py',
};

/** The slowest and the largest hook's program among calls that are hard to judge. Bare is the judge's time limit. */
export function measureJudge({ folder }: Pick<BenchEnvironment, 'folder'>): Figure[] {
  const root = path.join(folder, 'judge');
  mkdirSync(root);
  installHookFiles(root, false);
  for (const [name, text] of Object.entries(FILES)) writeFileSync(path.join(root, name), text);
  const [probe, peak] = [path.join(root, 'probe.cjs'), path.join(root, 'peak')];
  const save = `require('fs').writeFileSync(${JSON.stringify(peak)}, String(process.resourceUsage().maxRSS))`;
  writeFileSync(probe, `process.on('exit', () => ${save});`);
  // Through a shell, because a process inherits the peak of the one that forks it.
  const hook = ['-c', '"$@"; exit', 'sh', process.execPath, '-r', probe, path.join(root, HOOK_FOLDER, 'hook.cjs')];

  const taken = Object.entries(COMMANDS).map(([name, command]) => {
    const input = JSON.stringify({ cwd: root, tool_name: 'Bash', tool_input: { command } });
    const began = performance.now();
    const { status, stdout } = spawnSync('sh', [...hook, 'claude'], { input, encoding: 'utf8' });
    const ms = performance.now() - began;
    if (status !== 0 || stdout.includes('cannot judge')) throw new Error(`The hook failed for ${name}: ${stdout}`);
    return { name, ms, MB: Number(readFileSync(peak, 'utf8')) * 0.001_024 };
  });
  const findWorst = (unit: 'ms' | 'MB'): Pick<Figure, 'unit' | 'mandate' | 'note'> => {
    const [first] = taken.toSorted((one, other) => other[unit] - one[unit]);
    return { unit, mandate: first?.[unit], note: first?.name ?? '' };
  };
  return [
    {
      name: `slowest of ${taken.length} hard calls for the judge`,
      ...findWorst('ms'),
      bare: JUDGE_LIMIT_MS,
      goal: { atMost: 1.4 },
    },
    { name: 'most memory for one of them', ...findWorst('MB'), bare: undefined, goal: { valueAtMost: 200 } },
  ];
}
