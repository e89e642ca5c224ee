import { cpSync, mkdtempSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { built } from '../cli/support/built.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
// To try another version of the SDK, name the folder node_modules/@temporalio of its installation.
const SDK = process.env['TEST_TEMPORAL_SDK'] ?? join(ROOT, 'node_modules', '@temporalio');

/** Copies a program out of the checkout, and gives it the built package and Temporal's SDK. The caller removes it. */
export async function createApplication(source: string): Promise<string> {
  await built();
  const folder = mkdtempSync(join(tmpdir(), 'mandate-plugin-'));
  cpSync(source, folder, { recursive: true });
  cpSync(join(ROOT, 'dist', 'mandate-tools'), join(folder, 'node_modules', 'mandate-tools'), { recursive: true });
  symlinkSync(SDK, join(folder, 'node_modules', '@temporalio'));
  return folder;
}
