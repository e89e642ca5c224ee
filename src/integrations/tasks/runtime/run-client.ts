import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { getClientFolder, type Env } from '../../../files/client-places.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import type { CodingAdapter } from '../../../contract/run/pipeline.ts';
import { errorMessage } from '../../../contract/text.ts';
import { findProgram } from '../../../lib/find-program.ts';
import { limitOf, usageOf } from '../../../policy/agent/budget.ts';
import type { AgentRecord, CodingState } from '../../../policy/agent/record.ts';
import { toSafeText } from '../../../values/plain-text.ts';
import { createCommandContext, renderCommand } from '../../../policy/run/template.ts';
import type { CodingDeps } from './task-deps.ts';
import { waitForExit, type ProcessExit } from '../../../agent-runtime/command/process.ts';
import { createTurnFailure, type AgentTurnOutcome, type Failure } from '../../../agent-runtime/command/turn-outcome.ts';
import { runTurnProcess } from '../../../agent-runtime/command/turn-process.ts';
import { isSandboxed, listHosts, withSandbox, type ProgramLaunch } from '../../../agent-runtime/sandbox.ts';
import type { Confinement } from '../../../agent-runtime/sandbox-settings.ts';
import type { TurnRecorder } from '../../../agent-runtime/turn-recorder.ts';
import { superviseProgram, type AgentProgram } from '../../../agent-runtime/run-agent-program.ts';
import { TurnCalls } from './calls.ts';
import { renewLogin } from './check-client.ts';
import { inspectClientHooks } from './client-hooks.ts';
import { openCloud, TASK_CLIENTS, selectVariables, type Client } from './clients.ts';
import { foldersOf, placeOf } from './clone.ts';
import { startHook } from './hook.ts';
import { createPrompt } from './prompt.ts';
import { Transcript } from './transcript.ts';

export interface CodingTurn {
  readonly adapter: CodingAdapter;
  readonly program: AgentProgram;
  readonly agent: AgentRecord;
  readonly coding: CodingState;
  readonly events: TurnRecorder;
  readonly deps: CodingDeps;
}

const EXIT_MS = 10_000;

/** Runs a client with one prompt, and answers its hook meanwhile. */
export async function runClient(
  turn: CodingTurn,
): Promise<{ readonly outcome: AgentTurnOutcome; readonly transcript: Transcript }> {
  const { adapter, program, agent, events, deps } = turn;
  const client = TASK_CLIENTS[adapter];
  const calls = await TurnCalls.create(turn);
  const { secrets } = deps.passed ?? {};
  const transcript = new Transcript(client, events, calls, secrets);
  const { home } = foldersOf(agent.spec, deps);
  await mkdir(home, { recursive: true });
  const hookScript = path.join(home, 'hook.sh');
  const hook = await startHook(adapter, hookScript, deps.hostEnv['PATH'] ?? '', (message, gone) =>
    calls.answer(message, gone),
  );
  try {
    const prepared = await prepareLaunch(turn, hookScript, hook.socket).catch(errorMessage);
    if (typeof prepared === 'string')
      return { outcome: { ...createTurnFailure('client_failed', prepared), stderrTail: '' }, transcript };
    calls.variables = prepared.launch.env;
    const outcome = await withSandbox(agent.spec.stage.agent, prepared.launch, prepared.confinement, (launch) =>
      superviseProgram(program, deps, ({ onHeard, ...supervision }) =>
        runTurnProcess(program.agent.id, { ...program, ...launch, ...supervision, secrets }, async (control) => {
          calls.onWaiting = control.setWaiting;
          control.program.stdin.end(prepared.input);
          await transcript.read(control, onHeard);
          const exit = await waitForExit(control.program, EXIT_MS);
          return diagnose(client, transcript, exit) ?? { status: 'done' };
        }),
      ),
    );
    // The login has worked in this turn, so it has expired. The next turn begins with its renewal.
    const hasExpired = transcript.problem?.cause === 'login' && transcript.executed > 0 && isRenewedOutside(turn);
    if (!hasExpired || outcome.status === 'done') return { outcome, transcript };
    transcript.problem = undefined;
    return { outcome: { status: 'cancelled' }, transcript };
  } finally {
    await hook.close();
  }
}

/** A program in place of the client may not know how to renew a login. */
function isRenewedOutside({ adapter, agent }: CodingTurn): boolean {
  const { agent: its } = agent.spec.stage;
  return TASK_CLIENTS[adapter].findRenewal !== undefined && isSandboxed(its) && its.command.length === 0;
}

async function prepareLaunch(
  turn: CodingTurn,
  hookScript: string,
  socket: string,
): Promise<{ readonly input: string; readonly launch: ProgramLaunch; readonly confinement: Confinement }> {
  const { adapter, program, agent, coding, deps } = turn;
  const { spec, phase } = agent;
  const client = TASK_CLIENTS[adapter];
  const { checkout, tree, home } = foldersOf(spec, deps);
  // The agent may have written these settings in an earlier turn.
  const refusal = client.refuseProject?.(tree);
  if (refusal !== undefined) throw new Error(refusal);
  const given = renderCommand(spec.stage.agent.command, createCommandContext(spec, spec.artifacts));
  // The PATH of the agent can have folders of its clone, where it must not be able to replace its client.
  const installed = await findProgram(client.program, '/', deps.hostEnv['PATH'] ?? '');
  const command = given.length > 0 ? given : [installed.path ?? client.program];
  const { confinement, ...place } = await placeOf(tree, spec, deps, client.variables);
  const cloud = await openCloud(client, deps.hostEnv);
  const ofCloud = Object.entries(cloud.env).filter(([name]) => deps.passed?.variables[name] === undefined);
  const env = { ...place.env, ...Object.fromEntries(ofCloud) };
  const ownHooks = await inspectClientHooks(adapter, place.checkout, confinement.hidden, env);
  if (isRenewedOutside(turn) && cloud.hosts.length === 0) await renewLogin(client, env, home);
  const maxUsd = limitOf(agent, 'maxUsd');
  const isPlan = phase === 'PLAN';
  const prompt = createPrompt(program.packet, agent);
  const start = await client.start({
    command,
    env,
    checkout,
    tree,
    home,
    objective: program.packet.objective,
    prompt,
    hookScript,
    session: coding.session?.id,
    model: spec.stage.agent.model,
    isPlan,
    isSandboxed: isSandboxed(spec.stage.agent),
    usd: maxUsd === undefined ? undefined : maxUsd - (usageOf(agent).usd ?? 0),
  });
  return {
    input: start.input ?? prompt,
    launch: {
      command: [...command, ...start.args],
      cwd: tree,
      // The hooks of `mandate init` stand aside while this socket exists.
      env: { ...env, ...start.env, MANDATE_RUN_SOCKET: socket },
      ownsDescendants: true,
    },
    confinement: {
      ...confinement,
      write: isPlan ? start.write : [tree, ...start.write],
      read: [
        ...confinement.read,
        tree,
        hookScript,
        path.dirname(socket),
        ...(start.read ?? []),
        ...cloud.read,
        ...ownHooks.read,
      ],
      hosts: [
        ...client.hosts,
        ...cloud.hosts,
        ...listModelHosts(client, selectVariables(deps.hostEnv, client.variables)),
      ],
    },
  };
}

/** Returns the hosts that the user has configured for models, in variables and settings. */
function listModelHosts(client: Client, env: Env): string[] {
  const files = client.settings.map((name) => readOptionalText(path.join(getClientFolder(client.program, env), name)));
  const text = [...files, ...Object.entries(env).map(([name, value]) => `${name}=${value}`)].join('\n');
  return listHosts([...text.matchAll(/base_?url["']?\s*[=:]\s*["']?(https?:[^\s"']+)/gi)].map(([, url]) => url));
}

function diagnose({ name }: Client, transcript: Transcript, exit: ProcessExit | undefined): Failure | undefined {
  const { problem, isFinished, stray } = transcript;
  if (exit?.signal)
    return createTurnFailure('killed_by_signal', `${name} was killed by ${exit.signal}.`, { signal: exit.signal });
  const exitCode = exit?.code ?? 0;
  if (problem !== undefined)
    return createTurnFailure('client_failed', `${name} reported an error: ${toSafeText(problem.message, 500)}`, {
      exitCode,
    });
  if (exitCode !== 0) return createTurnFailure('exited', `${name} exited with code ${exitCode}.`, { exitCode });
  if (isFinished) return undefined;
  const printed = stray === undefined ? '' : ` Its output is not JSON: ${toSafeText(stray, 200)}.`;
  return createTurnFailure(
    'ended_without_done',
    `${name} ended without a result.${printed} Check that the program is the client itself, in a tested version (docs/guides/agents-in-pipelines.md).`,
  );
}
