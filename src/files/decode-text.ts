/** Thrown for a file in another encoding than UTF-8. */
export class WrongEncoding extends Error {
  constructor(name: string) {
    super(`${name} is not UTF-8 text; save it as UTF-8`);
  }
}

/** Returns the text of a file, without its byte order mark. Throws {@link WrongEncoding}. */
export function decodeTextFile(name: string, bytes: Uint8Array): string {
  return requireText(name, () => new TextDecoder('utf-8', { fatal: true }).decode(bytes));
}

/** Like {@link decodeTextFile}, for a file of any size. */
export async function* decodeTextStream(name: string, chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  for await (const chunk of chunks) yield requireText(name, () => decoder.decode(chunk, { stream: true }));
  yield requireText(name, () => decoder.decode());
}

function requireText(name: string, decode: () => string): string {
  let text: string;
  try {
    text = decode();
  } catch (error) {
    throw error instanceof TypeError ? new WrongEncoding(name) : error;
  }
  // UTF-16 without a byte order mark can be valid UTF-8, with a NUL beside each letter.
  if (text.includes('\0')) throw new WrongEncoding(name);
  return text;
}
