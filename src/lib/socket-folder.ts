import { mkdtemp, realpath } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

/**
 * Creates a private temporary folder for Unix sockets. It prefers /tmp, because the path of a socket may have only
 * about 100 bytes, and because each sandbox has a /tmp of its own, which keeps it from the sockets of other tasks.
 */
export async function createSocketFolder(prefix: string): Promise<string> {
  return realpath(await mkdtemp(path.join('/tmp', prefix)).catch(() => mkdtemp(path.join(tmpdir(), prefix))));
}
