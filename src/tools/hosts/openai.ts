import { mustWait } from '../ask.ts';
import { runOnce, type Execute } from '../execute.ts';
import type { GovernOptions } from '../options.ts';
import { evaluate, field, invoke, type Fields } from '../values.ts';
import { watchAsync } from '../watch.ts';
import { addNote, errorText } from './results.ts';

export function adaptOpenAi(tool: Fields, name: string, options: GovernOptions): unknown {
  const needsApproval = async (runtime: unknown, input: unknown, callId: unknown): Promise<boolean> =>
    (await mustWait(options, { tool: name, input, callId, runtime })) ||
    Boolean(await evaluate(tool['needsApproval'], runtime, input, callId));
  return {
    ...tool,
    name: tool['name'] ?? name,
    ...(Boolean(options.pause) && options.watch !== true && { needsApproval }),
    async execute(input: unknown, runtime: unknown, details: Fields = {}): Promise<unknown> {
      const { toolCall, signal } = details;
      const callId = field(toolCall, 'callId');
      const call = { tool: name, input, callId, signal, runtime, schema: tool['parameters'] };
      const run: Execute = (edited, actionId) => invoke(tool, 'execute', edited, runtime, { ...details, actionId });
      if (options.watch === true) return watchAsync(options, call, (actionId) => run(input, actionId));
      const running = runOnce(options, call, run);
      return tool['outputSchema'] === undefined ? running.then(addNote, errorText) : (await running).result;
    },
  };
}
