import type { JsonObject } from '../../contract/json.ts';
import { findClosestName } from '../../values/closest-name.ts';
import { PYDANTIC_LIMITS } from './dialects.ts';
import { findUnknownFormat, isFormatSpeltOut, SCHEMA_FORMATS } from './formats.ts';

/** Pydantic's restrictions without an equivalent, such as `gt` with a date. */
export const UNCHECKED_KEYWORDS = [...Object.keys(PYDANTIC_LIMITS), 'max_digits', 'decimal_places'];

/** Returns a clause for each restriction at one level of a schema that isn't enforced. */
export function describeUnchecked(schema: JsonObject, field: string): string[] {
  const keywords = [...UNCHECKED_KEYWORDS, 'contentSchema']
    .filter((keyword) => keyword in schema)
    .map((keyword) => `has the restriction "${keyword}", which Mandate can't check`);
  const problems = [...keywords, ...describePartialLimits(schema), ...describeUnknownFormat(schema)];
  return problems.map((problem) => `${field} ${problem}`);
}

/** Pydantic writes one limit for a whole union, but each keyword only applies to one type. */
function describePartialLimits(schema: JsonObject): string[] {
  const types = [schema['type']].flat();
  const keywords = Object.keys(schema);
  const onNumbers = keywords.filter((keyword) => /^(?:exclusive)?m(?:in|ax)imum$/i.test(keyword));
  const onText = ['min', 'max'].filter((end) => `${end}Length` in schema && !(`${end}Items` in schema));
  return [
    ...(types.includes('string') ? onNumbers : []).map((keyword) => `can be text, which "${keyword}" doesn't limit`),
    ...(types.includes('array') ? onText : []).map(
      (end) => `can be a list, which "${end}Length" doesn't limit. Add "${end}Items"`,
    ),
  ];
}

function describeUnknownFormat(schema: JsonObject): string[] {
  const format = findUnknownFormat(schema);
  if (format === undefined || isFormatSpeltOut(schema)) return [];
  const closest = findClosestName(format, Object.keys(SCHEMA_FORMATS));
  const advice =
    closest === undefined ? 'To enforce it, replace it with a "pattern"' : `The nearest format is "${closest}"`;
  return [`has the format "${format}", which Mandate can't check. ${advice}`];
}
