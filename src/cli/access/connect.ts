import type { Mandate } from '../../client.ts';
import { readConfig, type Config } from '../../config/config.ts';
import {
  findEnvironment,
  findPreparedEnvironment,
  hasTemporalDatabase,
  type TemporalEnvironment,
} from '../../dev/environment.ts';
import { getApiAccessRequiringToken } from './api.ts';
import { referToTeam } from './team-laptop.ts';
import { CommandError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { createFilteredReader } from '../../client/filtered-reader.ts';
import type { Reader } from '../../client/reader.ts';
import type { Read } from '../../contract/read-activities.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';

/** A client with its connection: a Temporal server or the API. */
export interface ConnectedClient {
  readonly mandate: Mandate;
  readonly environment: TemporalEnvironment | { readonly source: 'api'; readonly address: string };
  close(): Promise<void>;
}

/** Connects to the running server, or starts an embedded one that ends with this process. */
export async function connect(config: Config, onProgress: (line: string) => void): Promise<ConnectedClient> {
  const remote = await findApiSession(config);
  if (remote !== undefined) return remote;
  // Loading the embedded server's code takes long, and Mandate usually runs.
  const running = await findPreparedEnvironment(config, process.env);
  if (running !== undefined) return createSession(running, config);
  // Workers would carry out waiting actions without the limits and approval rules that were left out.
  if (config.ignored !== undefined) {
    throw new CommandError(
      'NoServer',
      "This command needs the server, which isn't running and can't start with invalid settings.",
      {
        hint: 'Fix the settings and try again. "mandate pause" and "mandate stop-all" work without the server.',
      },
    );
  }
  const { openEnvironment } = await import('../../dev/embedded-environment.ts');
  return createSession(await openEnvironment({ config, env: process.env, onProgress, onWait: printToStderr }), config);
}

/** Connects to the running server. Returns undefined if none is running. */
export async function connectToRunningServer(config: Config): Promise<ConnectedClient | undefined> {
  const remote = await findApiSession(config);
  if (remote !== undefined) return remote;
  const environment = await findEnvironment(config, process.env);
  return environment && createSession(environment, config);
}

/**
 * Runs a command on the running server, or starts an embedded one for existing data. Throws NothingHere without a
 * server and data; that error starts with `notFound`.
 */
export async function withMandate<T>(
  work: (mandate: Mandate, environment: ConnectedClient['environment']) => Promise<T>,
  notFound?: string,
  config = readConfig(process.env),
): Promise<T> {
  const session = (await connectToRunningServer(config)) ?? (await startServerWithExistingData(config, notFound));
  try {
    return await work(session.mandate, session.environment);
  } finally {
    await session.close();
  }
}

/** Runs a command whose runs outlast it, and so never starts an embedded server. */
export async function withPermanentServer(
  config: Config,
  work: (session: ConnectedClient) => Promise<void>,
): Promise<void> {
  const session = await connectToRunningServer(config);
  if (session === undefined) {
    throw new CommandError(
      'NoServer',
      'This command exits before its runs finish, so it needs a Temporal server that is already running.',
      { hint: 'Set TEMPORAL_ADDRESS, or start a server with: mandate dev' },
    );
  }
  try {
    await work(session);
  } finally {
    await session.close();
  }
}

async function startServerWithExistingData(config: Config, notFound: string | undefined): Promise<ConnectedClient> {
  requireTemporalData(config, notFound);
  return connect(config, () => undefined);
}

/** Throws NothingHere if no embedded server has ever run. */
export function requireTemporalData(config: Config, notFound = 'Nothing found'): void {
  if (hasTemporalDatabase(config)) return;
  referToTeam(config);
  const message = `${notFound}: Mandate has never run with the data folder ${config.dataFolder}.`;
  throw new CommandError('NothingHere', message, {
    hint: 'Start it with "mandate dev --detach". If it runs elsewhere, set MANDATE_DATA to its data folder, or MANDATE_URL or TEMPORAL_ADDRESS to its server.',
  });
}

async function findApiSession(config: Config): Promise<ConnectedClient | undefined> {
  const api = getApiAccessRequiringToken(config);
  if (api === undefined) return undefined;
  // Loading Temporal's client would take most of the time.
  const { createRemoteMandate } = await import('../../client/remote.ts');
  const environment = { source: 'api', address: api.url } as const;
  return { mandate: createRemoteMandate(api), environment, close: () => Promise.resolve() };
}

async function createSession(environment: TemporalEnvironment, { token }: Config): Promise<ConnectedClient> {
  // Loaded last: it is slow, and an embedded server can start meanwhile.
  const { createMandate } = await import('../../client.ts');
  const mandate = createMandate(environment.client, { token });
  const tokenId = token === undefined ? undefined : parsePersonalToken(token)?.id;
  return {
    mandate:
      tokenId === undefined ? mandate : { ...mandate, ...(await createTokenReader(environment, mandate, tokenId)) },
    environment,
    close: () => environment.close(),
  };
}

/** Returns a reader that only finds what the owner of a token may see. */
async function createTokenReader({ client }: TemporalEnvironment, mandate: Mandate, tokenId: string): Promise<Reader> {
  const { readRecords } = await import('../../client/read-from-worker.ts');
  const read: Read = (name, ...[input]) =>
    readRecords(client, 'readWithToken', { tokenId, name, input }) as Promise<never>;
  return createFilteredReader(read, mandate, () => Promise.resolve(true));
}
