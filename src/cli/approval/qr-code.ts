import { renderUnicodeCompact } from 'uqr';

// A longer text needs a code that is too large for a terminal.
const MAX_BYTES = 106;

/** Draws a text as a QR code, black on white in every terminal theme. Returns undefined if the text is too long. */
export function drawQrCode(text: string): string | undefined {
  if (Buffer.byteLength(text) > MAX_BYTES) return undefined;
  const lines = renderUnicodeCompact(text, { ecc: 'L', border: 2, invert: true }).split('\n');
  return lines.map((line) => `\u001b[30;107m${line}\u001b[0m`).join('\n');
}
