// A separate file, because a bundle loses the export names of CommonJS packages that are imported on demand.
import diagnostics from 'node:diagnostics_channel';
import type { Duplex } from 'node:stream';
import { ping, WebSocket, type Dispatcher } from 'undici';
import { z } from 'zod';
import { tryParseJson } from '../../contract/json.ts';
import { createProxyAgent } from '../../lib/http/proxy.ts';

const PING_EVERY_MS = 20_000;

const Envelope = z.object({
  type: z.string(),
  envelope_id: z.string().optional(),
  num_connections: z.number().optional(),
  payload: z.unknown().optional(),
});

export interface SocketReader {
  /** Called when Slack confirms that the connection works, with the number of all connections of the app. */
  readonly onHello: (connections: number) => void;
  /** Handles one interaction, which is then acknowledged to Slack, unless this throws. */
  readonly onPayload: (payload: unknown) => Promise<void>;
  readonly onTrouble: (trouble: unknown) => void;
  readonly signal: AbortSignal;
}

/**
 * Reads one connection of Socket Mode until it closes. Slack ends each connection after some hours, and announces it.
 */
export async function readSocketUntilClosed(
  url: string,
  { onHello, onPayload, onTrouble, signal }: SocketReader,
): Promise<void> {
  let connection: Duplex | undefined;
  const agent = createProxyAgent().compose(
    createUpgradeListener((upgraded) => {
      connection = upgraded;
    }),
  );
  const socket = new WebSocket(url, { dispatcher: agent });
  let timer: NodeJS.Timeout | undefined;
  let stopReading: () => void = () => undefined;
  let isAlive = true;
  // A network failure does not close the connection. Only an unanswered ping reveals it.
  const markAliveOnPong = (message: unknown): void => {
    if ((message as { readonly websocket?: unknown }).websocket === socket) isAlive = true;
  };
  const handleSocketMessage = async (text: string): Promise<void> => {
    const envelope = Envelope.safeParse(tryParseJson(text)).data;
    if (envelope?.type === 'hello') onHello(envelope.num_connections ?? 1);
    if (envelope?.type === 'disconnect') stopReading();
    if (envelope?.envelope_id === undefined) return;
    if (envelope.type === 'interactive') await onPayload(envelope.payload);
    socket.send(JSON.stringify({ envelope_id: envelope.envelope_id }));
  };
  const stopWhenAborted = (): void => stopReading();
  diagnostics.subscribe('undici:websocket:pong', markAliveOnPong);
  signal.addEventListener('abort', stopWhenAborted, { once: true });
  try {
    await new Promise<void>((resolve, reject) => {
      stopReading = resolve;
      timer = setInterval(() => {
        if (!isAlive)
          return reject(
            new Error('The connection to Slack does not respond. Check the network; Mandate will reconnect.'),
          );
        isAlive = false;
        ping(socket);
      }, PING_EVERY_MS).unref();
      socket.addEventListener('message', ({ data }) => void handleSocketMessage(String(data)).catch(onTrouble));
      socket.addEventListener('error', () =>
        reject(new Error('The connection to Slack was lost. Mandate will reconnect.')),
      );
      socket.addEventListener('close', () => resolve());
    });
  } finally {
    clearInterval(timer);
    diagnostics.unsubscribe('undici:websocket:pong', markAliveOnPong);
    signal.removeEventListener('abort', stopWhenAborted);
    socket.close();
    // Slack leaves the connection open after both sides have closed the WebSocket, and limits the number of connections.
    connection?.end(() => connection?.destroy());
  }
}

/** Calls `onUpgrade` with the connection below a WebSocket. */
function createUpgradeListener(onUpgrade: (connection: Duplex) => void): Dispatcher.DispatcherComposeInterceptor {
  return (dispatch) => (options, handler) => {
    const upgrade = handler.onRequestUpgrade?.bind(handler);
    handler.onRequestUpgrade = (controller, status, headers, connection) => {
      onUpgrade(connection);
      upgrade?.(controller, status, headers, connection);
    };
    return dispatch(options, handler);
  };
}
