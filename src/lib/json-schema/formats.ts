import { isIP } from 'node:net';
import type { Format } from 'ajv';
import { fullFormats } from 'ajv-formats/dist/formats.js';
import type { JsonObject } from '../../contract/json.ts';
import { compilePattern } from './patterns.ts';

type Check = (text: string) => boolean;

const { validate: isTime } = fullFormats['iso-time'] as { validate: Check };
const { validate: isDateTime } = fullFormats['iso-date-time'] as { validate: Check };
const isUri = fullFormats.uri as Check;
const isRegex = fullFormats.regex as Check;

const DURATION = /^-?P(?!$)(?:\d+Y)?(?:\d+M)?(?:\d+W)?(?:\d+D)?(?:T(?=\d)(?:\d+H)?(?:\d+M)?(?:\d+(?:[.,]\d+)?S)?)?$/;

// zod writes a pattern beside these, which is the whole check.
const SPELT_OUT = new Set(
  'base64 base64url cidrv4 cidrv6 cuid cuid2 e164 emoji ends_with hex includes ksuid lowercase mac nanoid starts_with ulid uppercase xid'.split(
    ' ',
  ),
);

/** Generators use the standard names for more than the RFCs allow, such as `time` for a local time. */
export const SCHEMA_FORMATS: Readonly<Record<string, Format>> = {
  ...fullFormats,
  time: (text) => isTime(addSeconds(text)),
  'date-time': (text) => isDateTime(addSeconds(text)),
  'zoned-time': fullFormats.time,
  'zoned-date-time': fullFormats['date-time'],
  duration: DURATION,
  uri: (text) => isUri(text) || isUri(encodeAfterHost(text)),
  regex: (text) => isRegex(text) || compilePattern(text) !== undefined,
  guid: fullFormats.uuid,
  ipvanyaddress: (text) => isIP(text) !== 0,
  // Any text is a path.
  path: true,
  ...Object.fromEntries([1, 3, 4, 5, 6, 7, 8].map((version) => [`uuid${version}`, createUuidFormat(version)])),
  ...Object.fromEntries([8, 16].map((bits) => [`int${bits}`, createIntegerFormat(-(2 ** (bits - 1)), bits)])),
  ...Object.fromEntries([8, 16, 32, 64].map((bits) => [`uint${bits}`, createIntegerFormat(0, bits)])),
};

/** Returns one level of a schema with the format that Ajv should check. */
export function selectCheckedFormat(schema: JsonObject): JsonObject {
  const { format, ...rest } = schema;
  if (findUnknownFormat(schema) !== undefined) return rest;
  // A local time can't be compared with a limit such as `formatMinimum`.
  const hasLimit = Object.keys(rest).some((keyword) => keyword.startsWith('format'));
  return hasLimit && (format === 'time' || format === 'date-time') ? { ...rest, format: `zoned-${format}` } : schema;
}

export function findUnknownFormat({ format }: JsonObject): string | undefined {
  return typeof format === 'string' && !Object.hasOwn(SCHEMA_FORMATS, format) ? format : undefined;
}

/** Returns whether a schema's pattern makes its format unnecessary. */
export function isFormatSpeltOut({ format, pattern, allOf }: JsonObject): boolean {
  return typeof format === 'string' && SPELT_OUT.has(format) && (pattern ?? allOf) !== undefined;
}

function addSeconds(text: string): string {
  return text.replace(/(?<=^|[t\s])\d\d:\d\d(?=$|[z+-])/i, '$&:00');
}

/** Allows `/wiki/Köln?ids[]=1`. The host stays ASCII, so that a rule about a host can't be evaded with another spelling. */
function encodeAfterHost(text: string): string {
  const [origin = text] = /^[^/?#]*\/\/[^/?#]+/.exec(text) ?? [];
  return origin + text.slice(origin.length).replaceAll(/[[\]{}|^]|(?!\p{ASCII})[\p{L}\p{M}\p{N}\p{P}\p{S}]/gu, '%20');
}

function createUuidFormat(version: number): RegExp {
  return new RegExp(`^[\\da-f]{8}-[\\da-f]{4}-${version}[\\da-f]{3}-[89ab][\\da-f]{3}-[\\da-f]{12}$`, 'i');
}

function createIntegerFormat(least: number, bits: number): Format {
  return {
    type: 'number',
    validate: (value: number) => Number.isInteger(value) && value >= least && value < least + 2 ** bits,
  };
}
