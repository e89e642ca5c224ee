import type { AllowedAction, JsonObject, Proposal } from './types.ts';

// Many tools have a `reason` or a `note` of their own.
const NAME = 'note_for_approver';
const DESCRIPTION =
  "Always write one short, plain sentence for the person who approves this call: what it does and why. Use names instead of IDs. The tool doesn't get it.";
// The notes of 100 steps count toward the size of their plan.
const MAX_CHARACTERS = 400;
// Their schemas apply to the same object, and could forbid another argument.
const COMBINING_KEYWORDS = ['$ref', 'allOf', 'anyOf', 'oneOf', 'not', 'if', 'propertyNames'];

/** An action's tool with one more argument, in which the model explains its call. */
export interface NotedTool {
  readonly schema: JsonObject;
  /** A model wrote the input, so it may have any shape. */
  readonly toProposal: (input: unknown) => Proposal<unknown>;
}

export function addApproverNote({ kind, schema, payloadSchema }: AllowedAction): NotedTool {
  const ownSchema = payloadSchema ?? schema;
  const name = chooseName(ownSchema);
  return {
    schema: name === undefined ? ownSchema : addArgument(ownSchema, name),
    toProposal(input) {
      const outer = takeNote(input, name);
      const given = payloadSchema === undefined ? (outer.own as JsonObject) : { target: {}, payload: outer.own };
      // A model may put its note among the action's own fields.
      const [target, payload] = [takeNote(given['target'], name), takeNote(given['payload'], name)];
      const reason = outer.note || payload.note || target.note;
      return { action: { kind, target: target.own, payload: payload.own }, ...(reason !== '' && { reason }) };
    },
  };
}

function addArgument(schema: JsonObject, name: string): JsonObject {
  const { properties, maxProperties } = schema;
  return {
    ...schema,
    properties: { ...(properties as JsonObject), [name]: { type: 'string', description: DESCRIPTION } },
    ...(typeof maxProperties === 'number' && { maxProperties: maxProperties + 1 }),
  };
}

/** The note is empty if it's missing or unusable. */
function takeNote(input: unknown, name: string | undefined): { readonly own: unknown; readonly note: string } {
  if (name === undefined || typeof input !== 'object' || input === null || !(name in input))
    return { own: input, note: '' };
  const { [name]: given, ...own } = input as JsonObject;
  return { own, note: typeof given === 'string' ? toShortLine(given) : '' };
}

/** Returns a name that the schema doesn't use in any way, or undefined if it has no room for another argument. */
function chooseName(schema: JsonObject): string | undefined {
  const text = JSON.stringify(schema).toLowerCase();
  // The nested copies of a recursive schema would get the argument too, and pass it to the tool.
  if (text.includes('"$ref":"#"') || COMBINING_KEYWORDS.some((keyword) => keyword in schema)) return undefined;
  let name = NAME;
  for (let number = 2; text.includes(name); number++) name = `${NAME}_${number}`;
  return Object.keys(schema['patternProperties'] ?? {}).some((pattern) => mayMatch(pattern, name)) ? undefined : name;
}

function mayMatch(pattern: string, name: string): boolean {
  try {
    return new RegExp(pattern, 'u').test(name);
  } catch {
    return true;
  }
}

function toShortLine(text: string): string {
  const line = text.replace(/[\s\p{Cc}\p{Surrogate}]+/gu, ' ').trim();
  if (line.length <= MAX_CHARACTERS) return line;
  // Half a number is another number, and Mandate may not recognize half a secret.
  const start = line.slice(0, MAX_CHARACTERS).replace(/(?:[!-~]+|.)$/u, '');
  return start === '' ? '' : `${start.trimEnd()}…`;
}
