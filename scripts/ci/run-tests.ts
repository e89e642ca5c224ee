// Runs the tests that CI adds to `npm test`. Names the failed, flaky and costly files.
// Usage: run-tests.ts guarantees|rest|all [FILE...]
import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import pLimit from 'p-limit';
import { createVitest, type TestModule } from 'vitest/node';
import { SlowestFiles } from '../../test/support/slowest-files.ts';
import { mayRepeat } from './may-repeat.ts';

const SHOWN_FILES = 10;
const SHOWN_CAUSE = 1_000;

const [set = 'all', ...filters] = process.argv.slice(2);
const mode = `ci-${set}`;

// Vitest and its set-ups change the variables of this process.
const env = { ...process.env };
const oneAtATime = pLimit(1);
const repetitions: Promise<void>[] = [];
const flaky = new Set<TestModule>();
const failures: TestModule[] = [];

const reporters = ['default', new SlowestFiles(), { onTestModuleEnd }];
const vitest = await createVitest('test', { mode, watch: false, reporters });
try {
  const { testModules, unhandledErrors } = await vitest.start(filters);
  await Promise.all(repetitions);
  printSummary();
  const hasPassed = testModules.every((file) => flaky.has(file) || ['passed', 'skipped'].includes(file.state()));
  process.exitCode = hasPassed && testModules.length > 0 && unhandledErrors.length === 0 ? 0 : 1;
} finally {
  await vitest.exit();
}

function onTestModuleEnd(file: TestModule): void {
  if (file.state() === 'failed') repetitions.push(oneAtATime(() => handleFailure(file)));
}

async function handleFailure(file: TestModule): Promise<void> {
  const name = file.relativeModuleId;
  const source = readFileSync(file.moduleId, 'utf8');
  const failedTitles = [...file.children.allTests('failed')].map(({ fullName }) => fullName);
  // Once the run has failed, a repetition would only delay its end.
  const isFlaky = failures.length === 0 && mayRepeat({ name, source, failedTitles }) && (await passesAgain(file));
  if (isFlaky) flaky.add(file);
  else failures.push(file);
}

/** Repeats a file with new processes and servers, because the failure may have left something behind. */
async function passesAgain({ moduleId, relativeModuleId }: TestModule): Promise<boolean> {
  console.log(`Repeating ${relativeModuleId}, once`);
  const options = { env, extendEnv: false, preferLocal: true, reject: false, all: true } as const;
  const { failed, all } = await execa('vitest', ['run', '--mode', mode, moduleId], options);
  if (failed) console.log(all);
  return !failed;
}

function printSummary(): void {
  for (const file of flaky) console.log(`FLAKY: ${file.relativeModuleId} failed, and passed when it was repeated.`);
  // A service may keep only the end of a long log.
  for (const file of failures.slice(0, SHOWN_FILES))
    console.log(`FAILED: ${file.relativeModuleId}\n${describeCause(file).slice(0, SHOWN_CAUSE)}`);
  if (failures.length > SHOWN_FILES)
    console.log(`These are the first ${SHOWN_FILES} of ${failures.length} failed files.`);
  if (failures.length > 0) {
    const names = failures.map((file) => file.relativeModuleId).join(' ');
    console.log(`To rerun the failed files:\n.ci/with-postgresql npx vitest run --mode ${mode} ${names}`);
  }
}

function describeCause(file: TestModule): string {
  const [test] = file.children.allTests('failed');
  const errors = test?.result().errors ?? file.errors();
  return [test?.fullName ?? [], errors.map(({ message }) => message)].flat().join('\n');
}
