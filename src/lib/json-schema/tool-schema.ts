import type { JsonObject } from '../../contract/json.ts';
import { findMisspelledArgument } from '../../values/misspelled-argument.ts';
import { readJsonSchema, type JsonSchemaReader } from './read.ts';

/** Reads the input schema of an MCP tool. Throws if it's invalid. Loading this module is slow. */
export function readToolSchema(inputSchema: JsonObject): JsonSchemaReader {
  const reader = readJsonSchema(inputSchema, { name: 'arguments', mode: 'lenient' });
  return {
    ...reader,
    parse(value) {
      const misspelled = findMisspelledArgument(value, reader.schema);
      if (misspelled === undefined) return reader.parse(value);
      return { issues: [{ path: [misspelled], message: "differs only in case from one of the tool's fields" }] };
    },
  };
}
