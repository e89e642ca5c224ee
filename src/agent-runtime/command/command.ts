import { AgentPacket, type AgentAnswer } from '../../contract/agent/protocol.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { waitForExit } from './process.ts';
import { diagnoseExit, type AgentTurnOutcome } from './turn-outcome.ts';
import { runTurnProcess, type TurnProcessOptions } from './turn-process.ts';
import { processAgentEvents, type TurnHandlers } from './turn-reader.ts';

export interface CommandAgentOptions extends TurnHandlers, TurnProcessOptions {
  readonly packet: AgentPacket;
  /** Called when the agent has finished and no longer reads decisions. */
  readonly onProgramEnded?: () => void;
  /** Maximum time from the end of the output to the exit, in milliseconds. Default: 5,000. */
  readonly lingerMs?: number;
}

/**
 * Runs an agent's program for one turn. Writes the packet and answers to its standard input, and reads events from
 * standard output and the log from standard error. Resolves when all processes of its group have ended.
 *
 * A completed turn waits for decisions on all its proposals; a failed or cancelled one does not. Rejects if the
 * packet is invalid, and if the machine has no more processes or open files.
 */
export async function runCommandAgent(options: CommandAgentOptions): Promise<AgentTurnOutcome> {
  const { lingerMs = 5_000 } = options;
  // Parsing also orders the fields as the protocol promises.
  const packet = AgentPacket.parse(options.packet);
  return runTurnProcess(packet.agentId, options, async ({ program, stop, stopped, setWaiting }) => {
    // The agent may close its input early.
    const send = (message: AgentPacket | AgentAnswer): void => {
      if (program.stdin.writable) program.stdin.write(`${JSON.stringify(message)}\n`);
    };
    send(packet);
    const { workspace } = packet;
    const turn = processAgentEvents({
      ...options,
      program,
      workspace,
      answer: send,
      onWaiting: setWaiting,
      stop,
      stopped,
    });
    const done = await turn.done;
    program.stdin.end();
    const exit = await waitForExit(program, lingerMs);
    await program.end();
    const failure = diagnoseExit(exit, done !== undefined, turn.getLastRefusedLine());
    if (failure !== undefined) return failure;
    options.onProgramEnded?.();
    await turn.waitForAnswers();
    return { status: 'done', ...omitUndefined({ summary: done?.summary }) };
  });
}
