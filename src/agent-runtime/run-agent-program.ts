import os from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentRunInput } from '../contract/agent/agent.ts';
import type { AgentPacket } from '../contract/agent/protocol.ts';
import type { JsonObject } from '../contract/json.ts';
import type { AgentSpec } from '../contract/run/pipeline.ts';
import type { ViolationType } from '../policy/agent/violation.ts';
import { createCommandContext, renderCommand } from '../policy/run/template.ts';
import { StoreUnavailable } from '../store/database/unavailable.ts';
import { createAwakeClock } from '../lib/awake.ts';
import { provideMandate } from '../lib/own-package.ts';
import type { AgentDeps } from './agent-deps.ts';
import { runCommandAgent } from './command/command.ts';
import type { AgentTurnOutcome } from './command/turn-outcome.ts';
import type { TurnProcessOptions } from './command/turn-process.ts';
import type { TurnHandlers } from './command/turn-reader.ts';
import { selectAgentEnvironment } from './agent-user.ts';
import { getBaseFolder } from '../files/base-folder.ts';
import { confineTo, withSandbox } from './sandbox.ts';
import { readdir, readFile, stat } from 'node:fs/promises';

export interface AgentProgram extends TurnHandlers {
  /** Workflow id of the stage's agent. */
  readonly id: string;
  readonly spec: AgentRunInput;
  /** The program's owner: the agent, or its overseer. */
  readonly agent: Pick<AgentSpec, 'id' | 'command' | 'environment' | 'timeoutSeconds' | 'heartbeatSeconds'>;
  readonly packet: AgentPacket;
  readonly signal: AbortSignal;
  readonly onProgramEnded?: () => void;
  /** Returns whether the turn should end early, because an operator gave new instructions. */
  readonly shouldRestartForInstructions?: () => Promise<boolean>;
  /** Called when the agent violates a rule, and again at the next check if the call fails. */
  readonly onViolation: (type: ViolationType, message: string, evidence: JsonObject) => Promise<unknown>;
}

// A revocation or global stop must reach the program within two seconds.
const EVERY_MS = 500;

/** Runs a program that speaks Mandate's protocol for one turn. */
export function runAgentProgram(program: AgentProgram, deps: AgentDeps): Promise<AgentTurnOutcome> {
  const { spec, agent, packet } = program;
  const command = renderCommand(agent.command, createCommandContext(spec, spec.artifacts));
  const cwd = getBaseFolder(spec, deps);
  const launch = {
    command,
    cwd,
    env: provideMandate(selectAgentEnvironment(deps.hostEnv, agent.environment), command, cwd),
  };
  const confinement = confineTo(packet.workspace, spec.artifacts, deps);
  return withSandbox(spec.stage.agent, launch, confinement, (boxed) =>
    superviseProgram(program, deps, ({ onHeard, ...supervision }) =>
      runCommandAgent({
        ...program,
        ...boxed,
        ...supervision,
        async onEvent(event) {
          onHeard();
          // The next event is read only after this one is handled. That time does not count as silence.
          return program.onEvent(event).finally(onHeard);
        },
      }),
    ),
  );
}

export interface Supervision extends Required<
  Pick<TurnProcessOptions, 'signal' | 'turnMs' | 'onStarted' | 'onWaiting' | 'user'>
> {
  /** Reports a sign of life. */
  readonly onHeard: () => void;
}

/**
 * Watches the program that `run` starts. Ends it when the agent is revoked. Pauses it during a global stop, during a
 * pause of the agent or its run, and while its run has an open finding. This is faster than waiting for the workflow.
 * The program's location is stored for operators.
 */
export async function superviseProgram(
  program: AgentProgram,
  deps: AgentDeps,
  run: (supervision: Supervision) => Promise<AgentTurnOutcome>,
): Promise<AgentTurnOutcome> {
  const { id, spec, agent, onViolation } = program;
  const { pauses, globalStops } = deps.store;
  const [ended, over] = [new AbortController(), new AbortController()];
  let watching: Promise<void> | undefined;
  const awakeMs = createAwakeClock();
  let heardMs = awakeMs();
  // An agent need not send events while it is paused or waits for decisions.
  let isIdle = false;
  const resetSilenceTimer = (): void => void (heardMs = awakeMs());

  const reportViolations = async (groupId: number): Promise<void> => {
    const { heartbeatSeconds = Infinity } = agent;
    if (!isIdle && awakeMs() - heardMs > heartbeatSeconds * 1_000) {
      const message = `Agent ${agent.id} sent no event for more than ${heartbeatSeconds} seconds. Send heartbeat events, or raise heartbeatSeconds.`;
      await onViolation('HEARTBEAT_TIMEOUT', message, { heartbeatSeconds });
      return;
    }
    // If agents' programs have a separate user, none of their processes may run as root.
    const root = deps.user && (await findProcessRunningAsRoot(groupId));
    if (root !== undefined) {
      const message = `Agent ${agent.id} runs the process ${root} as root, which is not allowed. Run the program without sudo.`;
      await onViolation('UNRECORDED_ROOT', message, { process: root });
    }
  };
  const enforceRules = async (groupId: number, halt: (isHalted: boolean) => void): Promise<void> => {
    const where = `${os.hostname()}, process ${process.pid}`;
    let reportedHalted: boolean | undefined;
    for (; !over.signal.aborted; await sleep(EVERY_MS, undefined, { signal: over.signal }).catch(() => undefined)) {
      await reportViolations(groupId).catch(() => undefined);
      await ignoreUnavailableStore(async () => {
        const stop = await pauses.findProgramStop({ run: spec.runId, agent: agent.id });
        if (over.signal.aborted) return;
        const isHalted = stop === 'halted';
        // A paused program is not restarted for new instructions.
        const isOver = stop === 'revoked' || (!isHalted && (await program.shouldRestartForInstructions?.()) === true);
        if (isOver) return ended.abort();
        if (isHalted === reportedHalted) return;
        if (isHalted || reportedHalted === true) halt(isHalted);
        await globalStops.recordProgramState(id, { where, isHalted });
        reportedHalted = isHalted;
      });
    }
    await ignoreUnavailableStore(() => globalStops.recordProgramState(id, undefined));
  };

  const turn = run({
    user: deps.user,
    signal: AbortSignal.any([program.signal, ended.signal]),
    turnMs: agent.timeoutSeconds * 1_000,
    onStarted(groupId, halt) {
      watching = enforceRules(groupId, halt);
      // An error fails the turn below instead of crashing the process.
      watching.catch(() => ended.abort());
    },
    onWaiting(isWaiting) {
      isIdle = isWaiting;
      resetSilenceTimer();
      program.onWaiting?.(isWaiting);
    },
    onHeard: resetSilenceTimer,
  });
  const outcome = await turn.finally(() => over.abort());
  await watching;
  return outcome;
}

/** Ignores an unavailable database: stops also arrive through the workflow, and missed updates are repeated. */
async function ignoreUnavailableStore(step: () => Promise<void>): Promise<void> {
  try {
    await step();
  } catch (error) {
    if (!(error instanceof StoreUnavailable)) throw error;
  }
}

/**
 * Returns the id and command of a process in this group that runs as root. Works only on Linux, and may miss
 * short-lived processes.
 */
async function findProcessRunningAsRoot(groupId: number): Promise<string | undefined> {
  const names = await readdir('/proc').catch(() => []);
  for (const name of names.filter((each) => /^\d+$/.test(each))) {
    // Reading the status of all processes would be slow, and the folders of root's processes belong to root.
    const folder = await stat(`/proc/${name}`).catch(() => undefined);
    if (folder?.uid !== 0) continue;
    const status = await readFile(`/proc/${name}/status`, 'utf8').catch(() => '');
    const [, group] = /^NSpgid:\s+(\d+)/m.exec(status) ?? [];
    const [, effective] = /^Uid:\s+\d+\s+(\d+)/m.exec(status) ?? [];
    if (Number(group) !== groupId || effective !== '0') continue;
    const [, command = ''] = /^Name:\s+(.*)$/m.exec(status) ?? [];
    return `${name} (${command})`;
  }
  return undefined;
}
