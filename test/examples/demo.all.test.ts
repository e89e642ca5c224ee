import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { execa } from 'execa';
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { built } from '../cli/support/built.ts';
import { HAS_TERMINAL } from '../cli/support/narrow-terminal.ts';
import { until } from '../support/until.ts';
import { RUNS_REPETITIONS } from '../support/repetitions.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
// In the order in which the demo announces it.
const STORY =
  /The agent is a script.*Mandate denied: git push --force.*npm test failed.*npm test passed.*100\) \/ 100.*Pushed mandate\/cart-total-.*denied: git push.* approved.* pushed \w{7}.*intact.*mandate judge --past/s;
const UNANNOUNCED = /Claude Code|^\s+at |undefined|Error|already fails|differs from your shell|Not a decision/m;

let folder: string;
beforeAll(() => built());
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'demo-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

// Its type has the existing pipes.
// oxlint-disable-next-line typescript/explicit-function-return-type
function start(program = 'npm', args = ['start', '--silent']) {
  // The demo must ignore the user's settings.
  const env = { TMPDIR: folder, MANDATE_DATA: join(folder, 'mandate-demo-user'), MANDATE_URL: 'no address' };
  return execa(program, args, { cwd: ROOT, env, all: true, reject: false });
}

/** Returns the folders and processes that the demo has left. */
async function listLeftovers(): Promise<string[]> {
  const { stdout } = await execa('ps', ['axeww']);
  return [
    ...readdirSync(folder).filter((name) => name.startsWith('mandate-demo-')),
    ...stdout.split('\n').filter((line) => line.includes(folder)),
  ];
}

describe('npm start', () => {
  it.runIf(HAS_TERMINAL)('shows what it announces in a terminal, and asks one question, which takes y', async () => {
    const demo = start('script', ['-qec', 'stty cols 80 rows 24; npm start --silent', '/dev/null']);
    let printed = '';
    demo.stdout.on('data', (part: Buffer) => (printed += part.toString()));
    const readScreen = (): string => stripVTControlCharacters(printed);
    await until('the prompt', () => /reject\]\s+> /.test(readScreen()), 180);
    expect(readScreen()).not.toMatch(UNANNOUNCED);

    demo.stdin.write('y\r');
    const { exitCode } = await demo;

    expect(readScreen()).toMatch(STORY);
    expect(readScreen()).not.toMatch(UNANNOUNCED);
    expect(readScreen().match(/\[approve.*\]/g)).toEqual(['[approve, changes, reject]']);
    expect({ exitCode, left: await listLeftovers() }).toEqual({ exitCode: 0, left: [] });
  });

  it.runIf(RUNS_REPETITIONS)('shows the same without a terminal, in 80 columns', async () => {
    const demo = start();
    demo.stdin.end('approve\n');

    const { exitCode, all } = await demo;

    expect(all).toMatch(STORY);
    expect(all).not.toContain('Not used');
    expect(all).not.toMatch(UNANNOUNCED);
    expect(all.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect({ exitCode, left: await listLeftovers() }).toEqual({ exitCode: 0, left: [] });
  });

  it.runIf(RUNS_REPETITIONS)(
    'ends without a push after a piped text that is not an answer, and names it as the cause',
    async () => {
      const demo = start();
      demo.stdin.end('y\n');

      const { exitCode, stdout, all } = await demo;

      expect(stdout).toMatch(/Nothing was pushed:\n.*main.* rejected.*echo approve \| npm start/s);
      expect({ exitCode, left: await listLeftovers() }).toEqual({ exitCode: 0, left: [] });
      expect(all).toMatch(
        /Not a decision: "y".*rejected\s+by\s.*the\s+piped\s+text\s+is\s+not\s+an\s+answer.*echo approve \|/s,
      );
      expect(all).not.toMatch(/no\s+answer\s+was\s+piped/);
    },
  );

  it('cleans up if npm is killed', async () => {
    const demo = start();
    let said = '';
    demo.stderr.on('data', (part: Buffer) => (said += part.toString()));
    await until('the task has started', () => said.includes('You can leave'));

    demo.kill('SIGKILL');
    await demo;

    await until('nothing is left', async () => (await listLeftovers()).length === 0);
    expect(said).not.toContain('The demo failed');
  });
});
