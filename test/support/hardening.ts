import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';

/** Writes a configuration file with these limits for `MANDATE_CONFIG`. All other layers are off. */
export async function hardening(
  layers: object,
  alerts = ['log'],
): Promise<{ readonly env: Record<string, string>; remove(): Promise<void> }> {
  const folder = await mkdtemp(path.join(os.tmpdir(), 'mandate-hardening-'));
  const file = path.join(folder, 'mandate.yaml');
  const off = { cooldown: null, hourlyCap: null, breaker: null, thermal: null };
  await writeFile(file, JSON.stringify({ alerts, hardening: { ...off, ...layers } }));
  return { env: { MANDATE_CONFIG: file }, remove: () => rm(folder, { recursive: true }) };
}
