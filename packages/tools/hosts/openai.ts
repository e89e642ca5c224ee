import { isWaiting } from '../ask.ts';
import type { Call } from '../call.ts';
import { CallError } from '../errors.ts';
import { runOnce, type Execute } from '../execute.ts';
import { reparse } from '../later/reparse.ts';
import { listContextMembers } from '../later/run-context.ts';
import { RUNNER, type Runner } from '../later/runner.ts';
import type { GovernOptions } from '../options.ts';
import { evaluate, field, invoke, takesSecondParameter, type Fields } from '../values.ts';
import { warnOnce } from '../warnings.ts';
import { watchAsync } from '../watch.ts';
import { refuseVersion } from './older-versions.ts';
import { runGuardrails, trackGuardrails } from './openai-guardrails.ts';
import { isOutputType, showOpenAiResult } from './openai-results.ts';
import { addNoteToParts, errorText } from './results.ts';

export function adaptOpenAi(tool: Fields, name: string, options: GovernOptions): unknown {
  // The SDK shows the model `delete_account` for `delete-account`.
  const alias = name.replaceAll(/[^a-zA-Z0-9]/g, '_');
  const needsApproval = async (runtime: unknown, given: unknown, callId: unknown): Promise<boolean> => {
    const input = await parseForApproval(tool['parameters'], given, isRecentSdk);
    if (await isWaiting(options, { tool: name, alias, input, callId, runtime })) return true;
    return Boolean(await evaluate(tool['needsApproval'], runtime, given, callId));
  };
  const runner = makeRunner(tool, name, options);
  // Since 0.14, `tool()` keeps this member as it is, and no provider gets a symbol.
  let providerData: unknown = { ...(tool['providerData'] as Fields), [RUNNER]: runner };
  // Older versions never read it, which is the only sign that they don't pass on the run's signal either.
  let isRecentSdk = false;
  return {
    ...tool,
    [RUNNER]: runner,
    get providerData(): unknown {
      isRecentSdk = true;
      return providerData;
    },
    set providerData(value: unknown) {
      providerData = value;
    },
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
      if (!isRecentSdk) checkOlderSdk(call, options);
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

/**
 * Only the newest versions parse the arguments for `needsApproval`. Without the schema's defaults, the approval would be
 * for another call than the one that `execute` makes.
 */
async function parseForApproval(schema: unknown, input: unknown, mayBeParsed: boolean): Promise<unknown> {
  const once = await reparse(schema, input);
  if (once.problem !== undefined) return input;
  if (!mayBeParsed) return once.value;
  // A schema that turns euros into cents must not be applied twice.
  const twice = await reparse(schema, once.value);
  return twice.digest === once.digest ? once.value : input;
}

/** Throws if an older SDK would ignore an option. */
function checkOlderSdk({ tool, runtime }: Call, options: GovernOptions): void {
  // The tools of AI SDK 4 have `parameters` too, so they end up in this adapter. They can't pause or notice an abort.
  if (field(runtime, 'toolCallId') !== undefined) throw refuseVersion(tool, 'AI SDK');
  const isInRun = field(runtime, 'usage') !== undefined;
  if (!isInRun) return;
  const problem = `this version of @openai/agents doesn't tell ${tool} when its run is aborted`;
  const advice = 'Upgrade to 0.14 or newer, or call withdraw when you abort a run.';
  if (options.withdrawOnAbort === true)
    throw new TypeError(`govern: withdrawOnAbort can't work, because ${problem}. ${advice}`);
  const waitsInRun = options.later !== true && !options.pause && options.waitSeconds !== 0;
  if (waitsInRun) warnOnce(`${problem}, so a waiting call still runs once approved. ${advice}`);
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
