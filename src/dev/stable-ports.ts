import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { findFreePorts, isFreePort } from './temporal-server.ts';

/**
 * Returns a free port for each name. Uses the ports of the last start if they are still free, so that exported
 * addresses and bookmarks keep working.
 */
export async function reserveStablePorts<Name extends string>(
  dataFolder: string,
  names: readonly Name[],
): Promise<Record<Name, number>> {
  const file = path.join(dataFolder, 'ports.json');
  const before: Partial<Record<string, number>> = await readFile(file, 'utf8')
    .then((text) => JSON.parse(text) as Partial<Record<string, number>>)
    // The file is missing or truncated.
    .catch(() => ({}));
  const ports = await Promise.all(
    names.map(async (name) => {
      const port = before[name];
      if (port !== undefined && (await isFreePort(port))) return [name, port] as const;
      const [other] = await findFreePorts(1);
      return [name, other] as const;
    }),
  );
  const kept = Object.fromEntries(ports) as Record<Name, number>;
  await writeFile(file, JSON.stringify({ ...before, ...kept }), { mode: 0o600 });
  return kept;
}
