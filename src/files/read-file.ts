import { closeSync, constants, openSync, readSync, statSync } from 'node:fs';
import { expandHome } from './home.ts';
import { createLineSplitter } from './line-splitter.ts';

const MAX_BYTES = 16_000_000;
const CHUNK_BYTES = 65_536;
// A shell passes `<(command)` and standard input under these names.
const SHELL_PIPE = /^\/(?:dev\/stdin|(?:dev|proc\/self)\/fd\/\d+)$/;

/** Thrown for a path that exists but must not be read. The message is the second half of a sentence. */
export class RefusedFile extends Error {}

/** Returns the content of a file. Throws {@link RefusedFile} for a folder, device, pipe, socket or larger file. */
export function readRegularFile(file: string, maxBytes = MAX_BYTES): Buffer {
  requireRegularFile(file);
  // Files of the kernel look regular, and some of them wait for data.
  return readLimited(file, constants.O_RDONLY | constants.O_NONBLOCK, maxBytes);
}

/** Returns the content of a file that a user has named. Accepts `~`, and the pipes that a shell passes. */
export function readUserFile(file: string, maxBytes = MAX_BYTES): Buffer {
  if (SHELL_PIPE.test(file)) return readLimited(file, constants.O_RDONLY, maxBytes);
  return readRegularFile(expandHome(file), maxBytes);
}

/** Like {@link readUserFile}, but reads standard input for `-`. */
export async function readFileOrInput(file: string, maxBytes = MAX_BYTES): Promise<Buffer> {
  if (file !== '-') return readUserFile(file, maxBytes);
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxBytes) throw refuseSize(maxBytes);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Returns the path of a user's file that is safe to stream, whatever its size. Throws {@link RefusedFile}. */
export function toStreamablePath(file: string): string {
  if (!SHELL_PIPE.test(file)) requireRegularFile(expandHome(file));
  return expandHome(file);
}

/** Yields the lines of a regular file of any size, from the byte `start`. A line that is too long for the memory is empty. */
export function* readLines(file: string, start = 0): Generator<string> {
  requireRegularFile(file);
  const descriptor = openSync(file, 'r');
  try {
    const splitter = createLineSplitter(MAX_BYTES);
    for (let position = start; ;) {
      // The splitter keeps a reference to the chunk.
      const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      const count = readSync(descriptor, chunk, { position });
      if (count === 0) break;
      position += count;
      for (const { bytes } of splitter.push(chunk.subarray(0, count))) yield bytes.toString();
    }
    for (const { bytes } of splitter.end()) yield bytes.toString();
  } finally {
    closeSync(descriptor);
  }
}

/** Returns why a file was not read, as the second half of a sentence. */
export function describeReadError(error: unknown): string {
  return error instanceof RefusedFile ? error.message : 'cannot be read';
}

function requireRegularFile(file: string): void {
  const stats = statSync(file);
  if (!stats.isFile()) throw new RefusedFile(stats.isDirectory() ? 'is a folder' : 'is not a regular file');
}

function refuseSize(maxBytes: number): RefusedFile {
  const limit = maxBytes < 1_000_000 ? `${maxBytes / 1_000} KB` : `${maxBytes / 1_000_000} MB`;
  return new RefusedFile(`is larger than ${limit}`);
}

function readLimited(file: string, flags: number, maxBytes: number): Buffer {
  const descriptor = openSync(file, flags);
  try {
    const chunks: Buffer[] = [];
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    for (let size = 0; size <= maxBytes;) {
      const count = readSync(descriptor, chunk);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(chunk.subarray(0, count)));
      size += count;
    }
    throw refuseSize(maxBytes);
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the text of a settings file that need not exist, or an empty text for anything that cannot be read. */
export function readOptionalText(file: string): string {
  try {
    // Not fatal, because one stray byte must not hide a setting that its own program still reads.
    return new TextDecoder().decode(readRegularFile(file));
  } catch {
    return '';
  }
}
