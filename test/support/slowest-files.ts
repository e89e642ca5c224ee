import type { Reporter, TestModule } from 'vitest/node';

const SHOWN_FILES = 10;

/** Ends a run with its slowest files, so that a new slow one is noticed. */
export class SlowestFiles implements Reporter {
  onTestRunEnd(files: readonly TestModule[]): void {
    if (files.length === 0) return;
    const slowest = files.toSorted((a, b) => getSeconds(b) - getSeconds(a)).slice(0, SHOWN_FILES);
    const lines = slowest.map((file) => `${getSeconds(file).toFixed(1).padStart(7)} s  ${file.relativeModuleId}`);
    process.stdout.write(`The slowest files:\n${lines.join('\n')}\n`);
  }
}

function getSeconds(file: TestModule): number {
  const { collectDuration, duration } = file.diagnostic();
  return (collectDuration + duration) / 1_000;
}
