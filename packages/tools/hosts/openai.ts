import { isWaiting } from '../ask.ts';
import { CallError } from '../errors.ts';
import { runOnce, type Execute } from '../execute.ts';
import { listContextMembers } from '../later/run-context.ts';
import { RUNNER, type Runner } from '../later/runner.ts';
import type { GovernOptions } from '../options.ts';
import { evaluate, field, invoke, takesSecondParameter, type Fields } from '../values.ts';
import { watchAsync } from '../watch.ts';
import { runGuardrails, trackGuardrails } from './openai-guardrails.ts';
import { isOutputType, showOpenAiResult } from './openai-results.ts';
import { addNoteToParts, errorText } from './results.ts';

export function adaptOpenAi(tool: Fields, name: string, options: GovernOptions): unknown {
  // The SDK shows the model `delete_account` for `delete-account`.
  const alias = name.replaceAll(/[^a-zA-Z0-9]/g, '_');
  const needsApproval = async (runtime: unknown, input: unknown, callId: unknown): Promise<boolean> =>
    (await isWaiting(options, { tool: name, alias, input, callId, runtime })) ||
    Boolean(await evaluate(tool['needsApproval'], runtime, input, callId));
  const runner = makeRunner(tool, name, options);
  // `tool()` keeps this member as it is, and no provider gets a symbol.
  const providerData = { ...(tool['providerData'] as Fields), [RUNNER]: runner };
  return {
    ...tool,
    [RUNNER]: runner,
    providerData,
    ...(Array.isArray(tool['inputGuardrails']) && { inputGuardrails: trackGuardrails(tool) }),
    name: tool['name'] ?? name,
    ...(Boolean(options.pause) && options.watch !== true && { needsApproval }),
    async execute(input: unknown, runtime: unknown, details: Fields = {}): Promise<unknown> {
      const { toolCall, signal } = details;
      const callId = field(toolCall, 'callId');
      const call = {
        tool: name,
        alias,
        input,
        callId,
        signal,
        runtime,
        schema: tool['parameters'],
        validateEdits: (edits: Fields) => runGuardrails(tool, { context: runtime, toolCall }, edits),
        listContext: () => listContextMembers({ context: field(runtime, 'context') }),
        takesContext: takesSecondParameter(tool['execute']),
      };
      const run: Execute = (edited, actionId) => invoke(tool, 'execute', edited, runtime, { ...details, actionId });
      if (options.watch === true) return watchAsync(options, call, (actionId) => run(input, actionId));
      const hasFixedShape = tool['outputSchema'] !== undefined;
      try {
        const finished = await runOnce(options, call, run);
        return hasFixedShape ? finished.result : addNoteToParts(finished, [finished.result].flat(), isOutputType);
      } catch (error) {
        // The application's `errorFunction` decides what the model reads of an error, and `null` ends the run.
        if (error instanceof CallError && error.isToolError && tool['errorFunction'] !== undefined)
          throw (error.cause ?? error) as Error;
        if (hasFixedShape) throw error;
        return errorText(error);
      }
    },
  };
}

function makeRunner(tool: Fields, name: string, options: GovernOptions): Runner {
  return {
    tool: name,
    schema: tool['parameters'],
    options,
    showResult: (given, done) => showOpenAiResult(given, done, tool['outputSchema']),
    prepare({ callId, input }, runtime) {
      const toolCall = { type: 'function_call', callId, name, arguments: JSON.stringify(input) };
      const execute: Execute = (edited, actionId) => invoke(tool, 'execute', edited, runtime, { toolCall, actionId });
      return { runtime, execute, validateEdits: (edits) => runGuardrails(tool, { context: runtime, toolCall }, edits) };
    },
  };
}
