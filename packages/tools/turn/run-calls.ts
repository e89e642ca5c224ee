// Every call of a reply either runs, or gets a result that says why it didn't.
import type { ToolCall } from './ask-model.ts';
import { listsTogether } from './list-together.ts';
import type { LoopTool } from './loop-tools.ts';
import { countBytes } from './payload-size.ts';
import type { ToolDecision, Turn } from './types.ts';

const ENDINGS = ['finish', 'keep_plan', 'ask_person', 'give_up'];
const NO_ROOM =
  'Not done, because the results before this one take all the space. Use them first, and then make this call again.';

/** Returns the result of each call, or the turn's result if the reply has ended it. `room` is the bytes for results. */
export async function runCalls(
  calls: readonly ToolCall[],
  tools: readonly LoopTool[],
  room: number,
  turn: Turn,
): Promise<{ readonly results: readonly unknown[] } | { readonly turnResult: string }> {
  const only = calls.length === 1 ? calls[0] : joinQuestions(calls);
  if (only !== undefined) {
    const result = await runCall(only, tools, true);
    const { turnResult } = ENDINGS.includes(only.name) ? (result as Partial<ToolDecision>) : {};
    return turnResult === undefined ? { results: calls.map(() => result) } : { turnResult };
  }

  const results: unknown[] = [];
  let [used, largest] = [0, 0];
  const listed = new Map<ToolCall, unknown>();
  for (const [index, call] of calls.entries()) {
    // Its result would push out one that the model hasn't seen yet. This also limits the history of one reply.
    const hasRoom = used + largest <= room;
    if (hasRoom && !listed.has(call) && isAction(call, turn) && listsTogether(turn)) {
      const steps = selectSteps(calls.slice(index), turn);
      const answers = await Promise.all(steps.map((step) => runCall(step, tools, false)));
      for (const [at, step] of steps.entries()) listed.set(step, answers[at]);
    }
    const result = listed.get(call) ?? (hasRoom ? await runCall(call, tools, false) : refuse(NO_ROOM));
    const bytes = countBytes(JSON.stringify(result ?? null));
    [used, largest] = [used + bytes, Math.max(largest, bytes)];
    results.push(result);
  }
  return { results };
}

function isAction(call: ToolCall, { actions }: Turn): boolean {
  return actions.some(({ kind, name = kind }) => name === call.name);
}

/** Listing a step has no effect, so it needn't wait for the reads before it. Only `clear_plan` has to keep its place. */
function selectSteps(calls: readonly ToolCall[], turn: Turn): ToolCall[] {
  const end = calls.findIndex(({ name }) => name === 'clear_plan');
  return (end === -1 ? calls : calls.slice(0, end)).filter((call) => isAction(call, turn));
}

/** A turn ends with its first question, so several become one. Returns undefined for any other calls. */
function joinQuestions(calls: readonly ToolCall[]): ToolCall | undefined {
  const texts = calls.map(({ name, input }) => (name === 'ask_person' ? input?.['text'] : undefined));
  const [first] = calls;
  if (first === undefined || !texts.every((text) => typeof text === 'string')) return undefined;
  return { ...first, input: { text: [...new Set(texts)].join('\n\n') } };
}

async function runCall(call: ToolCall, tools: readonly LoopTool[], isAlone: boolean): Promise<unknown> {
  const { name, input, problem } = call;
  const tool = tools.find((each) => each.name === name);
  if (tool === undefined) return refuse(`There is no tool named ${name}.`);
  if (input === undefined) return refuse('The arguments must be a valid JSON object.');
  if (problem !== undefined) return refuse(`Not done, because the arguments are invalid: ${problem}`);
  if (ENDINGS.includes(name) && !isAlone)
    return refuse(
      `Not done. Read the results of your other calls first, and then call ${name} by itself if it's still right.`,
    );
  return tool.run(input);
}

function refuse(reason: string): ToolDecision {
  return { outcome: 'refused', reason };
}
