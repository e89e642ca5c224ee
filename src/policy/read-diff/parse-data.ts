import { tryParseJson } from '../../contract/json.ts';
import { REDACTED, redactSecrets } from '../../values/secrets.ts';
import {
  REDACTED_VALUE,
  namesSecret,
  toListValue,
  toRecordValue,
  toScalarValue,
  type ParsedResult,
  type ReadValue,
} from './value.ts';

// Each level copies the keys below it, so this keeps the time linear. Deeper data is compared as text.
const MAX_DEPTH = 32;
// The shortest line of a private key.
const MIN_KEY_LINE = 64;

const START = /^\s*[[{]/;
const SPACE = /\s*/y;
// The closing quote is optional, because a result may be cut off inside a string.
const STRING = /"((?:[^"\\\n]|\\.)*)("?)|'((?:[^'\\\n]|\\.)*)('?)/y;
// Also Python's `b'…'`, `UUID('…')` and `datetime.datetime(…, tzinfo=zoneinfo.ZoneInfo(key='UTC'))`.
const LITERAL = /[\w.+-]+(?:\((?:[^()\n]|\((?:[^()\n]|\([^()\n]*\))*\))*\)|'(?:[^'\\\n]|\\.)*')?|<[^<>\n]*>/y;
const WITHOUT_SECRET = new Set(['null', 'true', 'false', 'None', 'True', 'False']);

/** Parses and redacts JSON, JSON Lines or Python's notation, even if it's cut off. Returns undefined for other text. */
export function parseReadData(text: string): ParsedResult | undefined {
  if (!START.test(text)) return undefined;
  const parser = new DataParser(text, new Map());
  const values: ReadValue[] = [];
  do {
    const value = parser.readValue(0);
    if (value !== undefined) values.push(value);
  } while (!parser.hasStopped && parser.isAtContainer());
  const rest = parser.rest();
  const [first] = values;
  if (first === undefined) return undefined;
  // A listing that starts with "[FILE]" isn't a list. But as text, a record would show its secrets.
  if (rest.length > text.length / 10 && !values.some(({ key }) => key.includes(REDACTED))) return undefined;
  return { value: values.length === 1 ? first : toListValue(values, parser.hasStopped), rest };
}

class DataParser {
  /** Set at the first thing that it can't read. All open lists and records end there. */
  hasStopped = false;
  private position = 0;
  private readonly text: string;
  private readonly secretNames: Map<string, boolean>;

  constructor(text: string, secretNames: Map<string, boolean>) {
    this.text = text;
    this.secretNames = secretNames;
  }

  rest(): string {
    return this.text.slice(this.position).trim();
  }

  isAtContainer(): boolean {
    const next = this.peek();
    return next === '{' || next === '[';
  }

  readValue(depth: number): ReadValue | undefined {
    if (depth > MAX_DEPTH) return this.stop();
    const next = this.peek();
    if (next === '"' || next === "'") return this.readStringValue(depth);
    // Redacting the text has replaced a number.
    if (this.skip(REDACTED)) return REDACTED_VALUE;
    if (this.skip('{')) return this.readRecord(depth);
    if (this.skip('[')) return this.readList(']', depth);
    if (this.skip('(')) return this.readList(')', depth);
    const literal = this.match(LITERAL)?.[0];
    return literal === undefined ? this.stop() : toScalarValue('literal', literal);
  }

  private readList(end: string, depth: number): ReadValue {
    const items: ReadValue[] = [];
    while (!this.hasStopped && !this.skip(end)) {
      const item = this.readValue(depth + 1);
      if (item !== undefined) items.push(item);
      this.expectSeparator(end);
    }
    return toListValue(items, this.hasStopped);
  }

  private readRecord(depth: number): ReadValue {
    const fields = new Map<string, ReadValue>();
    while (!this.hasStopped && !this.skip('}')) {
      const start = this.position;
      const name = this.readString() ?? this.match(LITERAL)?.[0];
      // A repeated name would hide the first one's value.
      if (name === undefined || fields.has(name) || !this.skip(':')) {
        this.position = start;
        this.stop();
        break;
      }
      const value = this.readValue(depth + 1);
      // The text after the data starts with the name of a value that can't be read.
      if (value === undefined) this.position = start;
      else fields.set(name, this.isSecret(name, value) ? REDACTED_VALUE : value);
      this.expectSeparator('}');
    }
    return toRecordValue(fields, this.hasStopped);
  }

  private readStringValue(depth: number): ReadValue {
    const text = this.readString() ?? '';
    // A title such as "[WIP]" isn't data.
    if (START.test(text) && /["']/.test(text)) {
      const inner = new DataParser(text, this.secretNames);
      const content = inner.readValue(depth + 1);
      const isWhole = !inner.hasStopped || this.hasStopped;
      if (content !== undefined && isWhole && inner.rest() === '')
        return { kind: 'encoded', content, key: `"${content.key}` };
    }
    return toScalarValue('string', text);
  }

  private readString(): string | undefined {
    const found = this.match(STRING);
    if (found === undefined) return undefined;
    const source = found[1] ?? found[3] ?? '';
    const isClosed = Boolean(found[2] || found[4]);
    if (!isClosed) this.stop();
    // The whole text has been redacted, but an escape or a quote can hide where a secret starts.
    if (source.includes('\\')) return redactSecrets(decodeEscapes(source));
    return source.length < MIN_KEY_LINE ? source : redactSecrets(source);
  }

  private isSecret(name: string, value: ReadValue): boolean {
    if (WITHOUT_SECRET.has(value.key)) return false;
    const isSecret = this.secretNames.get(name) ?? namesSecret(name);
    this.secretNames.set(name, isSecret);
    return isSecret;
  }

  private expectSeparator(end: string): void {
    if (!this.hasStopped && !this.skip(',') && this.peek() !== end) this.stop();
  }

  private peek(): string {
    if (this.text.charAt(this.position) <= ' ') {
      SPACE.lastIndex = this.position;
      SPACE.test(this.text);
      this.position = SPACE.lastIndex;
    }
    return this.text.charAt(this.position);
  }

  private skip(expected: string): boolean {
    if (this.peek() !== expected[0] || !this.text.startsWith(expected, this.position)) return false;
    this.position += expected.length;
    return true;
  }

  private match(pattern: RegExp): RegExpExecArray | undefined {
    this.peek();
    pattern.lastIndex = this.position;
    const found = pattern.exec(this.text) ?? undefined;
    if (found !== undefined) this.position = pattern.lastIndex;
    return found;
  }

  private stop(): undefined {
    this.hasStopped = true;
    return undefined;
  }
}

/** Leaves an escape that JSON doesn't have as it is. */
function decodeEscapes(source: string): string {
  return source.replaceAll(/\\(?:u[0-9a-fA-F]{4}|["'\\/bfnrt])/g, (escape) =>
    escape === "\\'" ? "'" : String(tryParseJson(`"${escape}"`)),
  );
}
