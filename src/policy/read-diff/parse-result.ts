import { REDACTED, redactSecrets } from '../../values/secrets.ts';
import { omitMarks } from './marked-data.ts';
import { parseReadData } from './parse-data.ts';
import { parseReadTable } from './parse-table.ts';
import type { ParsedResult, ReadValue } from './value.ts';

export function parseReadResult(result: string): ParsedResult | undefined {
  const text = omitMarks(result);
  return parseReadData(text) ?? parseReadTable(text);
}

/** Only parsing reveals which values are under a name such as `password`. Other results keep their format. */
export function redactReadResult(text: string): string {
  const parsed = parseReadResult(text);
  if (!parsed?.value.key.includes(REDACTED)) return redactSecrets(omitMarks(text));
  return [writeValue(parsed.value), redactSecrets(parsed.rest)].filter(Boolean).join('\n');
}

/** Writes JSON, apart from literals that JSON doesn't have. Unlike a value's key, it keeps the order of fields. */
function writeValue(value: ReadValue): string {
  switch (value.kind) {
    case 'string':
    case 'literal':
      return value.key;
    case 'encoded':
      return JSON.stringify(writeValue(value.content));
    case 'list':
      return `[${value.items.map(writeValue).join(',')}]`;
    case 'record':
      return `{${Array.from(value.fields, ([name, field]) => `${JSON.stringify(name)}:${writeValue(field)}`).join(',')}}`;
  }
}
