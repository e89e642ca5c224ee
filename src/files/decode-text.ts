/**
 * Returns the text of a file in UTF-8, or in UTF-16 as some Windows programs write it. Throws an Error with the number
 * of the first line in another encoding.
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const encoding = detectEncoding(bytes);
  if (encoding !== 'utf-8' || isUtf8(bytes)) return new TextDecoder(encoding).decode(bytes);
  let line = 1;
  for (let start = 0, end = 0; end !== -1; start = end + 1, line += 1) {
    end = bytes.indexOf(0x0a, start);
    if (!isUtf8(bytes.subarray(start, end === -1 ? undefined : end))) break;
  }
  throw new Error(`line ${line} is not in UTF-8; save the file in UTF-8`);
}

/** Decodes a stream in the same encodings. Throws a TypeError for any other. */
export async function* decodeTextStream(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  // A pipe may deliver the two bytes that show the encoding one at a time.
  let start = new Uint8Array();
  for await (const chunk of chunks) {
    if (decoder !== undefined) yield decoder.decode(chunk, { stream: true });
    else if ((start = Buffer.concat([start, chunk])).length >= 2) {
      decoder = new TextDecoder(detectEncoding(start), { fatal: true });
      yield decoder.decode(start, { stream: true });
    }
  }
  yield decoder === undefined ? new TextDecoder().decode(start) : decoder.decode();
}

function detectEncoding([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  // Without a byte order mark, a zero byte beside the first character means UTF-16.
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && second !== undefined)) return 'utf-16be';
  return 'utf-8';
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch (error) {
    if (error instanceof TypeError) return false;
    throw error;
  }
}
