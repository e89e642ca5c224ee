const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;

/** A line without its line ending. Only the beginning of a line that is too long is kept. */
export interface OutputLine {
  /** Counted from 1. */
  readonly number: number;
  readonly bytes: Buffer;
  readonly tooLong: boolean;
}

export interface LineSplitter {
  /** Returns the lines that a chunk completes, and a line as soon as it is too long. */
  push(chunk: Buffer): Iterable<OutputLine>;
  /** Returns the last line if the stream ended without a newline. */
  end(): Iterable<OutputLine>;
}

/**
 * Splits bytes into lines ended by LF or CR LF. A line longer than `maxBytes` is returned immediately with its first
 * `keptBytes`; its rest is dropped.
 */
export function createLineSplitter(maxBytes: number, keptBytes = 0): LineSplitter {
  let number = 1;
  let pieces: Buffer[] = [];
  let length = 0;
  let dropping = false;

  function* push(chunk: Buffer): Iterable<OutputLine> {
    let from = 0;
    while (from < chunk.length) {
      const newline = chunk.indexOf(NEWLINE, from);
      const to = newline === -1 ? chunk.length : newline;
      if (!dropping) yield* appendPiece(chunk.subarray(from, to));
      if (newline === -1) return;
      if (!dropping) yield takeBufferedLine(false);
      dropping = false;
      number += 1;
      from = newline + 1;
    }
  }

  function* appendPiece(piece: Buffer): Iterable<OutputLine> {
    pieces.push(piece);
    length += piece.length;
    if (length <= maxBytes) return;
    dropping = true;
    yield takeBufferedLine(true);
  }

  function takeBufferedLine(tooLong: boolean): OutputLine {
    const bytes = Buffer.concat(pieces, tooLong ? keptBytes : length);
    pieces = [];
    length = 0;
    return { number, bytes: bytes.at(-1) === CARRIAGE_RETURN ? bytes.subarray(0, -1) : bytes, tooLong };
  }

  function* end(): Iterable<OutputLine> {
    if (length > 0) yield takeBufferedLine(false);
  }

  return { push, end };
}

/** Yields the lines of a stream. `readline` would also split at U+2028, which JSON leaves unescaped. */
export async function* streamLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  const splitter = createLineSplitter(Infinity);
  for await (const chunk of chunks) for (const { bytes } of splitter.push(Buffer.from(chunk))) yield bytes.toString();
  for (const { bytes } of splitter.end()) yield bytes.toString();
}
