import { chmod, opendir, rm } from 'node:fs/promises';
import path from 'node:path';

/** Deletes a folder, also with the read-only folders that some package managers leave. Follows no links. */
export async function removeFolder(folder: string): Promise<void> {
  try {
    await rm(folder, { recursive: true, force: true });
  } catch {
    await makeWritable(folder);
    await rm(folder, { recursive: true, force: true });
  }
}

async function makeWritable(folder: string): Promise<void> {
  await chmod(folder, 0o700);
  for await (const entry of await opendir(folder))
    if (entry.isDirectory()) await makeWritable(path.join(folder, entry.name));
}
