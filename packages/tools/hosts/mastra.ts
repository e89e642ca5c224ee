import { validate } from '../schema.ts';
import { CallError, invalid, NotStarted } from '../errors.ts';
import { runOnce, type Execute } from '../execute.ts';
import { listContextMembers, type ContextMembers } from '../later/run-context.ts';
import { RUNNER, type Runner } from '../later/runner.ts';
import type { GovernOptions } from '../options.ts';
import type { Finished } from '../outcome.ts';
import { copyWith, field, invoke, toText, tryTo, type Fields } from '../values.ts';
import { watchAsync } from '../watch.ts';
import { showMastraResult } from './model-text.ts';
import { addNote, isDeclaredRead, textPart } from './results.ts';

export function adaptMastra(tool: Fields, name: string, options: GovernOptions): unknown {
  if (tool['suspendSchema'] !== undefined && options.watch !== true) {
    throw new TypeError(`govern: ${name} suspends itself, so it runs more than once. Use the option pause instead.`);
  }
  return copyWith(tool, {
    [RUNNER]: makeRunner(tool, name, options),
    async execute(given: unknown, context: Fields = {}): Promise<unknown> {
      const host = (context['agent'] ?? context['workflow'] ?? context) as Fields;
      const { toolCallId: callId, resumeData } = host;
      // Mastra would parse the input a second time for a copy of the context.
      const run: Execute = (edited, actionId) => invoke(tool, 'execute', edited, Object.assign(context, { actionId }));
      const [schema, signal] = [tool['inputSchema'], context['abortSignal']];
      const thread = options.session === undefined ? findMastraThread(host, context) : undefined;
      // The model knows a tool by its key in the agent's record, which only the stream of the call shows.
      const alias = context['agent'] === undefined ? undefined : field(context['writer'], 'name');
      const call = {
        tool: name,
        alias,
        input: given,
        callId,
        thread,
        signal,
        runtime: context,
        schema,
        findError: findMastraError,
        isRead: isDeclaredRead(tool),
        listContext: () => listMastraContext(context),
      };
      if (options.watch === true) {
        const watched = { ...call, thread: thread?.catch(() => host['threadId']) };
        return watchAsync(options, watched, (actionId) => run(given, actionId));
      }
      // Otherwise its refusal would be an unhandled rejection if something else fails first.
      await thread;
      // Mastra does not parse the arguments of a resumed call, which would then be another call than the approved one.
      const isRaw = callId !== undefined && (resumeData ?? undefined) !== undefined;
      const { value: input = given } = isRaw ? await validate(schema, given) : {};
      try {
        const finished = await runOnce(options, { ...call, input }, run);
        const hasFixedShape = callId === undefined || (tool['outputSchema'] ?? tool['toModelOutput']) !== undefined;
        return hasFixedShape ? finished.result : addMastraNote(finished);
      } catch (error) {
        const isWaiting = error instanceof CallError && error.status === 'waiting';
        if (!isWaiting || !options.pause || host['suspend'] === undefined) throw error;
        return invoke(host, 'suspend', { mandate: error.actionId });
      }
    },
  });
}

/** Of an MCP result with an image or audio, Mastra shows the model only `content`, so the note goes there too. */
function addMastraNote(finished: Finished): unknown {
  const noted = addNote(finished);
  const content = field(noted, 'content');
  if (finished.note === undefined || !Array.isArray(content)) return noted;
  const hasMedia = content.some((part) => field(part, 'type') === 'image' || field(part, 'type') === 'audio');
  return hasMedia ? { ...(noted as Fields), content: [textPart(finished.note), ...(content as unknown[])] } : noted;
}

function makeRunner(tool: Fields, name: string, options: GovernOptions): Runner {
  return {
    tool: name,
    schema: tool['inputSchema'],
    findError: findMastraError,
    isRead: isDeclaredRead(tool),
    showResult: showMastraResult,
    options,
    requiredMember: tool['requestContextSchema'] === undefined ? undefined : 'requestContext',
    prepare({ session, callId }, given) {
      const ownThread = options.session === undefined ? { threadId: session } : {};
      const agent: Fields = { messages: [], ...ownThread, ...(field(given, 'agent') as Fields), toolCallId: callId };
      const runtime = { ...(given as Fields), agent };
      // Mastra would parse the arguments again, unless the call looks resumed.
      const execute: Execute = (input, actionId) =>
        invoke(tool, 'execute', input, { ...runtime, resumeData: {}, actionId });
      return { runtime, thread: agent['threadId'], execute };
    },
  };
}

// Mastra keeps its own state in the request context, next to these keys about the user.
const INTERNAL_KEY = /^(?:__|mastra(?!__(?:resourceId|authToken|normalizedUser|scopes)$))/i;

function listMastraContext({ requestContext, agent }: Fields): ContextMembers | undefined {
  const keys = Object.keys(field(requestContext, 'all') ?? {});
  const hasOwnKeys = keys.some((key) => !INTERNAL_KEY.test(key));
  return listContextMembers({
    requestContext: hasOwnKeys ? requestContext : undefined,
    'agent.resourceId': field(agent, 'resourceId'),
  });
}

/** Mastra returns what fails a schema. Only the input and the request context are checked before the tool runs. */
function findMastraError(result: unknown): Error | undefined {
  if (field(result, 'error') !== true || field(result, 'validationErrors') === undefined) return undefined;
  // The further lines can quote the request context.
  const [message = ''] = toText(result).split('\n');
  const isUnstarted = /^(?:Tool input|Request context) validation failed/.test(message);
  return new (isUnstarted ? NotStarted : Error)(message, { cause: result });
}

const SUB_AGENT_MEMORY = JSON.stringify({ lastMessages: false, generateTitle: false });
const DELEGATION = /-[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;
const NAME_SUFFIX = /-[a-z]\w*$/i;
// The first of the three ids can be that of the application.
const NESTED_DELEGATION = /(?:-?[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}){3}$/;

/**
 * Returns the thread of the conversation. Each delegation appends a random id to the thread, and the name of the
 * sub-agent to the resource. Applications end their threads with such ids too, so only both together prove one.
 * Throws if the call may have been delegated by a supervisor that Mastra doesn't know.
 */
async function findMastraThread(
  { threadId, resourceId, agentId }: Fields,
  { mastra, requestContext }: Fields,
): Promise<unknown> {
  if (typeof threadId !== 'string' || typeof resourceId !== 'string' || !DELEGATION.test(threadId)) return threadId;
  const list = async (owner: unknown): Promise<Fields> => {
    try {
      return { ...((await invoke(owner as Fields, 'listAgents', { requestContext })) as Fields) };
    } catch {
      return {};
    }
  };
  const agents = new Map(Object.values(await list(mastra)).map((each) => [field(each, 'id'), each]));
  const delegations: { name: string; from: unknown; to: unknown }[] = [];
  for (const [from, agent] of agents) {
    for (const [name, each] of Object.entries(await list(agent))) {
      delegations.push({ name, from, to: field(each, 'id') });
      agents.set(field(each, 'id'), each);
    }
  }
  const strip = (thread: string, resource: string, agent: unknown): string => {
    const found = delegations.find(({ name, to }) => to === agent && resource.endsWith(`-${name}`));
    if (found === undefined || !DELEGATION.test(thread)) return thread;
    return strip(thread.replace(DELEGATION, ''), resource.slice(0, -found.name.length - 1), found.from);
  };
  const thread = strip(threadId, resourceId, agentId);
  // A supervisor that is not registered shows only in the settings that it gives to the memory of its sub-agent.
  const memory = tryTo(() => invoke(requestContext as Fields, 'get', 'MastraMemory'));
  const isDelegated = tryTo(() => JSON.stringify(field(memory, 'memoryConfig'))) === SUB_AGENT_MEMORY;
  if (thread !== threadId) return thread;
  if (!isDelegated) {
    // The resource ends with the supervisor's key for the sub-agent, which needn't be the sub-agent's id.
    const hasAgentSuffix = resourceId.endsWith(`-${String(agentId)}`);
    const hasOtherSuffix = !agents.has(agentId) && NAME_SUFFIX.test(resourceId) && !DELEGATION.test(resourceId);
    if (hasAgentSuffix || hasOtherSuffix) throw explainUnknownSupervisor(String(agentId));
    return thread;
  }
  // After nested delegations, the conversation is not known, and a repeated job would run again.
  return NESTED_DELEGATION.test(threadId) ? undefined : threadId.replace(DELEGATION, '');
}

function explainUnknownSupervisor(agent: string): CallError {
  return invalid(
    `the Mastra agent ${agent} may be a sub-agent, whose thread changes with each job, so a repeated job would run ` +
      'twice. Tell the user to register the agent and any supervisor in new Mastra({ agents }), or to pass session ' +
      'to govern.',
  );
}
