import { stripVTControlCharacters } from 'node:util';
import type { AgentRunInput, CheckResult } from '../../../contract/agent/agent.ts';
import type { Check } from '../../../contract/run/pipeline.ts';
import { truncate } from '../../../contract/text.ts';
import type { AgentLifecycle } from '../../../policy/agent/agent-lifecycle.ts';
import { isAgentWorking } from '../../../policy/agent/record.ts';
import { createCommandContext, renderCommand, validateTemplate } from '../../../policy/run/template.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import { runCheck, type CheckPlace } from '../../../agent-runtime/checks.ts';
import { removeStackTraces } from '../../../agent-runtime/command/error-in-log.ts';
import { withStoredLog } from '../../../agent-runtime/stored-log.ts';
import { quoteIdForShell } from '../../../values/plain-text.ts';

const LAST_LINES = 20;
const LINE_CHARACTERS = 300;
// Each report is an entry in the ledger, so they become rarer.
const [FIRST_REPORT_MS, LONGEST_PAUSE_MS] = [2_000, 30_000];

/** Runs the checks of VERIFY before the agent has changed anything, and returns those that fail. */
export async function checkBase(
  place: CheckPlace,
  spec: AgentRunInput,
  deps: AgentDeps,
  signal: AbortSignal,
): Promise<CheckResult[]> {
  const names = createCommandContext(spec, spec.artifacts);
  const failed: CheckResult[] = [];
  for (const check of spec.stage.verify) {
    // It reads a result of the agent.
    if (check.command.some((word) => validateTemplate(word, names) !== undefined)) continue;
    const result = await runCheck(
      { ...check, command: renderCommand(check.command, names) },
      place,
      spec,
      deps,
      signal,
    );
    if (!result.passed) failed.push({ ...result, name: check.title ?? check.name });
  }
  return failed;
}

/** Tells people what fails on the base. If the stage says so, they decide whether the agent starts. */
export function recordBaseFailures(changing: AgentLifecycle, failed: readonly CheckResult[], differences = ''): void {
  const { coding, spec } = changing.agent;
  if (failed.length === 0 || coding === undefined || !isAgentWorking(changing.agent)) return;
  const failsOnBase = failed.map(({ name }) => name);
  changing.agent = { ...changing.agent, coding: { ...coding, failsOnBase } };
  const describe = (names: readonly string[]): string =>
    `${names.join(', ')} already ${names.length === 1 ? 'fails' : 'fail'} on ${coding.base.branch}`;
  for (const result of failed) {
    const last = result === failed.at(-1) && differences !== '' ? `\n${differences}` : '';
    const message = `${describe([result.name])}:\n${describeOutput(result, spec.runId)}${last}`;
    changing.addFact('agent.event', { phase: 'PREFLIGHT', event: 'warning', message });
  }
  if (spec.stage.repository?.onBaseFailure !== 'ask') return;
  const details = failed.map(({ name, detail }) => `${name}: ${detail}`).join('\n');
  changing.ask({ about: 'finding', category: 'base', title: truncate(describe(failsOnBase), 150), details });
}

/** Returns the last lines of a failed check without stack traces, and where the others are. */
export function describeOutput({ output, detail }: CheckResult, runId: string): string {
  const lines = removeStackTraces(listLines(output ?? detail)).slice(-LAST_LINES);
  return [...lines.map((line) => `  ${line}`), `More of its output: mandate logs ${quoteIdForShell(runId)}`].join('\n');
}

function listLines(text: string): string[] {
  return stripVTControlCharacters(text)
    .split(/[\r\n]+/)
    .filter((line) => line.trim() !== '')
    .map((line) => truncate(line.replaceAll('\t', '  ').trimEnd(), LINE_CHARACTERS));
}

/** Stores the output of the checks that `run` starts as the agent's log, and shows people the latest line. */
export function withProgress<T>(
  id: string,
  { store }: AgentDeps,
  run: (onStarted: NonNullable<CheckPlace['onStarted']>) => Promise<T>,
): Promise<T> {
  const started: { readonly title: string; readonly readOutput: () => string }[] = [];
  let reporting: Promise<unknown> = Promise.resolve();
  let shown = '';
  let timer: NodeJS.Timeout | undefined;
  const report = (pauseMs: number): void => {
    const { title = '', readOutput } = started.at(-1) ?? {};
    // An unfinished line may end within a secret, which would not be recognized.
    const output = readOutput?.() ?? '';
    const line = listLines(output.slice(0, output.lastIndexOf('\n') + 1)).at(-1);
    const message = line === undefined ? title : `${title}: ${line.trim()}`;
    const record = (changing: AgentLifecycle): void =>
      changing.addFact('agent.event', { phase: 'PREFLIGHT', event: 'message', message });
    if (message !== shown) reporting = reporting.then(() => store.agents.update(id, record)).catch(() => undefined);
    shown = message;
    clearTimeout(timer);
    timer = setTimeout(() => report(Math.min(pauseMs * 1.2, LONGEST_PAUSE_MS)), pauseMs);
  };
  return withStoredLog(
    id,
    store,
    (step) => step(),
    async (onLog) => {
      onLog(() =>
        started.map(({ title, readOutput }) => `$ ${title}\n${stripVTControlCharacters(readOutput())}`).join('\n'),
      );
      try {
        return await run(({ title, name }: Check, readOutput) => {
          started.push({ title: title ?? name, readOutput });
          report(FIRST_REPORT_MS);
        });
      } finally {
        clearTimeout(timer);
        await reporting;
      }
    },
  );
}
