import { createUnreadable } from '../later/run-context.ts';
import type { DoneCall } from '../later/runner.ts';
import { field, invoke, isObject, toText, type Fields } from '../values.ts';

// The SDK runs a tool's input guardrails on the model's arguments, before an approver has edited them. It runs no
// guardrails for a call that `runApproved` executes.

/** The agent of each run's latest call, which the SDK passes to guardrails but not to `execute`. */
const agents = new WeakMap<object, unknown>();

/** Returns the tool's input guardrails, which now also remember their agent. */
export function trackGuardrails(tool: Fields): Fields[] {
  return listGuardrails(tool).map((guardrail) => ({
    ...guardrail,
    run(data: Fields): unknown {
      if (isObject(data['context'])) agents.set(data['context'], data['agent']);
      return invoke(guardrail, 'run', data);
    },
  }));
}

/** Returns why an input guardrail refuses the edited call. */
export async function runGuardrails(
  tool: Fields,
  { context, toolCall }: { readonly context: unknown; readonly toolCall: unknown },
  edits: Fields,
): Promise<string | undefined> {
  for (const guardrail of listGuardrails(tool)) {
    const sent = JSON.parse(String(field(toolCall, 'arguments'))) as Fields;
    const edited = { ...(toolCall as Fields), arguments: JSON.stringify({ ...sent, ...edits }) };
    const agent = isObject(context) ? agents.get(context) : undefined;
    const behavior = field(await invoke(guardrail, 'run', { context, agent, toolCall: edited }), 'behavior');
    const type = field(behavior, 'type');
    if (type === 'rejectContent') return toText(field(behavior, 'message'));
    if (type === 'throwException') return `the guardrail ${String(guardrail['name'])} refused them`;
  }
  return undefined;
}

/** Returns what the model reads of a result after the tool's output guardrails. Throws if one would end the run. */
export async function applyOutputGuardrails(tool: Fields, done: DoneCall, output: unknown): Promise<unknown> {
  const guardrails = (tool['outputGuardrails'] ?? []) as Fields[];
  if (guardrails.length === 0) return output;
  // A guardrail that found its context empty might let everything through.
  const missing = (advice: string): object =>
    createUnreadable(() => {
      throw new Error(`an output guardrail reads its run, which has ended. ${advice}`);
    });
  const context = (await done.getRuntime()) ?? missing('Pass runtime to runApproved.');
  const agent = missing('Its agent is not available.');
  const { callId, input } = done;
  const toolCall = { type: 'function_call', callId, name: tool['name'], arguments: JSON.stringify(input) };
  for (const guardrail of guardrails) {
    const behavior = field(await invoke(guardrail, 'run', { context, agent, toolCall, output }), 'behavior');
    const type = field(behavior, 'type');
    if (type === 'rejectContent') return field(behavior, 'message');
    if (type === 'throwException') throw new Error(`the guardrail ${String(guardrail['name'])} refused it.`);
  }
  return output;
}

function listGuardrails(tool: Fields): readonly Fields[] {
  return (tool['inputGuardrails'] ?? []) as Fields[];
}
