import { applyEdits, toArguments } from './arguments.ts';
import type { Call } from './call.ts';
import { findBrokenConstraint } from './constraints.ts';
import { listSteps, parseWithSchema, type Issue } from './schema.ts';
import { toText, type Fields } from './values.ts';

/** Returns why the tool must not get an approver's edits. They pass the same validation as the model's arguments. */
export async function checkEdits(call: Call, edits: Fields | undefined): Promise<string | undefined> {
  if (edits === undefined) return undefined;
  const explain = (what: string, why: string): string =>
    `an approver's changes ${JSON.stringify(edits)} ${what}: ${why.replace(/\.$/, '')}.`;
  try {
    const problem =
      (await findSchemaIssue(call, edits))?.message ??
      (await call.validateEdits?.(edits)) ??
      (await findBrokenConstraint(call.schema, edits));
    return problem && explain('are invalid', problem);
  } catch (error) {
    return explain('could not be validated', toText(error));
  }
}

async function findSchemaIssue({ input, schema }: Call, edits: Fields): Promise<Issue | undefined> {
  const issues = await listIssues(schema, applyEdits(input, edits));
  if (issues.length === 0) return undefined;
  const hasNamedArguments = toArguments(input) === input;
  const ofEdit = hasNamedArguments ? issues.find((issue) => concernsEdit(issue, edits)) : undefined;
  if (ofEdit !== undefined) return ofEdit;

  // The other arguments are parsed already, so a schema with a transform may refuse them even without the edit.
  const earlier = new Set((await listIssues(schema, input)).map(identify));
  return issues.find((issue) => !earlier.has(identify(issue)));
}

async function listIssues(schema: unknown, input: unknown): Promise<readonly Issue[]> {
  const { issues = [] } = await parseWithSchema(schema, JSON.parse(JSON.stringify(input)));
  return issues;
}

function concernsEdit(issue: Issue, edits: Fields): boolean {
  const [name] = listSteps(issue);
  return name === undefined || name in edits;
}

function identify(issue: Issue): string {
  return JSON.stringify([listSteps(issue), issue.message]);
}
