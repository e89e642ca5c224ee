import { Ajv2020, type ErrorObject, type Options, type ValidateFunction } from 'ajv/dist/2020.js';
import { formatLimitDefinition } from 'ajv-formats/dist/limit.js';
import type { Json, JsonObject } from '../../contract/json.ts';
import { errorMessage } from '../../contract/text.ts';
import { findClosestName } from '../../values/closest-name.ts';
import { closeObjects, closeTopLevel } from './close.ts';
import { createDefaultsFiller } from './defaults.ts';
import { inlineRootReference, toCurrentDialect } from './dialects.ts';
import { SCHEMA_FORMATS, selectCheckedFormat } from './formats.ts';
import { compilePattern } from './patterns.ts';
import { describeUnchecked, UNCHECKED_KEYWORDS } from './unchecked.ts';
import { listSchemas, mapSchemas } from './walk.ts';

export interface SchemaIssue {
  readonly path: string[];
  readonly message: string;
}

export interface JsonSchemaReader {
  /** What is enforced, as JSON Schema 2020-12. */
  readonly schema: JsonObject;
  /** Clauses about what can't be checked, or can't work. Each names its field. */
  readonly warnings: readonly string[];
  /** Never changes its argument. */
  readonly parse: (value: unknown) => { readonly value: JsonObject } | { readonly issues: SchemaIssue[] };
}

interface ReadOptions {
  /** What warnings call the whole value, such as `payload`. */
  readonly name: string;
  /**
   * `strict` is for a schema that users control. It closes objects, fills in defaults and refuses unknown keywords.
   * `lenient` is for the schema of a server that validates its own input. It only closes the top level, fills in nothing,
   * and ignores formats, unknown keywords and the patterns that it can't compile.
   */
  readonly mode: 'strict' | 'lenient';
}

const ROOT = 'mandate:schema';

// Compiling the schema of schemas is slow, so the readers share it.
let metaValidator: Ajv2020 | undefined;

/** Reads the JSON Schema of an object, in any common dialect. Throws if it's invalid. Loading this module is slow. */
export function readJsonSchema(written: JsonObject, { name, mode }: ReadOptions): JsonSchemaReader {
  return mode === 'strict' ? readStrictly(written, name) : readLeniently(written);
}

function readLeniently(written: JsonObject): JsonSchemaReader {
  // In draft 3, a field says `required: true` about itself.
  const current = mapSchemas(toCurrentDialect(inlineRootReference(written)), ({ required, ...rest }) =>
    Array.isArray(required) ? { ...rest, required } : rest,
  );
  const schema = closeTopLevel({ type: 'object', ...current });
  const checked = mapSchemas(schema, omitUnreadablePatterns);
  const isValid = compile(createAjv({ strict: false, validateFormats: false }), checked);
  return { schema, warnings: [], parse: (value) => check(isValid, value) };
}

function omitUnreadablePatterns(schema: JsonObject): JsonObject {
  const { pattern, patternProperties } = schema;
  const readable = { ...schema };
  if (typeof pattern !== 'string' || !compilePattern(pattern)) delete readable['pattern'];
  if (Object.keys(patternProperties ?? {}).every((each) => compilePattern(each))) return readable;
  return { ...readable, patternProperties: {}, additionalProperties: true };
}

function readStrictly(written: JsonObject, name: string): JsonSchemaReader {
  const schema = closeObjects(toCurrentDialect({ type: 'object', ...written }));
  const checked = mapSchemas(schema, selectCheckedFormat);
  const isValid = compileStrictly(checked);
  const places = listSchemas(schema).map((place) => ({ ...place, field: [name, ...place.names].join('.') }));
  const warnings = places.flatMap((place) => describeUnchecked(place.schema, place.field));
  const withDefault = places.filter((place) => 'default' in place.schema);
  if (withDefault.length === 0) return { schema, warnings, parse: (value) => check(isValid, value) };

  const listIssues = createPartChecker(checked);
  const fill = createDefaultsFiller(checked, (pointer, value) => listIssues(pointer, value).length === 0);
  for (const { schema: part, pointer, field } of withDefault) {
    const fallback = part['default'] ?? null;
    const cause = attempt(() => listIssues(pointer, fill(pointer, fallback)).map(describeIssue)[0]);
    if (cause === undefined) continue;
    const effect = /\/properties\/[^/]*$/.test(pointer) ? ", so the field can't be left out" : '';
    warnings.push(
      `${field} has the default ${JSON.stringify(fallback)}, which its own schema refuses (${cause})${effect}. Correct the default or the schema`,
    );
  }

  // Ajv's defaults come first, so that an action keeps the values it was approved with. But Ajv can't fill in a branch that
  // is written inside a union, and lets one branch's defaults make the others fail.
  const fillsAndAccepts = attempt(() => compile(createAjv({ useDefaults: true }), checked));
  const parse: JsonSchemaReader['parse'] = (value) => {
    const copy = structuredClone(value);
    return fillsAndAccepts?.(copy) ? { value: copy } : check(isValid, fill('#', value as Json));
  };
  return { schema, warnings, parse };
}

function createAjv(options: Options): Ajv2020 {
  const ajv = new Ajv2020({
    allErrors: true,
    logger: false,
    validateSchema: false,
    allowUnionTypes: true,
    allowMatchingProperties: true,
    // Otherwise 19.99 isn't a multiple of 0.01.
    multipleOfPrecision: 6,
    // Inlining would move the defaults of an optional Pydantic model into its `anyOf`, where Ajv refuses them.
    inlineRefs: false,
    formats: SCHEMA_FORMATS,
    keywords: ['$anchor', ...UNCHECKED_KEYWORDS],
    code: { regExp: Object.assign(toRegExp, { code: 'toRegExp' }) },
    ...options,
  });
  return ajv.addKeyword(formatLimitDefinition);
}

function toRegExp(pattern: string): RegExp {
  const compiled = compilePattern(pattern);
  if (compiled === undefined) throw new Error(`the pattern ${pattern} is invalid, or has no equivalent in JavaScript`);
  return compiled;
}

function compile(ajv: Ajv2020, schema: JsonObject): ValidateFunction<JsonObject> {
  // Ajv's own `$async` would make every value pass.
  return ajv.addSchema({ ...schema, $async: false }, ROOT).getSchema(ROOT) as ValidateFunction<JsonObject>;
}

function compileStrictly(schema: JsonObject): ValidateFunction<JsonObject> {
  metaValidator ??= new Ajv2020({ logger: false });
  if (!metaValidator.validateSchema(schema))
    throw new Error(metaValidator.errorsText(undefined, { dataVar: 'schema' }));
  // Without a type, `maximum: 5` accepts "9000", which Pydantic converts to a number.
  const ajv = createAjv({ strictTypes: true });
  try {
    return compile(ajv, schema);
  } catch (cause) {
    const keyword = /unknown keyword: "(.*)"/.exec(errorMessage(cause))?.[1];
    if (keyword === undefined) throw cause;
    const known = Object.keys(ajv.RULES.keywords).filter((each) => ![...UNCHECKED_KEYWORDS, 'id'].includes(each));
    const closest = findClosestName(keyword, known);
    const advice = closest === undefined ? `if it's only a note, call it x-${keyword}` : `did you mean ${closest}?`;
    throw new Error(`unknown keyword "${keyword}"; ${advice}`, { cause });
  }
}

/** Returns a function that checks a value against the part of a schema at a pointer. */
function createPartChecker(schema: JsonObject): (pointer: string, value: Json) => SchemaIssue[] {
  const ajv = createAjv({ strict: false }).addSchema({ ...schema, $async: false }, ROOT);
  return (pointer, value) => {
    const isValid = ajv.getSchema(ROOT + pointer);
    return isValid?.(value) === false ? (isValid.errors ?? []).map(toIssue) : [];
  };
}

function check(isValid: ValidateFunction<JsonObject>, value: unknown): ReturnType<JsonSchemaReader['parse']> {
  return isValid(value) ? { value } : { issues: (isValid.errors ?? []).map(toIssue) };
}

function toIssue({ instancePath, keyword, params, message = keyword }: ErrorObject): SchemaIssue {
  const path = instancePath.split('/').slice(1);
  const unknown: unknown = params['additionalProperty'] ?? params['unevaluatedProperty'];
  if (typeof unknown === 'string') return { path: [...path, unknown], message: 'unknown field' };
  return { path, message: keyword === 'enum' ? `must be one of ${JSON.stringify(params['allowedValues'])}` : message };
}

function describeIssue({ path, message }: SchemaIssue): string {
  return path.length === 0 ? message : `${path.join('.')}: ${message}`;
}

/** For optional steps, which can fail on a valid schema: an unused definition needn't compile. */
function attempt<Result>(step: () => Result): Result | undefined {
  try {
    return step();
  } catch {
    return undefined;
  }
}
