import type { Readable } from 'node:stream';
import { keepLastBytes } from '../../contract/text.ts';
import { waitAtMost } from '../../lib/wait.ts';
import { maskSecrets, type PassedSecret } from '../../policy/passed-secrets.ts';
import { redactSecrets } from '../../values/secrets.ts';

// How often to check whether a pipe is still used after its program has exited.
const SILENCE_MS = 500;

/**
 * Yields the chunks of a stream until it ends, or until the process has exited and nothing more arrives. A program
 * that left the group could otherwise keep the stream open forever.
 */
export async function* readChunks(stream: Readable, exited: Promise<unknown>): AsyncGenerator<Buffer> {
  let reading = true;
  let silent = false;
  let over = false;
  let watch: NodeJS.Timeout | undefined;
  void exited.then(destroyStreamWhenSilent);
  try {
    for await (const chunk of stream) {
      reading = false;
      yield chunk as Buffer;
      reading = true;
      silent = false;
    }
  } catch {
    // The stream was destroyed or interrupted. The chunks before are valid.
  } finally {
    over = true;
    clearInterval(watch);
  }

  function destroyStreamWhenSilent(): void {
    if (over) return;
    // Checks twice, so that a busy process has time to read pending data in between.
    watch = setInterval(() => {
      if (reading && silent) stream.destroy();
      silent = true;
    }, SILENCE_MS);
  }
}

// Programs that left the group may keep the output open.
const CLOSE_MS = 500;

/** The end of a program's output, with credentials redacted. */
export interface LogTail {
  /** Returns the output so far. */
  readTail(): string;
  /** Waits at most 500 ms for the end of the output, then returns it. */
  readFinalTail(): Promise<string>;
}

/** Reads output as it arrives and keeps the last `maxBytes`. */
export function keepLogTail(
  streams: readonly Readable[],
  maxBytes: number,
  secrets?: readonly PassedSecret[],
): LogTail {
  let chunks: Buffer[] = [];
  let length = 0;
  let isCut = false;

  const closed = streams.map(async (stream) => {
    stream.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      length += chunk.length;
      // Joins chunks only occasionally, so that output byte by byte is not copied each time.
      if (length > 4 * maxBytes) dropOldOutput();
    });
    // Interrupted output is no reason to fail.
    stream.on('error', () => undefined);
    await new Promise((resolve) => stream.once('close', resolve));
  });

  /** Keeps twice as much as needed, because a credential without its beginning would not be recognized. */
  function dropOldOutput(): void {
    isCut ||= length > 2 * maxBytes;
    chunks = [Buffer.concat(chunks).subarray(-2 * maxBytes)];
    length = chunks[0]?.length ?? 0;
  }

  function readTail(): string {
    dropOldOutput();
    const [all = Buffer.alloc(0)] = chunks;
    const firstLineEnd = all.indexOf('\n') + 1;
    const whole = isCut && firstLineEnd <= maxBytes ? all.subarray(firstLineEnd) : all;
    return keepLastBytes(redactSecrets(maskSecrets(whole.toString('utf8'), secrets)), maxBytes);
  }

  return {
    readTail,
    async readFinalTail() {
      await waitAtMost(Promise.all(closed), CLOSE_MS, undefined);
      return readTail();
    },
  };
}
