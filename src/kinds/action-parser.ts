import type { Action } from '../contract/action.ts';
import type { Adjustments } from '../contract/dispatch/adjustments.ts';
import type { RetryPolicy } from '../contract/dispatch/limits.ts';
import type { McpKind } from '../contract/dispatch/mcp-server.ts';
import type { NonDelegable } from '../contract/dispatch/non-delegable.ts';
import type { JsonObject } from '../contract/json.ts';
import { explainLargeInteger, findLargeInteger } from '../contract/large-integer.ts';
import { DEFAULT_RETRY } from '../contract/retry.ts';
import { errorMessage } from '../contract/text.ts';
import { listRestrictedClasses, type Restriction } from '../policy/classify/restriction.ts';
import { withRunInputs } from '../policy/dispatch/adjustments.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { redactSecrets } from '../values/secrets.ts';
import { parseAsStored } from './adjustments/apply.ts';
import { toStoredValue } from './adjustments/stored-value.ts';
import { offloadReceipt, normalizeLookUp, normalizeResult } from './execution-result.ts';
import type { KindContext, KindDefinition, ProposingRun } from './define-kind.ts';
import type { ExecutionContext, KindCalls } from './kind.ts';
import type { LoadedKind } from './load-kind.ts';
import { createCredentialRedactor } from './credential-redactor.ts';
import { checkModuleOutcomes } from './module-outcomes.ts';
import { createValuesParser, type ReadResult } from './read-with.ts';
import { readRuleInput, type RuleInput } from './rule-input.ts';
import { explainChangedInputs, readProposingRun } from './run-inputs.ts';

/** An action whose target and payload were parsed by its kind. */
export interface ReadyAction extends KindCalls {
  readonly ok: true;
  readonly summary: string;
  readonly risk: string | undefined;
  readonly confirmation: string;
  /** The provider that receives the action, if its kind has several. */
  readonly provider: string | undefined;
  readonly retry: RetryPolicy;
  readonly nonDelegable: readonly NonDelegable[];
  /** The evidence for `nonDelegable`. */
  readonly findings: readonly Restriction[];
  readonly key: string | undefined;
  readonly isRepeatable: boolean;
  /** Set for an activity kind, whose effect needs one of the user's workers. */
  readonly taskQueue?: string;
  /** Set for an MCP tool, whose effect needs a session. */
  readonly mcp?: McpKind;
  /** Returns why it mustn't start. This isn't part of parsing, because an action that has started needs its lookups. */
  explainRounding(): string | undefined;
  readInput(): ReadResult<RuleInput>;
}

export type ActionParser = (
  action: Action,
  adjustments?: Adjustments,
) => ReadyAction | { readonly ok: false; readonly reason: string };

/**
 * Creates the parser of a configured kind. The kind gets its credentials, but neither the store nor the settings of
 * other kinds.
 */
export function createConfiguredActionParser<Target, Payload>(
  definition: KindDefinition<Target, Payload, KindContext<Target, Payload>>,
  { activity, mcp }: Pick<LoadedKind, 'activity' | 'mcp'> = {},
): ActionParser {
  const { credentials: names = [] } = definition;
  const createKindContext = (
    {
      draft,
      signal,
      store,
      attempt,
      session,
      isApproved,
      settings: { kindCredentials = {}, toolServers },
    }: ExecutionContext,
    read: Pick<KindContext<Target, Payload>, 'target' | 'payload'>,
  ): KindContext<Target, Payload> => {
    const credentials = Object.fromEntries(names.map((name) => [name, kindCredentials[name] ?? '']));
    const readRun = (): Promise<ProposingRun | undefined> => readProposingRun(draft, store);
    return {
      ...read,
      draft,
      signal,
      credentials,
      readRun,
      ...(activity && { attempt }),
      ...(mcp && { attempt, session, isApproved, toolServers }),
    };
  };
  const explainMissingCredentials = ({ settings: { kindCredentials = {} } }: ExecutionContext): string | undefined => {
    const absent = names.filter((name) => !kindCredentials[name]);
    return absent.length === 0
      ? undefined
      : `The executor's environment is missing ${absent.join(', ')}. Set each missing variable, then restart the executor.`;
  };
  const source = { isMcpTool: mcp !== undefined };
  const read = createActionParser(definition, createKindContext);
  return (action, adjustments) => {
    const parsed = read(action, adjustments);
    if (!parsed.ok) return parsed;
    const ready = activity === undefined ? { ...parsed, ...checkModuleOutcomes(parsed, names, source) } : parsed;
    return {
      ...ready,
      ...(activity && { taskQueue: activity.taskQueue }),
      ...(mcp && { mcp: mcp.kind }),
      check: async (context) =>
        explainChangedInputs(action.kind, adjustments) ??
        explainChangedPin(action.kind, mcp, adjustments) ??
        explainMissingCredentials(context) ??
        ready.check(context),
      context:
        ready.context &&
        (async (context) => {
          const why = explainMissingCredentials(context);
          if (why !== undefined) throw new Error(why);
          return ready.context?.(context);
        }),
      async lookUp(context) {
        const why = explainMissingCredentials(context);
        return why === undefined ? ready.lookUp(context) : { unknown: why };
      },
    };
  };
}

function explainChangedPin(
  kind: string,
  mcp: LoadedKind['mcp'],
  adjustments: Adjustments | undefined,
): string | undefined {
  if (mcp?.pinDigest === adjustments?.pinDigest) return undefined;
  return `The definition of ${kind} was pinned again after the action was proposed, so it needs a new approval. Propose the action again.`;
}

export function createActionParser<Target, Payload, Context>(
  definition: KindDefinition<Target, Payload, Context>,
  createContext: (context: ExecutionContext, read: { readonly target: Target; readonly payload: Payload }) => Context,
): ActionParser {
  // Applied first, because a credential no longer matches once a text is joined into one line or partly redacted.
  const redact = (context: ExecutionContext) => createCredentialRedactor(definition.credentials ?? [], context);
  const recordReceipt = async (receipt: JsonObject, context: ExecutionContext) => ({
    happened: await offloadReceipt(redact(context).inData(receipt), context),
  });
  return (action, adjustments) => {
    const parse = createValuesParser(action.kind, definition);
    const parsed = adjustments === undefined ? parse(action) : parseAsStored(parse, action, adjustments);
    if (!parsed.ok) return parsed;
    const read = withRunInputs(parsed.value, adjustments);
    try {
      return {
        ...describeAction(definition, read.target, read.payload),
        explainRounding: () => explainLargeInteger(action) ?? explainRoundedOutput(action.kind, read),
        readInput: () => readRuleInput(action, read, adjustments),
        context:
          definition.context &&
          (async (context) => redact(context).inData(await definition.context?.(createContext(context, read)))),
        async check(context) {
          const why = await definition.check?.(createContext(context, read));
          // The text may quote a provider, which may repeat a credential.
          return why && redactSecrets(redact(context).inText(why));
        },
        async inspect(context) {
          const found = await definition.inspect?.(createContext(context, read));
          return found && redactSecrets(toSingleLine(redact(context).inText(found)));
        },
        async execute(context) {
          const result = normalizeResult(await definition.execute(createContext(context, read)), action.kind);
          return 'happened' in result ? recordReceipt(result.happened, context) : result;
        },
        async lookUp(context) {
          if (definition.lookUp === undefined) {
            // The target may never have got the action's ID, so searching for it proves nothing.
            return {
              unknown: `Mandate cannot look up whether actions of the kind ${action.kind} happened. Check whether it had an effect.`,
              hasNoLookUp: true,
            };
          }
          const found = normalizeLookUp(await definition.lookUp(createContext(context, read)), action.kind);
          return 'happened' in found ? recordReceipt(found.happened, context) : found;
        },
      };
    } catch (error) {
      return {
        ok: false,
        reason: `The module of the kind ${action.kind} failed to describe the action: ${errorMessage(error)}. Correct the module, or the target and payload.`,
      };
    }
  };
}

function describeAction<Target, Payload, Context>(
  definition: KindDefinition<Target, Payload, Context>,
  target: Target,
  payload: Payload,
): Omit<ReadyAction, 'explainRounding' | 'readInput' | keyof KindCalls> {
  const findings = definition.nonDelegable?.(target, payload) ?? [];
  const risk = definition.risk?.(target, payload);
  return {
    ok: true,
    summary: toSingleLine(definition.summarize(target, payload)),
    risk: risk && toSingleLine(risk),
    confirmation: definition.confirmation?.(target) ?? 'approve',
    provider: definition.provider?.(target),
    retry: { ...DEFAULT_RETRY, ...omitUndefined(definition.retry ?? {}) },
    nonDelegable: listRestrictedClasses(findings),
    findings,
    key: definition.key && requireKey(definition.key(target, payload)),
    isRepeatable: definition.repeatable === true,
  };
}

/** A schema such as `z.coerce.number()` rounds an ID that the agent has correctly sent as a string. */
function explainRoundedOutput(kind: string, parsed: unknown): string | undefined {
  const large = findLargeInteger(toStoredValue(parsed));
  if (large === undefined) return undefined;
  return `${large.path}: the kind ${kind} would pass this as a number, which can't hold all of its digits. Its schema has to keep it as a string.`;
}

/** A misspelt field would otherwise turn the key off, or give all actions the same one. */
function requireKey(key: unknown): string {
  if ((typeof key === 'string' && key !== '') || Number.isFinite(key)) return String(key).toWellFormed();
  throw new Error('key must return a number or a non-empty string');
}

function toSingleLine(text: string): string {
  return text.replace(/\s+/g, ' ').trim();
}
