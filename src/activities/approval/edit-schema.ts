import { isDeepStrictEqual } from 'node:util';
import { formatPath, summarizeFaults } from '../../contract/issues.ts';
import type { JsonObject } from '../../contract/json.ts';
import { errorMessage } from '../../contract/text.ts';
import type { JsonSchemaReader, SchemaIssue } from '../../lib/json-schema/read.ts';
import { findChanges } from '../../policy/call/call-request.ts';
import { isRecord } from '../../values/own-value.ts';

/** Returns why an MCP tool's input schema refuses an edit of the `given` arguments, or undefined. */
export type SchemaCheck = (given: JsonObject, edited: JsonObject) => string | undefined;

/** Loads the validator on demand, because that's slow and few calls are edited. */
export async function loadSchemaCheck(inputSchema: JsonObject | undefined): Promise<SchemaCheck | undefined> {
  if (inputSchema === undefined) return undefined;
  const { readToolSchema } = await import('../../lib/json-schema/tool-schema.ts');
  return (given, edited) => {
    const changed = Object.keys(findChanges(given, edited) ?? {});
    if (changed.length === 0) return undefined;
    let reader: JsonSchemaReader;
    try {
      reader = readToolSchema(admitGiven(inputSchema, given));
    } catch (error) {
      return `the change can't be checked, because the tool's input schema is invalid (${errorMessage(error)})`;
    }

    // The relay leaves the agent's own arguments to the server, so an approver only answers for what they've changed.
    const earlier = listIssues(reader, given);
    const isFromEdit = (issue: SchemaIssue): boolean =>
      changed.includes(issue.path[0] ?? '') || !earlier.some((each) => isDeepStrictEqual(each, issue));
    const issues = listIssues(reader, edited).filter(isFromEdit);
    if (issues.length === 0) return undefined;
    const faults = issues.map(({ path, message }) => ({ path: formatPath(path), segments: path, message }));
    return `the tool doesn't accept this change (${summarizeFaults(faults)})`;
  };
}

/** The reader refuses fields that a schema doesn't list. An approver may still edit one that the agent has passed. */
function admitGiven(schema: JsonObject, given: JsonObject): JsonObject {
  const { properties = {}, additionalProperties, unevaluatedProperties } = schema;
  if (!isRecord(properties) || additionalProperties !== undefined || unevaluatedProperties !== undefined) return schema;
  const anything = Object.fromEntries(Object.keys(given).map((name) => [name, {}]));
  return { ...schema, properties: { ...anything, ...properties } };
}

function listIssues(reader: JsonSchemaReader, input: JsonObject): SchemaIssue[] {
  const parsed = reader.parse(input);
  return 'issues' in parsed ? parsed.issues : [];
}
