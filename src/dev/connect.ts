import {
  Client,
  Connection,
  defaultGrpcRetryOptions,
  makeGrpcRetryInterceptor,
  type ConnectionOptions,
} from '@temporalio/client';
import type { Services } from '../temporal/registration.ts';
import { GRPC } from '../lib/grpc-status.ts';
import type { Extensions } from '../temporal/extensions.ts';

export interface TemporalConnection {
  readonly client: Client;
  readonly connection: Services;
  readonly namespace: string;
  close(): Promise<void>;
}

/** A page of a long turn's history can exceed gRPC's default of 4 MB. */
export const LARGE_ANSWERS = { 'grpc.max_receive_message_length': 128 * 1024 * 1024 };

const CONNECT_WITHIN_MS = 5_000;
// About three seconds, because a person waits for a command or a page. The default is 20 seconds.
const ATTEMPTS_WITHOUT_SERVER = 6;

const retry = defaultGrpcRetryOptions();
const patient = makeGrpcRetryInterceptor(retry);
const impatient = makeGrpcRetryInterceptor({
  ...retry,
  retryableDecider: (attempt, status) => {
    const code: number = status.code;
    return retry.retryableDecider(attempt, status) && (code !== GRPC.UNAVAILABLE || attempt < ATTEMPTS_WITHOUT_SERVER);
  },
});

/** Waiting for a result outlasts a restart of the server. */
const retryCall: typeof patient = (options, next) => {
  const isWait = /\/(?:Poll|GetWorkflowExecutionHistory)/.test(options.method_definition.path);
  return (isWait ? patient : impatient)(options, guardRetries(next));
};

type NextCall = Parameters<typeof patient>[1];

/** The SDK retries from a timer. If the connection has been closed by then, its exception would end the process. */
function guardRetries(next: NextCall): NextCall {
  let tries = 0;
  return (options) => {
    tries += 1;
    try {
      return next(options);
    } catch (error) {
      if (tries === 1) throw error;
      return CLOSED_CALL;
    }
  };
}

// A retry only uses these members.
const CLOSED_CALL = {
  start: (metadata, listener) =>
    listener?.onReceiveStatus?.({ code: GRPC.CANCELLED, details: 'The connection was closed', metadata }),
  sendMessage(_message) {},
  halfClose() {},
} as ReturnType<NextCall>;

export async function connectToTemporal(
  options: ConnectionOptions,
  namespace = 'default',
  extensions?: Extensions,
): Promise<TemporalConnection> {
  const connection = await Connection.connect({
    interceptors: [retryCall],
    ...options,
    channelArgs: { ...LARGE_ANSWERS, ...options.channelArgs },
    connectTimeout: CONNECT_WITHIN_MS,
  });
  return {
    client: new Client({ connection, namespace, ...extensions?.options }),
    connection,
    namespace,
    async close() {
      await connection.close();
      await extensions?.traces?.flush();
    },
  };
}
