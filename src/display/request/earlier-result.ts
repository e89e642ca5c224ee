import type { CallRequest } from '../../policy/call/call-request.ts';
import { getRunMs } from '../../policy/call/executed-arguments.ts';
import { mayQuoteCall } from '../../policy/call/possible-repeat.ts';
import { summarizeResult } from '../../policy/review/result-line.ts';
import type { Store } from '../../store/open.ts';
import { escapeControls } from '../../values/plain-text.ts';

/**
 * Says in one line what the call that a request would repeat has returned. It's read from that call, because a copy in
 * the request would outlast its retention. Empty if no result is stored.
 */
export async function summarizeEarlierResult(
  { draft }: CallRequest,
  { toolCalls }: Pick<Store, 'toolCalls'>,
): Promise<string> {
  const { outdated, doneAt, identity } = draft.call;
  const at = outdated?.at ?? doneAt;
  if (at === undefined) return '';
  const runs = await toolCalls.listRuns(outdated?.identity ?? identity);
  const earlier = runs.find(({ state }) => getRunMs(state) === Date.parse(at));
  if (earlier === undefined || !mayQuoteCall(draft.call.question, earlier.state)) return '';
  // A result that is too large for the receipt would be slow to redact.
  const result = earlier.state.draft.receipt?.['result'];
  if (result === undefined) return '';
  const { line, link = '' } = summarizeResult(result);
  return escapeControls(line || link);
}
