import { field, invoke, isObject, toText, type Fields } from '../values.ts';

// The SDK runs a tool's input guardrails on the model's arguments, before an approver has edited them.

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

function listGuardrails(tool: Fields): readonly Fields[] {
  return (tool['inputGuardrails'] ?? []) as Fields[];
}
