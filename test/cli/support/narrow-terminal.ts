import { spawnSync } from 'node:child_process';
import { execa } from 'execa';
import { quoteForShell } from '../../../src/values/plain-text.ts';
import { built } from './built.ts';

// Only the `script` of util-linux has these options.
export const HAS_TERMINAL = spawnSync('script', ['--version']).status === 0;

/** Returns a function that runs `mandate` in a terminal of 80 columns, and returns what it has printed. */
export async function openTerminal(cwd: string, env: NodeJS.ProcessEnv): Promise<(args: string) => string> {
  const program = [process.execPath, await built()].map(quoteForShell).join(' ');
  return (args) =>
    spawnSync('script', ['-qec', `stty cols 80; ${program} ${args}`, '/dev/null'], { cwd, env, encoding: 'utf8' })
      .stdout;
}

/** Runs `mandate` in a terminal, types the answer to its question, and returns what it has printed. */
export async function answerInTerminal(args: readonly string[], answer: string, env: NodeJS.ProcessEnv) {
  const command = [process.execPath, await built(), ...args].map(quoteForShell).join(' ');
  const running = execa('script', ['-qec', command, '/dev/null'], { env, extendEnv: false, reject: false });
  running.stdout.on('data', (chunk) => /\[y\/N]/.test(String(chunk)) && running.stdin.write(`${answer}\n`));
  return (await running).stdout;
}
