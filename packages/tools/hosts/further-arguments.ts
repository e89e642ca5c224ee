import { findActivity } from '../activity.ts';
import type { GovernOptions } from '../options.ts';
import { field, isObject, isPlainObject, typeOf, type Fields } from '../values.ts';

// Mandate judges only the first argument of a plain function, so the function gets no other. A caller that passes
// `{ dryRun: true }` beside it must not end up paying.

const CALL_OPTIONS: readonly string[] = ['session', 'callId', 'signal'];

/** A framework that calls the function as its tool passes a context, which has all the members of one of these. */
const FRAMEWORK_CONTEXTS: readonly (readonly string[])[] = [
  ['toolCallId', 'messages'], // AI SDK
  ['context', 'usage'], // OpenAI Agents
  ['recursionLimit'], // LangChain
  ['requestContext', 'observe'], // Mastra
  ['requestContext', 'mastra'],
  ['runtimeContext'],
  ['requestId', 'sendNotification'], // MCP, and Claude's SDK
  ['mcpReq'],
];

/**
 * Throws if a call passes something that the function would not get. Returns the names of the members that may be
 * meant for something else: the options `context` and `session`, or a framework that is not known here.
 */
export function checkFurtherArguments(name: string, options: GovernOptions, further: readonly unknown[]): string[] {
  const [second = {}, ...others] = further;
  if (isFrameworkContext(second)) return [];
  const hasOthers = others.some((each) => each !== undefined);
  if (hasOthers || !isObject(second) || typeOf(second) !== 'Object')
    throw new TypeError(`${name} is governed, so it takes its arguments in one object.`);

  const unjudged = Object.keys(second).filter((each) => !CALL_OPTIONS.includes(each) && second[each] !== undefined);
  const hasReader = typeof options.context === 'function' || typeof options.session === 'function';
  const [first] = unjudged;
  if (first !== undefined && !hasReader && isPlainObject(second)) throw refuse(name, first);
  return unjudged;
}

/** Makes a function fail when it reads one of these members, which it would otherwise find missing. */
export function withhold(name: string, context: Fields, unjudged: readonly string[]): Fields {
  for (const member of unjudged.filter((each) => !(each in context))) {
    const get = (): never => {
      throw refuse(name, member);
    };
    Object.defineProperty(context, member, { get, enumerable: true });
  }
  return context;
}

/** Returns the call's ID from its options, or from the context of a framework that calls the function as its tool. */
export function findCallId([second, third]: readonly unknown[]): unknown {
  const own = field(second, 'callId');
  if (own !== undefined || !isFrameworkContext(second)) return own;
  return (
    field(second, 'toolCallId') ?? // AI SDK
    field(field(third, 'toolCall'), 'callId') ?? // OpenAI Agents
    field(field(second, 'toolCall'), 'id') ?? // LangChain
    field(field(second, 'agent'), 'toolCallId') ?? // Mastra
    field(field(second, '_meta'), 'claudecode/toolUseId')
  );
}

function isFrameworkContext(value: unknown): boolean {
  return isObject(value) && FRAMEWORK_CONTEXTS.some((members) => members.every((each) => each in value));
}

function refuse(name: string, member: string): TypeError {
  const advice =
    findActivity() === undefined
      ? `That takes only these options: ${CALL_OPTIONS.join(', ')}. Anything else belongs in the first one, which rules and approvers see.`
      : 'To govern an activity, use the MandatePlugin of mandate-tools/temporal.';
  return new TypeError(`${name} is governed, so it would not get ${member} from its second argument. ${advice}`);
}
