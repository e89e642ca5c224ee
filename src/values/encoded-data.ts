// Anything shorter could be an ID or a signature that someone wants to compare.
const MIN_LENGTH = 300;

// Base64 or hexadecimal, on one line or wrapped as in an email.
const ENCODED_LINE = /^[\w+/-]*={0,2}$/;
const CHECKSUM = /^[\da-f]{64}$/;
// Paths and IDs joined by hyphens use the same characters, but people can read those.
const READABLE_PART = /[/_+-](?:[A-Za-z][a-z]{1,15}|[A-Z]{0,4}\d{2,12})(?=[/_+-])/g;
const MIN_WRAPPED_LINE = 60;
const IN_DATA_URL = new RegExp(String.raw`(?<=;base64,)([A-Za-z\d+/]{${MIN_LENGTH},}={0,2})`);

/** Returns whether a text is probably a file, and means nothing to a reader. */
export function isEncodedData(text: string): boolean {
  if (text.length < MIN_LENGTH) return false;
  const lines = text.replace(/\r?\n$/, '').split(/\r?\n/);
  if (lines.length > 1 && lines.every((line) => CHECKSUM.test(line))) return false;
  const width = lines[0]?.length ?? 0;
  const isWrapped = width >= MIN_WRAPPED_LINE && lines.slice(0, -1).every((line) => line.length === width);
  if (!isWrapped || !lines.every((line) => ENCODED_LINE.test(line))) return false;
  const readable = (text.match(READABLE_PART) ?? []).join('');
  return readable.length < text.length / 10;
}

/** Also finds the data of `data:` URLs, such as the images in an HTML email. */
export function splitEncodedData(text: string): { readonly text: string; readonly isEncoded: boolean }[] {
  if (isEncodedData(text)) return [{ text, isEncoded: true }];
  return text.split(IN_DATA_URL).map((part, index) => ({ text: part, isEncoded: index % 2 === 1 }));
}

export function describeEncodedData(text: string): string {
  return `Encoded data (${text.length.toLocaleString('en')} characters)`;
}
