import { renameSync, writeFileSync } from 'node:fs';

/** Replaces a file in one step, so that no reader sees a part of it. Only this user can read it. */
export function replaceFile(file: string, content: string | Uint8Array, { flush = false, mode = 0o600 } = {}): void {
  const staging = `${file}.${process.pid}.tmp`;
  writeFileSync(staging, content, { mode, flush });
  renameSync(staging, file);
}
