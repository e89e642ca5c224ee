import type { Tool } from '@modelcontextprotocol/server';
import { findRepeatedName, listSchemaFields } from '../../../activity-kinds/schemas.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { readToolSchema } from '../../../lib/json-schema/tool-schema.ts';
import { createToolSchemas } from './arguments.ts';

/** The server refuses an ordinary call to such a tool. */
export function needsTask({ execution }: Tool): boolean {
  return execution?.taskSupport === 'required';
}

/** Returns why no call could ever pass a tool's schema, or undefined. Throws if the schema is invalid. */
export function explainUncallable(inputSchema: JsonObject): string | undefined {
  const reader = readToolSchema(inputSchema);
  const { type, properties = {}, required = [] } = reader.schema;
  if (![type].flat().includes('object'))
    return `its arguments must have the type "object", not ${JSON.stringify(type)}`;
  createToolSchemas(reader, []);

  const repeated = findRepeatedName(listSchemaFields(reader.schema));
  if (repeated !== undefined)
    return `its argument ${repeated} has nearly the same name as another one, so a server could take one for the other while the rules don't`;
  const forbidden = (required as string[]).find((name) => (properties as JsonObject)[name] === false);
  return forbidden && `it requires the argument ${forbidden}, but allows no value for it`;
}
