import { errorMessage } from '../contract/text.ts';
import { readReturnedError } from '../values/returned-error.ts';
import { redactKnownSecrets } from '../values/secrets.ts';
import type { ExecutionContext, KindCalls } from './kind.ts';

type ModuleCalls = Omit<KindCalls, 'inspect'>;

/**
 * Checks what a user's module reports. `{ happened: await bank.pay() }` may pass on an error, and an error may quote one of
 * the kind's `credentials`, as `fetch` does for an invalid header.
 */
export function checkModuleOutcomes(ready: ModuleCalls, credentials: readonly string[]): ModuleCalls {
  function redact(text: string, { settings: { kindCredentials = {} } }: ExecutionContext): string {
    const values = credentials.map((name) => kindCredentials[name]?.trim() ?? '');
    return redactKnownSecrets(text, values.filter(mayBeSecret));
  }

  async function call<Result>(
    run: (context: ExecutionContext) => Promise<Result>,
    context: ExecutionContext,
  ): Promise<Result> {
    return run(context).catch((error: unknown) => {
      const message = redact(errorMessage(error), context);
      throw message === errorMessage(error) ? error : new Error(message);
    });
  }

  const { context: lookUpFacts } = ready;
  return {
    context: lookUpFacts && ((context) => call(lookUpFacts, context)),
    async check(context) {
      const why = await call(ready.check, context);
      return why && redact(why, context);
    },
    async execute(context) {
      const result = await call(ready.execute, context);
      if ('failed' in result) return { ...result, failed: redact(result.failed, context) };
      const error = readReturnedError(result.happened);
      if (error !== undefined) throw new Error(`The receipt only has an error: ${redact(error, context)}`);
      return result;
    },
    async lookUp(context) {
      const found = await call(ready.lookUp, context);
      if ('unknown' in found) return { unknown: redact(found.unknown, context) };
      const error = readReturnedError(found.happened);
      return error === undefined ? found : { unknown: `The lookup returned an error: ${redact(error, context)}` };
    },
  };
}

/** Kinds also list settings such as a port or a region, and removing `eu` from every word would garble the error. */
function mayBeSecret(value: string): boolean {
  return value.length >= 8;
}
