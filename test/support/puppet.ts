import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Action } from '../../src/contract/action.ts';
import { AgentPacket, DecisionLine } from '../../src/contract/agent/protocol.ts';
import { until } from './until.ts';

const PROGRAM = fileURLToPath(new URL('agents/puppet.mjs', import.meta.url));

/** A real program of a run's agent, which says what the test tells it to. */
export class Puppet {
  /** The answers that the current program has received, by proposal ID. */
  decisions = new Map<string, DecisionLine>();
  /** What each start of the program has received first. */
  readonly packets: AgentPacket[] = [];
  private readonly sockets: Socket[] = [];
  private readonly server = createServer({ noDelay: true }, (socket) => {
    this.sockets.push(socket.on('error', () => undefined));
  });
  private starts = 0;

  /** Returns the command for the pipeline. */
  async listen(): Promise<string[]> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return [process.execPath, PROGRAM, String((this.server.address() as AddressInfo).port)];
  }

  /** Waits until Mandate starts the program, or starts it again. */
  async started(): Promise<void> {
    const socket = await until("the agent's program", () => this.sockets[this.starts]);
    this.starts += 1;
    const decisions = (this.decisions = new Map());
    const lines = createInterface(socket).on('error', () => undefined);
    lines.on('line', (line) => {
      const message = JSON.parse(line) as { type?: string; proposal?: string };
      if (message.type === undefined) this.packets.push(AgentPacket.parse(message));
      if (message.type === 'decision') decisions.set(message.proposal, DecisionLine.parse(message));
    });
  }

  say(event: object): void {
    this.sockets[this.starts - 1]?.write(`${JSON.stringify(event)}\n`);
  }

  propose(id: string, action: Action): void {
    this.say({ type: 'proposal', id, action });
  }

  decision(id: string): Promise<DecisionLine> {
    return until(`the decision on ${id}`, () => this.decisions.get(id));
  }

  crash(): void {
    this.sockets[this.starts - 1]?.destroy();
  }

  async restart(): Promise<void> {
    this.crash();
    await this.started();
  }

  close(): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }
}
