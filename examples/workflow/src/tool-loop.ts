// An agent for any job. Its objective and its tools come from Mandate, so this file names neither.
import { ApplicationFailure, proxyActivities } from '@temporalio/workflow';
import { clearPlan, propose, read, type Action, type Turn } from 'mandate/turn';
import type * as model from './model.ts';

const { callModel } = proxyActivities<typeof model>({
  startToCloseTimeout: '2 minutes',
  retry: { maximumAttempts: 10 }, // about five minutes, because not every permanent error says that it is one
});

// Stops a model that never finishes. A plan can have 100 actions, and the model also needs steps to read.
const MAX_STEPS = 150;

type Arguments = Action['payload'];

export interface Tool {
  readonly name: string;
  readonly description: string;
  /** The JSON Schema of its arguments. */
  readonly parameters: Arguments;
  run(input: Arguments): Promise<unknown>;
}

const CLEAR_PLAN: Tool = {
  name: 'clear_plan',
  description: "Removes all steps from the plan that you're making, so that you can add them again.",
  parameters: { type: 'object', properties: {} },
  run: clearPlan,
};

/** Takes one turn of an agent. Mandate doesn't govern `ownTools`, so they must only read. */
export async function runToolLoop(turn: Turn, ownTools: readonly Tool[] = []): Promise<string> {
  const tools = listTools(turn, ownTools);
  const functions = tools.map(({ name, description, parameters }) => ({ name, description, parameters }));
  const effect = turn.listsActions ? 'only adds it to a plan' : 'waits for its outcome';
  const messages: model.Message[] = [
    { role: 'system', content: `Calling an action's tool ${effect}.` },
    { role: 'user', content: turn.prompt },
  ];

  for (let step = 0; step < MAX_STEPS; step++) {
    const reply = await callModel(messages, functions);
    if (!reply.tool_calls?.length) return reply.content?.trim() ?? '';
    messages.push({ ...reply, tool_calls: reply.tool_calls.map(dropInvalidArguments) });
    for (const call of reply.tool_calls.filter((each) => each.type === 'function')) {
      const result = await runTool(tools, call.function.name, call.function.arguments);
      messages.push({ role: 'tool', tool_call_id: call.id, content: JSON.stringify(result ?? null) });
    }
  }
  throw ApplicationFailure.nonRetryable(`The model didn't finish within ${MAX_STEPS} steps.`);
}

function listTools(turn: Turn, ownTools: readonly Tool[]): Tool[] {
  const seen: unknown[] = []; // Mandate treats an ID that the agent hasn't seen as invented
  const own = ownTools.map((tool): Tool => ({
    ...tool,
    async run(input) {
      const result = await tool.run(input);
      seen.push(result);
      return result;
    },
  }));

  const reads = (turn.reads ?? []).map(({ tool, name, description, schema }): Tool => ({
    name,
    description,
    parameters: schema,
    run: (input) => read(tool, input),
  }));

  // An agent that proposes an action while it writes a plan as text is revoked.
  const mayPropose = turn.phase === 'EXECUTE' || turn.exactPlan;
  const actions = (mayPropose ? turn.actions : []).map(
    ({ kind, name = kind, description, schema, payloadSchema }): Tool => ({
      name,
      description,
      parameters: payloadSchema ?? schema,
      run(input) {
        // An MCP tool's arguments are the payload.
        const { target, payload } = payloadSchema ? { target: {}, payload: input } : (input as Omit<Action, 'kind'>);
        // With `turn.listsActions`, this adds a step to the plan. Otherwise it waits for an approval and the outcome.
        return propose({ action: { kind, target, payload }, seen });
      },
    }),
  );
  return [...own, ...reads, ...actions, ...(turn.mayClearPlan ? [CLEAR_PLAN] : [])];
}

async function runTool(tools: readonly Tool[], name: string, json: string): Promise<unknown> {
  const tool = tools.find((each) => each.name === name);
  if (tool === undefined) return `There is no tool named ${name}.`;
  // Some models send nothing for a tool without arguments.
  if (json === '') return tool.run({});
  return isJsonObject(json) ? tool.run(JSON.parse(json)) : 'The arguments must be a valid JSON object.';
}

/** Servers reject the whole conversation if the arguments of an earlier call aren't a JSON object. */
function dropInvalidArguments(call: model.ToolCall): model.ToolCall {
  if (call.type !== 'function' || isJsonObject(call.function.arguments)) return call;
  return { ...call, function: { ...call.function, arguments: '{}' } };
}

function isJsonObject(json: string): boolean {
  try {
    JSON.parse(json);
    return json.trimStart().startsWith('{');
  } catch {
    return false;
  }
}
