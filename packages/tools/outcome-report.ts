import { readAccess } from './access.ts';
import { isAborted } from './call.ts';
import { post } from './connection.ts';
import { TooOldError } from './errors.ts';
import { toJson } from './json.ts';
import { explain } from './outage.ts';
import { describeLoss, describeResending, isUnanswered } from './report-queue.ts';
import { resend } from './reports.ts';
import { MAX_BODY_BYTES } from './request.ts';
import type { Fields } from './values.ts';
import type { Asking } from './wait.ts';
import { warn, warnOnce } from './warnings.ts';

// Tells Mandate how an attempt has ended. Nothing here throws, because the caller needs the result even in an outage.

interface Action {
  readonly id: string;
}

export async function report(asking: Asking, action: Action, fields: Fields): Promise<void> {
  const { outcome } = fields;
  await send(asking, action, fields)
    // The outcome matters more than a result that is too large or isn't JSON.
    .catch(() => send(asking, action, { outcome }))
    .catch((error: unknown) => warn(describeLoss(nameOutcome(action, outcome), explain(error))));
}

/** Reports a temporary failure, and returns whether Mandate has confirmed another attempt. */
export async function requestRetry(
  asking: Asking,
  action: Action,
  error: string,
  later?: Fields,
): Promise<'confirmed' | 'refused' | 'unanswered'> {
  const failed = { outcome: 'failed', error };
  try {
    const answer = await send(asking, action, { ...failed, temporary: true, later });
    if (answer === undefined) return 'unanswered';
    return answer['retryAt'] === undefined ? 'refused' : 'confirmed';
  } catch (refusal) {
    const reason = refusal instanceof TooOldError ? 'this Mandate is too old. Upgrade it.' : explain(refusal);
    warnOnce(`temporary failures are treated as final: ${reason}`);
    await report(asking, action, failed);
    return 'refused';
  }
}

/** Returns undefined, and continues in the background, if Mandate doesn't answer. */
async function send({ options, call, attempt }: Asking, action: Action, fields: Fields): Promise<Fields | undefined> {
  const path = `/${encodeURIComponent(action.id)}/outcome`;
  // Only a server that knows `later` accepts this field.
  const aborted = options.later === true && isAborted(call) ? true : undefined;
  const body = { attempt, ...fields, aborted };
  const limitMs = call.getReportMs?.();
  const signal = limitMs === undefined ? undefined : AbortSignal.timeout(limitMs);
  try {
    return await post(options, path, body, { signal });
  } catch (error) {
    if (!isUnanswered(error) && error !== signal?.reason) throw error;
    const { outcome } = fields;
    const subject = nameOutcome(action, outcome);
    const texts = { text: toJson(body, MAX_BODY_BYTES), bareText: JSON.stringify({ attempt, outcome }) };
    warn(describeResending(subject, error));
    resend({ access: readAccess(options), path, subject, ...texts });
    return undefined;
  }
}

/** Includes the outcome, so that an operator can reconcile a lost one from the log. */
function nameOutcome({ id }: Action, outcome: unknown): string {
  return `the outcome of action ${id} (${String(outcome)})`;
}
