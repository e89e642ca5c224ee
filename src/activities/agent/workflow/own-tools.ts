// The library has no validator, so Mandate checks the model's calls of a workflow's own tools. The findings are part of
// the recorded reply, so a replay never depends on the validator's version.
import { ApplicationFailure } from '@temporalio/activity';
import type { ModelReply, ModelRequest } from '../../../contract/agent/model-call.ts';
import { createFault, summarizeFaults } from '../../../contract/issues.ts';
import { findLargeInteger } from '../../../contract/large-integer.ts';
import { errorMessage } from '../../../contract/text.ts';
import type { JsonSchemaReader } from '../../../lib/json-schema/read.ts';
import { truncate } from '../../../values/truncate.ts';

const MAX_PROBLEM_LENGTH = 1_000;

type Readers = ReadonlyMap<string, JsonSchemaReader>;

/** Loads the validator on demand, because that's slow and the built-in agent has no such tools. */
export async function readOwnTools({ tools, ownTools = [] }: ModelRequest): Promise<Readers> {
  const readers = new Map<string, JsonSchemaReader>();
  for (const { name, parameters } of tools.filter((tool) => ownTools.includes(tool.name))) {
    const { readToolSchema } = await import('../../../lib/json-schema/tool-schema.ts');
    try {
      readers.set(name, readToolSchema(parameters));
    } catch (error) {
      const problem = `The parameters of the tool ${name} aren't a valid JSON Schema: ${errorMessage(error)}`;
      throw ApplicationFailure.nonRetryable(problem);
    }
  }
  return readers;
}

export function markInvalidCalls(reply: ModelReply, readers: Readers): ModelReply {
  const calls = reply.calls.map((call) => {
    const reader = readers.get(call.name);
    const problem = reader && findProblem(call.input, reader);
    return problem === undefined ? call : { ...call, problem: truncate(problem, MAX_PROBLEM_LENGTH) };
  });
  return { ...reply, calls };
}

function findProblem(input: unknown, reader: JsonSchemaReader): string | undefined {
  // The loop refuses such a call itself.
  if (input === undefined) return undefined;
  const parsed = reader.parse(input);
  if ('issues' in parsed) return summarizeFaults(parsed.issues.map(({ path, message }) => createFault(path, message)));
  const large = findLargeInteger(input);
  return large && summarizeFaults([large]);
}
