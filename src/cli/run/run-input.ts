import { runIdOf } from '../../contract/ids.ts';
import { createFault, joinFaultLines, listFaults, type Fault } from '../../contract/issues.ts';
import { RunContinuation } from '../../contract/run/run.ts';
import { errorMessage } from '../../contract/text.ts';
import { decodeTextFile } from '../../files/decode-text.ts';
import { describeReadError, readFileOrInput } from '../../files/read-file.ts';
import { MAX_YAML_BYTES, parseYaml, type ParsedYaml } from '../../files/yaml.ts';
import { validateRunRequest } from '../../policy/run/admission.ts';
import { validateNamedRunId } from '../../policy/run/named-start.ts';
import { validateRunWorkflowId } from '../../policy/run/run-id.ts';
import { invalidInput } from '../errors.ts';
import { omitNullFields } from '../../values/omit-null-fields.ts';
import { isNamedStart, NamedStart } from '../../contract/run/named-pipeline.ts';

const EXAMPLE = 'The input of a run has the form: { "pipeline": { ... }, "inputs": { ... }, "requester": "ana" }';

/**
 * Reads the input of `governedRun` from a file or standard input (`-`), without an earlier proof. Throws InvalidInput
 * if no worker would accept it under this id.
 */
export async function readRunInput(workflowId: string, file: string): Promise<object> {
  const wrongId = validateRunWorkflowId(workflowId);
  if (wrongId !== undefined) throw invalidInput(wrongId, { field: 'workflowId', given: workflowId });
  const name = file === '-' ? 'standard input' : file;
  const source = parseInputFile(name, await readInputFile(file));
  const { value } = source;
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw invalidInput(`${name}: the input must be one object.`, { field: 'file', hint: EXAMPLE });
  if ('stages' in value || 'workflow' in value)
    throw invalidInput(`${name}: this is a pipeline; put it into the field "pipeline".`, {
      field: 'file',
      hint: EXAMPLE,
    });
  const { requesterProof: _earlier, ...input } = omitNullFields(value) as { readonly requesterProof?: unknown };
  // Workers fill in the token's owner, whom only their database knows.
  const faults = listInputFaults({ requester: 'run.requester', ...input }, runIdOf(workflowId));
  if (faults.length === 0) return input;
  const lines = faults.map(({ path, segments, message }) => `${name}:${source.locate(segments)}: ${path}: ${message}`);
  throw invalidInput(joinFaultLines(name, lines), { field: faults[0]?.path });
}

async function readInputFile(file: string): Promise<Uint8Array> {
  try {
    return await readFileOrInput(file, MAX_YAML_BYTES);
  } catch (cause) {
    const why = (cause as NodeJS.ErrnoException).code === 'ENOENT' ? 'file not found' : describeReadError(cause);
    throw invalidInput(`${file}: ${why}. Pass the input of the run in JSON or YAML.`, { field: 'file', cause });
  }
}

function parseInputFile(name: string, bytes: Uint8Array): ParsedYaml {
  try {
    return parseYaml(name, decodeTextFile(name, bytes));
  } catch (cause) {
    throw invalidInput(errorMessage(cause), { field: 'file', cause });
  }
}

function listInputFaults(input: object, runId: string): readonly Fault[] {
  if (isNamedStart(input)) {
    const { error } = NamedStart.safeParse(input);
    if (error !== undefined) return listFaults(error, input);
    // A schedule's proof is for the ID without the time that Temporal appends.
    const wrongId = runId === input.pipeline ? undefined : validateNamedRunId(runId, input.pipeline, []);
    return wrongId === undefined ? [] : [createFault(['pipeline'], wrongId)];
  }
  if ('of' in input) {
    const { error } = RunContinuation.safeParse(input);
    return error === undefined ? [] : listFaults(error, input);
  }
  const admitted = validateRunRequest(input, runId);
  return admitted.ok ? [] : admitted.faults;
}
