import type { CalledRead } from '../../contract/agent/reads.ts';
import { looksLikeError } from '../../../packages/tools/shared/guessed-error.ts';
import { reportsLostAnswer } from '../../../packages/tools/shared/lost-answer.ts';

const MAX_ERROR = 2_000;

const CREDENTIAL = String.raw`(?:token|credentials?|api[ _-]?key|access[ _-]?key|password|log-?in)`;
const MISSING_CREDENTIAL = new RegExp(
  String.raw`${CREDENTIAL} (?:is |are |was )?(?:missing|required|not (?:found|set|provided|configured))`,
  'i',
);
const REFUSED_CREDENTIAL = new RegExp(
  [
    String.raw`unauthori[sz]ed|unauthenticated|not[ _](?:authed|authenticated|logged in|signed in)|re-?authenticate`,
    String.raw`authentication[ _]?(?:has )?(?:failed|failure|error|required)|requires authentication|failed to authenticate`,
    String.raw`(?:invalid|expired|revoked|bad|incorrect|missing)[ _]?(?:(?:or|expired|access|auth|api|bearer|refresh|oauth)[ _])*${CREDENTIAL}`,
    String.raw`(?:${CREDENTIAL}|session|JWT)[ _]?(?:is |are |has |have |was |been )*(?:expired|revoked|invalid)`,
    String.raw`invalid[ _](?:auth|grant|session[ _]id)|access denied for user|\b(?:NOAUTH|WRONGPASS)\b`,
    String.raw`(?:HTTP|status|code|error)\W{0,3}401\b`,
  ].join('|'),
  'i',
);
const UNAVAILABLE =
  /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|no such host|connection refused|(?:could not|couldn't|failed to|unable to) connect|service unavailable|too many requests|rate[ _-]?limit|(?:HTTP|status|code)\W{0,3}(?:429|503)\b/i;
// These errors often quote what the agent was looking for, which can be any words.
const NOT_FOUND =
  /\bnot[ _]found|no such (?!host)|does(?: not|n't) exist|waiting for (?:element|locator|selector|getBy)/i;

/**
 * Returns what a read says about its server. Most errors about the read itself are `unclear`, because a server may check
 * the arguments before it uses its credentials.
 */
export function assessRead(read: CalledRead): 'served' | 'unserved' | 'unclear' {
  if (read.outcome === 'read') {
    // Some servers return their errors like any other result.
    const isError = read.text.length <= MAX_ERROR && looksLikeError(parseResult(read.text));
    return isError && reportsLoginFailure(read.text) ? 'unserved' : 'served';
  }
  if (read.isToolError !== true) return 'unserved';
  const error = read.reason.slice(0, MAX_ERROR);
  if (reportsLoginFailure(error)) return 'unserved';
  if (NOT_FOUND.test(error)) return 'served';
  return UNAVAILABLE.test(error) || reportsLostAnswer(error) ? 'unserved' : 'unclear';
}

/** The run's error gets this, so it doesn't quote the tool, whose words may be a part of its result. */
export function explainUnserved(tool: string, read: CalledRead): string {
  if (read.outcome !== 'read' && read.isToolError !== true) return read.reason;
  const words = (read.outcome === 'read' ? read.text : read.reason).slice(0, MAX_ERROR);
  return reportsLoginFailure(words)
    ? `${tool} reported a failed login, so check that server's credentials.`
    : `${tool} reported a timeout, a rate limit or an unreachable service.`;
}

function reportsLoginFailure(error: string): boolean {
  return MISSING_CREDENTIAL.test(error) || (REFUSED_CREDENTIAL.test(error) && !NOT_FOUND.test(error));
}

function parseResult(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
