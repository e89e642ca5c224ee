import { randomUUID } from 'node:crypto';
import type { McpServer } from '../../contract/mcp.ts';
import { admitPacket, onEachLine, type Packet } from '../../integrations/mcp/message.ts';
import { Relay } from '../../integrations/mcp/relay.ts';
import { createAnnouncer } from './announce.ts';
import type { ReachOptions } from './reach.ts';
import { renewInOwnProcess } from './renew.ts';
import { SocketGate } from './socket-gate.ts';

/** Relays between standard input and output and a server. Resolves when the client has left and the server has ended. */
export async function relayStdio(server: McpServer | undefined, options: ReachOptions): Promise<void> {
  const { dataFolder } = options;
  const folder = process.cwd();
  const target = server && { id: server.id, name: server.name, isLocal: 'command' in server.launch };
  const gate = new SocketGate({ session: `mcp-${randomUUID().slice(-12)}`, folder, target }, options);
  const deliver = ({ text }: Packet): void => void process.stdout.write(`${text}\n`);
  const onOutput = (text: string): void => void process.stderr.write(text);
  const onTools = createAnnouncer(server?.name ?? '', folder, dataFolder);
  const relay = new Relay({
    server,
    folder,
    dataFolder,
    gate,
    deliver,
    onOutput,
    onTools,
    renewLogin: renewInOwnProcess,
  });
  onEachLine(process.stdin, (line) => {
    const packet = admitPacket(line);
    if ('refusal' in packet) deliver(packet.refusal);
    else relay.receive(packet);
  });
  await new Promise((resolve) => {
    process.stdin.on('end', resolve).on('error', resolve);
    // The command line would exit at once, before running calls are reported.
    process.stdout.removeAllListeners('error').on('error', resolve);
    process.stderr.on('error', () => undefined);
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, resolve);
  });
  process.stdin.destroy();
  gate.stopWaiting();
  await relay.close();
  gate.close();
}
