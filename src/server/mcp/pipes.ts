import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import type { Socket } from 'node:net';
import { MAX_MESSAGE_BYTES } from '../../contract/mcp.ts';
import { PROTOCOL } from '../../contract/protocol.ts';
import { errorMessage } from '../../contract/text.ts';
import type {
  AskedCall,
  FetchOutcome,
  FetchRequest,
  PermitReport,
  RunPermit,
  UnsentCall,
} from '../../integrations/mcp/gate.ts';
import { OUTDATED } from '../../integrations/mcp/results.ts';
import { onEachLine, parsePacket, RPC_CODES, type Rpc } from '../../integrations/mcp/message.ts';
import { requireProtocol } from '../require-protocol.ts';
import type { SessionGate } from './decide.ts';

const LEFT = 'The client has ended during the call.';

/**
 * Answers the relay of a pipe, in JSON-RPC. Resolves after its socket has closed. Calls without a report are then
 * unknown, unless Mandate is ending: their pipe lives on, and reports to the next Mandate.
 */
export async function servePipe(socket: Socket, gate: SessionGate, isEnding: () => boolean): Promise<void> {
  const waits = new Map<string, AbortController>();
  const permits = new Map<string, RunPermit>();
  // Unlike a wait, these outlast the socket: a client may get its answer and exit while the database is down.
  const deliveries = new Map<string, AbortController>();
  const working = new Set<Promise<unknown>>();
  const fetches = new Map<unknown, (answer: Rpc) => void>();
  const write = (message: object): boolean =>
    socket.writable && socket.write(`${JSON.stringify({ jsonrpc: '2.0', protocol: PROTOCOL, ...message })}\n`);
  const fetchFor = (attempt: string, request: FetchRequest): Promise<FetchOutcome> =>
    new Promise((resolve, reject) => {
      if (!socket.writable) throw new Error(LEFT);
      const id = randomUUID();
      fetches.set(id, ({ result, error }) => {
        fetches.delete(id);
        if (error === undefined) resolve(result as FetchOutcome);
        else reject(new Error(error.message));
      });
      write({ id, method: 'fetch', params: { ...request, attempt } });
    });
  const report = async (reported: PermitReport): Promise<void> => {
    const { attempt } = reported.permit;
    const delivery = waits.get(attempt) ?? new AbortController();
    deliveries.set(attempt, delivery);
    for (const each of [waits, permits]) each.delete(attempt);
    await gate.report(reported, delivery.signal);
    deliveries.delete(attempt);
  };
  const perform = async ({ method: versioned = '', params }: Rpc): Promise<unknown> => {
    const [method, protocol] = versioned.split('@');
    requireProtocol(protocol);
    // Only the pipes of this user can open the socket.
    const given = params as never;
    switch (method) {
      case 'ask': {
        const { attempt, canFetch }: AskedCall & { readonly canFetch?: true } = given;
        if (!canFetch) throw new Error(OUTDATED);
        const wait = new AbortController();
        setMaxListeners(0, wait.signal);
        waits.set(attempt, wait);
        const fetch = (request: FetchRequest): Promise<FetchOutcome> => fetchFor(attempt, request);
        const step = await gate.ask(given, { signal: wait.signal, fetch });
        if (step.do !== 'run') waits.delete(attempt);
        else if (socket.writable) permits.set(attempt, step.permit);
        else await gate.report({ outcome: 'unsent', error: LEFT, permit: step.permit, isDelivered: false });
        return step;
      }
      case 'leave':
        for (const each of [waits, deliveries]) each.get(String(params?.['attempt']))?.abort();
        return undefined;
      case 'report':
        return report(given);
      case 'giveBack': {
        const permit = permits.get((given as UnsentCall).attempt);
        if (permit === undefined) return gate.giveBack(given);
        return report({ outcome: 'unsent', error: LEFT, permit, isDelivered: false });
      }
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
    if (rpc.method === undefined) return fetches.get(rpc.id)?.(rpc);
    const work = perform(rpc)
      .then(
        (result = null) => ({ result }),
        (error: unknown) => ({ error: { code: RPC_CODES.internal, message: errorMessage(error) } }),
      )
      .then((answer) => {
        working.delete(work);
        return rpc.id !== undefined && write({ id: rpc.id, ...answer });
      });
    working.add(work);
  };
  // A call with large integers has its arguments twice.
  onEachLine(socket, take, 4 * MAX_MESSAGE_BYTES);
  await new Promise((resolve) => socket.once('close', resolve).resume());
  for (const wait of waits.values()) wait.abort();
  for (const settle of fetches.values()) settle({ error: { code: RPC_CODES.internal, message: LEFT } });
  await Promise.all(working);
  if (isEnding()) return;
  for (const permit of permits.values())
    await gate.report({ outcome: 'unknown', error: LEFT, permit, isDelivered: false });
}
