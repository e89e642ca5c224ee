import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

const MANDATE = fileURLToPath(new URL('../bin/mandate.js', import.meta.url));
const REPORT_MEMORY = 'data:text/javascript,process.on("exit",()=>console.error(process.resourceUsage().maxRSS))';

/** Runs a command of Mandate with only these variables, and returns its time and its peak memory. */
export async function measureCommand(
  args: readonly string[],
  env: Readonly<Record<string, string>>,
): Promise<{ seconds: number; mib: number }> {
  const command = [process.execPath, '--import', REPORT_MEMORY, MANDATE, ...args];
  // Through a shell, because a process inherits the peak of the one that forks it.
  const { stderr, durationMs } = await execa('/bin/sh', ['-c', '"$@"; exit', 'sh', ...command], {
    extendEnv: false,
    env,
    buffer: { stdout: false },
  });
  return { seconds: durationMs / 1_000, mib: Number(stderr.split('\n').at(-1)) / 1_024 };
}
