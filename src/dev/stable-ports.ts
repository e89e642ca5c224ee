import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BadConfiguration } from '../config/configuration-errors.ts';
import { replaceFile } from '../files/replace-file.ts';
import { findFreePorts, isFreePort } from './temporal-server.ts';

type Ports = Partial<Record<string, number>>;

const PORTS_FILE = 'ports.json';
// Temporal outlives a killed Mandate for a moment.
const RELEASED_WITHIN_MS = 5_000;
const POLL_MS = 100;

/**
 * Returns a free port for each name. Uses the ports of the last start if they are still free, so that exported
 * addresses and bookmarks keep working.
 */
export async function reserveStablePorts<Name extends string>(
  dataFolder: string,
  names: readonly Name[],
): Promise<Record<Name, number>> {
  const before = await readPorts(dataFolder);
  const ports = await Promise.all(
    names.map(async (name) => {
      const port = before[name];
      if (port !== undefined && (await isFreePort(port))) return [name, port] as const;
      const [other] = await findFreePorts(1);
      return [name, other] as const;
    }),
  );
  const kept = Object.fromEntries(ports) as Record<Name, number>;
  savePorts(dataFolder, { ...before, ...kept });
  return kept;
}

/** Returns the chosen port, or else that of the last start. Throws if it's taken. Only a first start picks any free port. */
export async function reserveFixedTemporalPort(dataFolder: string, chosen: number | undefined): Promise<number> {
  const before = await readPorts(dataFolder);
  const port = chosen ?? before['temporal'];
  if (port === undefined) return (await reserveStablePorts(dataFolder, ['temporal'])).temporal;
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

async function readPorts(dataFolder: string): Promise<Ports> {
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
