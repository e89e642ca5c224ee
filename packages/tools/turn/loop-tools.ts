import { ActivityFailure, ApplicationFailure, isCancellation } from '@temporalio/workflow';
import { LOOP_TOOL_NAMES } from '../shared/loop-tools.ts';
import { actionTools } from './action-tools.ts';
import type { JsonObject, Turn } from './types.ts';

export interface LoopTool {
  /** Up to 64 letters, digits, underscores and hyphens. */
  readonly name: string;
  readonly description: string;
  /** The JSON Schema of its arguments. */
  readonly parameters: JsonObject;
  /** Only gets an input that matches `parameters`. If an activity fails, the model gets its message. */
  run(input: JsonObject): Promise<unknown>;
}

/** Returns all tools of a turn. The results of `ownTools` are added to `seen`. */
export function listTools(turn: Turn, ownTools: readonly LoopTool[], seen: unknown[]): LoopTool[] {
  checkNames(turn, ownTools);
  const own = ownTools.map((tool): LoopTool => ({ ...tool, run: (input) => runOwnTool(tool, input, seen) }));
  // With `turn.listsActions`, an action's tool adds a step to the plan. Otherwise it waits for an approval and the outcome.
  const governed = Object.entries(actionTools(turn, { seen })).map(([name, tool]): LoopTool => ({
    name,
    description: tool.description,
    parameters: tool.inputSchema['~standard'].jsonSchema.input(),
    run: (input) => tool.execute(input),
  }));
  return [...own, ...governed];
}

/** Also checks the names that only a later turn would offer, so that the job fails before it has done anything. */
function checkNames({ actions, reads = [] }: Turn, ownTools: readonly LoopTool[]): void {
  const invalid = ownTools.find(({ name }) => !/^[\w-]{1,64}$/.test(name));
  if (invalid !== undefined)
    throw ApplicationFailure.nonRetryable(
      `Models don't accept the tool name "${invalid.name}". Use up to 64 letters, digits, underscores and hyphens.`,
    );
  const names = [
    ...LOOP_TOOL_NAMES,
    ...[...ownTools, ...reads].map(({ name }) => name),
    ...actions.map(({ kind, name = kind }) => name),
  ];
  const taken = names.find((name, index) => names.indexOf(name) !== index);
  if (taken === undefined) return;
  throw ApplicationFailure.nonRetryable(
    LOOP_TOOL_NAMES.includes(taken)
      ? `Mandate has its own tool named ${taken}. Rename your tool or kind.`
      : `The model would get two tools named ${taken}. Rename one of them.`,
  );
}

async function runOwnTool(tool: LoopTool, input: JsonObject, seen: unknown[]): Promise<unknown> {
  try {
    const result = await tool.run(input);
    seen.push(result);
    return result;
  } catch (error) {
    const isToolFailure = error instanceof ActivityFailure || error instanceof ApplicationFailure;
    if (!isToolFailure || isCancellation(error)) throw error;
    // It doesn't count as seen, because it may quote an invented ID.
    const { message } = error instanceof ActivityFailure ? (error.cause ?? error) : error;
    return { outcome: 'completed_with_error', reason: message };
  }
}
