import type { AgentRunInput, CheckResult } from '../contract/agent/agent.ts';
import type { AgentEvent, FindingEvent } from '../contract/agent/protocol.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { Check } from '../contract/run/pipeline.ts';
import { keepLastBytes, truncate } from '../contract/text.ts';
import { maskSecrets } from '../policy/passed-secrets.ts';
import type { TemplateContext } from '../policy/run/template-context.ts';
import { renderCommand, createCommandContext, validateTemplate } from '../policy/run/template.ts';
import { listDeclaredHosts } from '../policy/sandbox-access.ts';
import type { AgentDeps } from './agent-deps.ts';
import { excerptLog } from './command/error-in-log.ts';
import { readEventLine } from './command/event-line.ts';
import { waitForExit, startProgram, type ProcessExit, type Program } from './command/process.ts';
import { keepLogTail, type LogTail } from './command/streams.ts';
import { getWorkspacePath, selectAgentEnvironment } from './agent-user.ts';
import { getBaseFolder } from '../files/base-folder.ts';
import { listLatestStageArtifacts } from './package.ts';
import { confineTo, isSandboxed, withSandbox, type ProgramLaunch } from './sandbox.ts';
import { explainRefusals } from './sandbox-refusals.ts';
import type { Confinement } from './sandbox-settings.ts';

const OUTPUT_BYTES = 64 * 1024;
const KILL_GRACE_MS = 2_000;
// What a coding agent reads of a failed check.
const FEEDBACK_BYTES = 8 * 1024;

/** Where checks run. */
export interface CheckPlace extends Omit<ProgramLaunch, 'command'> {
  readonly confinement: Confinement;
  /** Called when a check has started, with a function that returns its output so far. */
  readonly onStarted?: (check: Check, readOutput: () => string) => void;
}

/**
 * Runs the checks of a phase in order until one fails. If all checks of VERIFY pass, the stage's files are marked as
 * validated, which publishing requires. `place` replaces the pipeline's folder.
 */
export async function runPhaseChecks(
  input: AgentRunInput,
  phase: 'PREFLIGHT' | 'VERIFY',
  deps: AgentDeps,
  signal: AbortSignal,
  place?: CheckPlace,
): Promise<readonly CheckResult[]> {
  const { stage } = input;
  const checks = phase === 'VERIFY' ? stage.verify : stage.preflight;
  if (checks.length === 0) return [];
  const own = phase === 'VERIFY' ? await listLatestStageArtifacts(input, deps) : [];
  const names = createCommandContext(input, [...input.artifacts, ...own]);
  const results: CheckResult[] = [];
  const where = place ?? {
    cwd: getBaseFolder(input, deps),
    env: selectAgentEnvironment(deps.hostEnv, []),
    confinement: confineTo(getWorkspacePath(input, deps.workspaces), [...input.artifacts, ...own], deps),
  };
  for (const check of checks) {
    // All other names were validated with the pipeline.
    const result = check.command.some((word) => validateTemplate(word, names) !== undefined)
      ? describeMissingArtifacts(check, names, input)
      : await runCheck({ ...check, command: renderCommand(check.command, names) }, where, input, deps, signal);
    results.push({ ...result, name: check.title ?? check.name });
    if (!result.passed) return results;
  }
  if (own.length > 0) {
    await deps.store.outputs.markValidated({
      run: input.runId,
      stage: stage.name,
      checksums: own.map(({ checksum }) => checksum),
      by: checks.map(({ name }) => name).join(', '),
      time: new Date().toISOString(),
    });
  }
  return results;
}

function describeMissingArtifacts({ name }: Check, names: TemplateContext, { stage }: AgentRunInput): CheckResult {
  const missing = stage.artifacts.filter((each) => names[`artifacts.${each}`] === undefined);
  return { name, passed: false, detail: `agent ${stage.agent.id} did not produce ${missing.join(', ')}` };
}

/** Runs a check whose templates are filled in, in the sandbox if its agent has one. */
export function runCheck(
  check: Check,
  { confinement, onStarted, ...place }: CheckPlace,
  { stage }: AgentRunInput,
  { user, passed }: AgentDeps,
  signal: AbortSignal,
): Promise<CheckResult> {
  return withSandbox(stage.agent, { ...place, command: check.command }, confinement, async (launch, listRefused) => {
    const program = await startProgram({ ...launch, user, killGraceMs: KILL_GRACE_MS });
    if ('failure' in program) return { name: check.name, passed: false, detail: program.message };
    const output = keepLogTail([program.stdout, program.stderr], OUTPUT_BYTES, passed?.secrets);
    onStarted?.(check, () => output.readTail());
    const result = await watchCheck(check, program, output, signal);
    if (result.passed || !isSandboxed(stage.agent)) return result;
    const refused = maskSecrets(listRefused(), passed?.secrets);
    const advice = explainRefusals(output.readTail(), refused, listDeclaredHosts(stage.agent));
    if (advice.length === 0) return result;
    return {
      ...result,
      detail: `${result.detail}. ${advice.join('. ')}`,
      output: [result.output, ...advice].join('\n'),
    };
  });
}

async function watchCheck(check: Check, program: Program, output: LogTail, signal: AbortSignal): Promise<CheckResult> {
  program.stdin.end();
  const endCheckProgram = (): void => void program.end();
  signal.addEventListener('abort', endCheckProgram);
  if (signal.aborted) endCheckProgram();

  const exit = await waitForExit(program, check.timeoutSeconds * 1_000);
  await program.end();
  const printed = await output.readFinalTail();
  const tail = printed.trim().split('\n').slice(-3).join(' | ').slice(-500);
  const events = printed.split('\n').filter((line) => line.startsWith('{'));
  // Only the last line can be a proposal, because a program prints nothing while it waits for the answer.
  const proposal = findFirstEvent('proposal', events.slice(-1));
  const finding = findFirstEvent('finding', events);
  const reported = omitUndefined({
    proposed: proposal && { proposalId: proposal.id, kind: proposal.action.kind },
    finding: finding && omitType(finding),
  });
  for (const pipe of [program.stdout, program.stderr]) pipe.destroy();
  signal.throwIfAborted();
  if (exit?.code === 0) return { name: check.name, passed: true, detail: tail, ...reported };
  const why =
    exit === undefined
      ? `the check did not finish within ${check.timeoutSeconds} s (to allow more, raise its timeoutSeconds, or --check-timeout of mandate do)`
      : describeExit(exit);
  // The last lines of a crash are the end of its stack.
  const { error = '' } = excerptLog(printed);
  const said = tail.includes(error) ? tail : truncate(error, 500);
  const detail = said === '' ? why : `${why}: ${said}`;
  return {
    name: check.name,
    passed: false,
    detail,
    output: `${keepLastBytes(printed, FEEDBACK_BYTES).trim()}\n(${why})`.trim(),
    ...reported,
  };
}

/**
 * Returns the first event of a type. A check may report a finding, and may propose an action if it runs the agent's
 * program.
 */
function findFirstEvent<Type extends AgentEvent['type']>(type: Type, lines: readonly string[]) {
  for (const [index, line] of lines.entries()) {
    if (!line.includes(`"${type}"`)) continue;
    const read = readEventLine({ number: index + 1, bytes: Buffer.from(line), tooLong: false });
    if (read.kind === 'event' && read.event.type === type) return read.event as Extract<AgentEvent, { type: Type }>;
  }
  return undefined;
}

function omitType({ type: _type, ...finding }: FindingEvent): Omit<FindingEvent, 'type'> {
  return finding;
}

function describeExit({ code, signal }: ProcessExit): string {
  return code === null ? `killed by ${signal}` : `exit code ${code}`;
}
