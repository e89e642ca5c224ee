import { setMaxListeners } from 'node:events';
import type { Socket } from 'node:net';
import { MAX_MESSAGE_BYTES } from '../../contract/mcp.ts';
import { errorMessage } from '../../contract/text.ts';
import type { AskedCall, PermitReport, RelayGate, RunPermit } from '../../mcp/gate.ts';
import { onEachLine, parsePacket, RPC_CODES, type Rpc } from '../../mcp/message.ts';

const OUTDATED = 'Mandate was upgraded during this session. Tell the person who runs you to restart the client.';
const LEFT = 'The client has ended during the call.';

/**
 * Answers the relay of a pipe, in JSON-RPC. Resolves after its socket has closed. Calls without a report are then
 * unknown, unless Mandate is ending: their pipe lives on, and reports to the next Mandate.
 */
export async function servePipe(socket: Socket, gate: RelayGate, isEnding: () => boolean): Promise<void> {
  const waits = new Map<string, AbortController>();
  const permits = new Map<string, RunPermit>();
  const working = new Set<Promise<unknown>>();
  const perform = async ({ method, params }: Rpc): Promise<unknown> => {
    // Only the pipes of this user can open the socket.
    const given = params as never;
    switch (method) {
      case 'ask': {
        const { attempt }: AskedCall = given;
        const wait = new AbortController();
        setMaxListeners(0, wait.signal);
        waits.set(attempt, wait);
        const step = await gate.ask(given, { signal: wait.signal });
        if (step.do !== 'run') waits.delete(attempt);
        else if (socket.writable) permits.set(attempt, step.permit);
        else await gate.report({ outcome: 'unsent', error: LEFT, permit: step.permit, isDelivered: false });
        return step;
      }
      case 'leave':
        return waits.get(String(params?.['attempt']))?.abort();
      case 'report':
        for (const each of [waits, permits]) each.delete((given as PermitReport).permit.attempt);
        return gate.report(given);
      case 'admit':
        return gate.admit(given);
      case 'endRead':
        return gate.endRead(given);
      case 'listDenied':
        return gate.listDenied(given);
      default:
        throw new Error(OUTDATED);
    }
  };
  const take = (line = ''): void => {
    const rpc = parsePacket(line)?.rpc;
    if (rpc === undefined) return void socket.destroy();
    const work = perform(rpc)
      .then(
        (result = null) => ({ result }),
        (error: unknown) => ({ error: { code: RPC_CODES.internal, message: errorMessage(error) } }),
      )
      .then((answer) => {
        working.delete(work);
        return (
          rpc.id !== undefined &&
          socket.writable &&
          socket.write(`${JSON.stringify({ jsonrpc: '2.0', id: rpc.id, ...answer })}\n`)
        );
      });
    working.add(work);
  };
  // A call with large integers has its arguments twice.
  onEachLine(socket, take, 4 * MAX_MESSAGE_BYTES);
  await new Promise((resolve) => socket.once('close', resolve).resume());
  for (const wait of waits.values()) wait.abort();
  await Promise.all(working);
  if (isEnding()) return;
  for (const permit of permits.values())
    await gate.report({ outcome: 'unknown', error: LEFT, permit, isDelivered: false });
}
