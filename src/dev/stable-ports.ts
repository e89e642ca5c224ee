import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BadConfiguration } from '../config/configuration-errors.ts';
import { replaceFile } from '../files/replace-file.ts';
import { retry } from '../lib/retry.ts';
import { findLastingPort } from './lasting-port.ts';
import { isFreePort } from './temporal-server.ts';

type Ports = Partial<Record<string, number>>;

const PORTS_FILE = 'ports.json';
// Temporal outlives a killed Mandate for a moment.
const RELEASED_WITHIN_MS = 5_000;
const POLL_MS = 100;
const START_ATTEMPTS = 3;
// Only people use the Temporal UI's port, and each start prints it.
const RELIED_ON = [
  { name: 'temporal', user: 'Temporal', advice: 'Update TEMPORAL_ADDRESS wherever you have set it.' },
  { name: 'page', user: 'the web UI', advice: 'Update your bookmarks, and MANDATE_URL wherever you have set it.' },
];

/**
 * Returns a free port for each name. Uses the ports of the last start if they are still free, so that exported
 * addresses and bookmarks keep working.
 */
export async function reserveStablePorts<Name extends string>(
  dataFolder: string,
  names: readonly Name[],
): Promise<Record<Name, number>> {
  const before = await readSavedPorts(dataFolder);
  const ports = await Promise.all(
    names.map(async (name) => {
      const port = before[name];
      if (port !== undefined && (await isFreePort(port))) return [name, port] as const;
      return [name, await findLastingPort()] as const;
    }),
  );
  const kept = Object.fromEntries(ports) as Record<Name, number>;
  savePorts(dataFolder, { ...before, ...kept });
  return kept;
}

/** Repeats `start`, which reserves its ports, if another program takes one of them before the server listens. */
export function retryIfPortTaken<T>(start: () => Promise<T>): Promise<T> {
  return retry(start, { retries: START_ATTEMPTS - 1, minTimeout: 0, shouldRetry: isPortTaken });
}

function isPortTaken(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return (error as NodeJS.ErrnoException).code === 'EADDRINUSE' || isPortTaken(error.cause);
}

/** Returns a line for each port that others rely on, and that has changed since `before`. */
export async function describeMovedPorts(dataFolder: string, before: Ports): Promise<string[]> {
  const now = await readSavedPorts(dataFolder);
  return RELIED_ON.filter(({ name }) => before[name] !== undefined && before[name] !== now[name]).map(
    ({ name, user, advice }) => `Port ${before[name]} is in use, so ${user} has moved to port ${now[name]}. ${advice}`,
  );
}

/** Saves a port that the user has chosen, or that their workers are configured with. Throws if it's taken. */
export async function reserveFixedTemporalPort(dataFolder: string, port: number): Promise<number> {
  const before = await readSavedPorts(dataFolder);
  const giveUpAt = Date.now() + RELEASED_WITHIN_MS;
  while (!(await isFreePort(port))) {
    if (Date.now() > giveUpAt) {
      throw new BadConfiguration(
        `The embedded Temporal can't listen on its port, ${port}. Stop the program that uses it, or choose another with --temporal-port and update TEMPORAL_ADDRESS for your workers and clients.`,
      );
    }
    await sleep(POLL_MS);
  }
  savePorts(dataFolder, { ...before, temporal: port });
  return port;
}

export async function readSavedPorts(dataFolder: string): Promise<Ports> {
  try {
    return JSON.parse(await readFile(path.join(dataFolder, PORTS_FILE), 'utf8')) as Ports;
  } catch {
    // The file is missing or truncated.
    return {};
  }
}

function savePorts(dataFolder: string, ports: Ports): void {
  replaceFile(path.join(dataFolder, PORTS_FILE), JSON.stringify(ports), { flush: true });
}
