import { redactSecrets, redactSecretsIn, redactsPartOfText } from '../../values/secrets.ts';
import type { MessageCall, MessageRequest, MessageWarning } from './message-request.ts';

/** Hides what the ledger hides. This precedes formatting, which separates a secret from the name that gives it away. */
export function redactRequest({ shownCall, shownWarnings, ...item }: MessageRequest): MessageRequest {
  return {
    ...redactSecretsIn(item),
    // An answer has to find its request, even if the ID looks like a credential.
    requestId: item.requestId,
    workflowId: item.workflowId,
    ...(shownCall && { shownCall: redactCall(shownCall) }),
    ...(shownWarnings && { shownWarnings: shownWarnings.map(redactWarning) }),
  };
}

/** Returns whether redaction cuts into a text that a decision rests on. An agent could hide anything in that gap. */
export function hasHiddenText({
  action,
  context,
  converted,
  isRuled,
  title,
  risk,
  shownCall,
  shownWarnings = [],
}: MessageRequest): boolean {
  // A call's title only repeats its arguments, and Mandate writes the rest of its context.
  const background = shownCall === undefined || isRuled ? [title, risk, context, converted] : context['reason'];
  return redactsPartOfText([action, background, shownWarnings.map(({ diff }) => diff)]);
}

function redactCall({ values, redactedValues, ...call }: MessageCall): MessageCall {
  // `why` may compare a secret number with a limit.
  const why = countNumbers(redactedValues) < countNumbers(values) ? call.ruleReason : call.why;
  return { ...redactSecretsIn({ ...call, why }), values: redactedValues, redactedValues };
}

function countNumbers(data: unknown): number {
  if (typeof data !== 'object' || data === null) return typeof data === 'number' ? 1 : 0;
  return Object.values(data).reduce((count: number, member) => count + countNumbers(member), 0);
}

function redactWarning(warning: MessageWarning): MessageWarning {
  const { text, diff } = warning;
  return { ...warning, text: redactSecrets(text), ...(diff !== undefined && { diff: redactSecrets(diff) }) };
}
