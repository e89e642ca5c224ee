import { isRecord } from '../../values/own-value.ts';
import type { Redact } from './credentials.ts';
import { changePacket, type Packet } from './message.ts';

// A PDF can consist of plain characters too.
const NOT_TEXT = /^(?:image|audio|video|font)\/|^application\/pdf\b/i;
const CONTROL_CHARACTER = /[^\P{Cc}\t\n\f\r]/u;
const BASE64 = /^[\w+/\s-]*=*\s*$/;

/** Returns a tool's answer in which each embedded file that is text, such as a CSV file, has `text` in place of `blob`. */
export function decodeTextBlobs(answer: Packet, redact: Redact): Packet {
  const content: unknown = answer.rpc.result?.['content'];
  if (!Array.isArray(content) || !content.some((part) => readBlob(part) !== undefined)) return answer;
  const decodePart = (part: unknown): unknown => {
    const { blob, ...resource } = readBlob(part) ?? {};
    const text = typeof blob === 'string' ? decodeText(blob, resource['mimeType']) : undefined;
    // Base64 has hidden any credentials from the first redaction.
    return text === undefined ? part : { type: 'resource', resource: { ...resource, text: redact(text) } };
  };
  return changePacket(answer, (rpc) => ({ ...rpc, result: { ...rpc.result, content: content.map(decodePart) } }));
}

function readBlob(part: unknown): Readonly<Record<string, unknown>> | undefined {
  const resource = isRecord(part) ? part['resource'] : undefined;
  return isRecord(resource) && typeof resource['blob'] === 'string' ? resource : undefined;
}

/** Many servers give every file the type `application/octet-stream`, so the bytes decide. */
function decodeText(blob: string, mimeType: unknown): string | undefined {
  const type = typeof mimeType === 'string' ? mimeType : '';
  if (NOT_TEXT.test(type) || !BASE64.test(blob)) return undefined;
  const bytes = Buffer.from(blob, 'base64');
  if (bytes.toString('latin1', 0, 5) === '%PDF-') return undefined;
  const text = listEncodings(bytes, type)
    .map((encoding) => tryDecode(bytes, encoding))
    .find((each) => each !== undefined);
  return text === undefined || CONTROL_CHARACTER.test(text) ? undefined : text;
}

function listEncodings(bytes: Buffer, type: string): string[] {
  const mark = bytes.toString('hex', 0, 2);
  if (mark === 'fffe') return ['utf-16le'];
  if (mark === 'feff') return ['utf-16be'];
  const declared = /;\s*charset="?([\w-]+)/i.exec(type)?.slice(1) ?? [];
  // Excel saves CSV files in the last one.
  return [...declared, 'utf-8', ...(/^text\//i.test(type) ? ['windows-1252'] : [])];
}

function tryDecode(bytes: Buffer, encoding: string): string | undefined {
  try {
    const decoder = new TextDecoder(encoding, { fatal: true });
    // Unless it streams, Node 20 reads windows-1252 as Latin-1, which has no euro sign.
    return decoder.decode(bytes, { stream: true }) + decoder.decode();
  } catch {
    return undefined;
  }
}
