import { decodeTextFile } from '../files/decode-text.ts';
import { readUserFile, RefusedFile } from '../files/read-file.ts';
import { parseYaml, type ParsedYaml } from '../files/yaml.ts';
import {
  createFault,
  describeSchemaType,
  describeUnknownField,
  joinFaultLines,
  listDetailedFaults,
  formatPath,
  type DetailedFault,
  type Fault,
} from '../contract/issues.ts';
import { FIELDS, Pipeline, type InputSpec } from '../contract/run/pipeline.ts';
import { InvalidJson, parseJsonWithUniqueNames } from '../contract/strict-json.ts';
import { errorMessage } from '../contract/text.ts';
import { suggestFieldName, suggestFieldLocation } from './misplaced-field.ts';
import { ExpandedPipeline, isShortForm, ShortPipeline } from '../contract/run/short-pipeline.ts';

// Each run's copy goes into its Temporal history, and parsing more would take seconds.
const MAX_FILE_BYTES = 500_000;

/** Thrown for a file without a valid pipeline. The message has one line per mistake, with its location. */
export class InvalidPipelineFile extends Error {
  override readonly name = 'InvalidPipelineFile';
  readonly faults: readonly Fault[];

  constructor(message: string, faults: readonly Fault[] = [], options?: ErrorOptions) {
    super(message, options);
    this.faults = faults;
  }
}

/** Reads YAML, or JSON if the file name ends in .json. Throws {@link InvalidPipelineFile}. */
export async function readPipelineFile(file: string): Promise<ParsedYaml> {
  const bytes = readPipelineBytes(file);
  try {
    const text = decodeTextFile(file, bytes);
    if (/\.json$/i.test(file)) parseJsonWithUniqueNames(text);
    const read = parseYaml(file, text);
    if (read.value !== null) return read;
  } catch (cause) {
    const isPlaced = !(cause instanceof InvalidJson);
    const message = isPlaced ? errorMessage(cause) : `${file}:${/^\d/.test(cause.message) ? '' : ' '}${cause.message}`;
    throw new InvalidPipelineFile(message, [], { cause });
  }
  throw new InvalidPipelineFile(`${file}: the file is empty. Create an example with: mandate new NAME`);
}

function readPipelineBytes(file: string): Uint8Array {
  try {
    return readUserFile(file, MAX_FILE_BYTES);
  } catch (cause) {
    const code = cause instanceof Error && 'code' in cause ? cause.code : '';
    const why =
      code === 'ENOENT'
        ? 'file not found'
        : cause instanceof RefusedFile
          ? cause.message
          : `the file cannot be read (${String(code)})`;
    const message = `${file}: ${why}. Pass a pipeline file in YAML or JSON.`;
    throw new InvalidPipelineFile(message, [createFault(['PIPELINE'], why)], { cause });
  }
}

type PipelineOrFaults =
  { readonly pipeline: Pipeline; readonly faults?: never } | { readonly faults: readonly Fault[] };

/** Parses a pipeline and checks that its values keep their written form. */
export function parsePipeline(source: ParsedYaml): PipelineOrFaults {
  const { data: pipeline, error } = ExpandedPipeline.safeParse(source.value);
  const faults =
    error === undefined
      ? findValuesChangedByParsing(source, pipeline)
      : listDetailedFaults(error, source.value, FIELDS);
  if (pipeline !== undefined && faults.length === 0) return { pipeline };
  return {
    faults: faults.map((fault) => createFault(['pipeline', ...fault.segments], addFixToMessage(source, fault))),
  };
}

function addFixToMessage(source: ParsedYaml, fault: DetailedFault): string {
  const { segments, message, field } = fault;
  if (field !== undefined) {
    const schema = isShortForm(source.value) ? ShortPipeline : Pipeline;
    const location = suggestFieldLocation(schema, source.value, segments);
    if (location !== undefined || field !== 'misspelled') return location ?? message;
    // The suggestion may be a field of another section.
    return describeUnknownField(suggestFieldName(schema, source.value, segments));
  }
  const written = source.getNonTextSource(segments);
  if (written === undefined) return message;
  // A variable has several types, of which text is the usual one.
  const isVariable = segments.length === 2 && segments[0] === 'variables' && fault.expected === 'union';
  const expected = isVariable ? 'string' : (fault.expected ?? '');
  if (/^(?:|~|null)$/i.test(written)) {
    const isFillable = ['string', 'array', 'object', 'record'].includes(expected);
    return isFillable ? `the field is empty; write ${describeSchemaType(expected)}, or remove the field` : message;
  }
  if (expected !== 'string') return message;
  return `the value must be text, given ${written}; quote the value: "${written}"`;
}

/** Finds values that would lose their written form: a version 1.10 would become 1.1, and True would become true. */
function findValuesChangedByParsing(source: ParsedYaml, { inputs, variables }: Pipeline): Fault[] {
  const data = [
    ...Object.entries(variables).map(([name, value]) => ({ path: ['variables', name], value, spec: undefined })),
    ...Object.entries(inputs).flatMap(([name, spec]) => listLiterals(spec, ['inputs', name])),
  ];
  return data.flatMap(({ path, value, spec }) =>
    findUndeclaredScalars(value, spec, path).flatMap(({ at, value: read }) => {
      const written = source.getNonTextSource(at) ?? String(read);
      if (written === String(read)) return [];
      return [createFault(at, `the value ${written} would become ${read}; quote the value: "${written}"`)];
    }),
  );
}

type Path = readonly (string | number)[];
interface Data {
  readonly path: Path;
  readonly value: unknown;
  readonly spec: InputSpec | undefined;
}

function listLiterals(spec: InputSpec, path: Path): Data[] {
  const { default: value, choices = [], entries, fields = {} } = spec;
  return [
    { path: [...path, 'default'], value, spec },
    ...choices.map((choice, index) => ({ path: [...path, 'choices', index], value: choice, spec })),
    ...(entries === undefined ? [] : listLiterals(entries, [...path, 'entries'])),
    ...Object.entries(fields).flatMap(([name, its]) => listLiterals(its, [...path, 'fields', name])),
  ];
}

/** Finds numbers and booleans in data, except those declared as such, where 0.50 means 0.5. */
function findUndeclaredScalars(
  value: unknown,
  spec: InputSpec | undefined,
  at: Path,
): { readonly at: Path; readonly value: number | boolean }[] {
  if (typeof value === 'number' || typeof value === 'boolean')
    return (spec?.type === 'integer' ? 'number' : spec?.type) === typeof value ? [] : [{ at, value }];
  if (Array.isArray(value))
    return value.flatMap((each, index) => findUndeclaredScalars(each, spec?.entries, [...at, index]));
  return typeof value === 'object' && value !== null
    ? Object.entries(value).flatMap(([name, each]) => findUndeclaredScalars(each, spec?.fields?.[name], [...at, name]))
    : [];
}

/** Returns one line per mistake, with its location in the file or on the command line. */
export function describeFirstPipelineFaults(file: string, source: ParsedYaml, faults: readonly Fault[]): string {
  return joinFaultLines(
    file,
    faults.map((each) => `${formatOrigin(file, source, each)}: ${each.message}`),
  );
}

// The options for fields of a run or a schedule that are not in the pipeline file.
const OPTIONS: Readonly<Partial<Record<string, string>>> = {
  requester: '--as',
  name: '--name',
  cron: '--cron',
  timeZone: '--time-zone',
};

function formatOrigin(file: string, source: ParsedYaml, { segments: [head, ...rest] }: Fault): string {
  if (head === 'inputs') return `--input ${formatPath(rest)}`;
  const option = OPTIONS[head ?? ''];
  if (option !== undefined) return option;
  const place = `${file}:${source.locate(rest)}`;
  return rest.length === 0 ? place : `${place}: ${formatPath(rest)}`;
}
