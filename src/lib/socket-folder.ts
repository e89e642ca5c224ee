import { mkdtemp, realpath } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

// The path of a socket may have about 100 bytes, and programs add folders of their own.
const MAX_BYTES = 24;

/** Creates a private temporary folder whose path is short enough for Unix sockets. */
export async function createSocketFolder(prefix: string): Promise<string> {
  const parent = Buffer.byteLength(tmpdir()) > MAX_BYTES ? '/tmp' : tmpdir();
  return realpath(await mkdtemp(path.join(parent, prefix)));
}
