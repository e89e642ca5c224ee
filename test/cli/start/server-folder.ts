import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { planStart, type ServerStartOptions } from '../../../src/cli/start/plan.ts';
import { readConfig } from '../../../src/config/config.ts';
import { saveServerFile } from '../../../src/config/server-file.ts';

export const PUBLIC_URL = 'https://mandate.example.org';

/** A data folder for the parts of `mandate start` that need no process. */
export function createServerFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'mandate-start-'));
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => {
    stderr.mockRestore();
    rmSync(folder, { recursive: true });
  });
  return {
    folder,
    printed: () => stderr.mock.calls.map(([text]) => String(text)).join(''),
    config: (env = {}) => readConfig({ MANDATE_DATA: folder, ...env }),
    write: (name: string, text = '') => {
      const file = join(folder, name);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
      return file;
    },
    /** Plans a start, and saves what the folder remembers of it. */
    async plan(options: Partial<ServerStartOptions> = { url: PUBLIC_URL }, env = {}) {
      const plan = await planStart({ backup: true, ...options }, { MANDATE_DATA: folder, ...env });
      saveServerFile(folder, plan.server);
      return plan;
    },
  };
}
