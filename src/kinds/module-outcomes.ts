import type { JsonObject } from '../contract/json.ts';
import { errorMessage } from '../contract/text.ts';
import { hasErrorShape, looksLikeFailedAction } from '../../packages/tools/shared/guessed-error.ts';
import { refusalReportsLostAnswer, reportsLostAnswer } from '../../packages/tools/shared/lost-answer.ts';
import { describeReturnedError, readReturnedError } from '../values/returned-error.ts';
import { createCredentialRedactor } from './credential-redactor.ts';
import type { ExecutionContext, KindCalls } from './kind.ts';
import { UnknownResult } from './unknown-result.ts';

/**
 * Checks what a user's module reports. `{ happened: await bank.pay() }` may pass on an error, and an error may quote one of
 * the kind's `credentials`, as `fetch` does for an invalid header.
 */
export function checkModuleOutcomes(
  ready: Readonly<KindCalls>,
  credentials: readonly string[],
  { isMcpTool }: { readonly isMcpTool: boolean },
): KindCalls {
  // An MCP tool's answer has had all these tests already, unless its server's `errors` turns them off.
  const isSuspect = isMcpTool ? hasErrorShape : looksLikeFailedAction;

  function findReceiptError(receipt: JsonObject, { draft }: ExecutionContext): string | undefined {
    return isSuspect(receipt, draft) ? describeReturnedError(receipt) : readReturnedError(receipt);
  }

  function redact(text: string, context: ExecutionContext): string {
    return createCredentialRedactor(credentials, context).inText(text);
  }

  async function call<Result>(
    run: (context: ExecutionContext) => Promise<Result>,
    context: ExecutionContext,
  ): Promise<Result> {
    return run(context).catch((error: unknown) => {
      // The log and Temporal's history also get an error's causes.
      const quotesCredential = listMessages(error).some((message) => redact(message, context) !== message);
      throw quotesCredential ? new Error(redact(errorMessage(error), context)) : error;
    });
  }

  const { context: lookUpFacts } = ready;
  return {
    context: lookUpFacts && ((context) => call(lookUpFacts, context)),
    check: (context) => call(ready.check, context),
    inspect: (context) => call(ready.inspect, context),
    async execute(context) {
      const result = await call(ready.execute, context);
      if ('failed' in result) {
        const failed = redact(result.failed, context);
        // `catch (error) { return { failed: error.message } }` also catches a timeout that came after the effect.
        if (!isMcpTool && refusalReportsLostAnswer(result.failed))
          throw new UnknownResult('reported_loss', 'The action reported a failure: ', failed);
        return { ...result, failed };
      }
      const error = findReceiptError(result.happened, context);
      if (error === undefined) return result;
      const code = reportsLostAnswer(error) ? 'reported_loss' : 'guessed_error';
      throw new UnknownResult(code, 'The receipt looks like an error: ', redact(error, context));
    },
    async lookUp(context) {
      const found = await call(ready.lookUp, context);
      if ('unknown' in found)
        return { unknown: redact(found.unknown, context), ...(found.hasNoLookUp && { hasNoLookUp: true }) };
      const error = findReceiptError(found.happened, context);
      return error === undefined ? found : { unknown: `The lookup returned an error: ${redact(error, context)}` };
    },
  };
}

function listMessages(error: unknown): string[] {
  const chain = new Set([error]);
  for (const each of chain) if (each instanceof Error && each.cause !== undefined) chain.add(each.cause);
  return [...chain].map((each) => errorMessage(each));
}
