import type { CallRequest } from '../../policy/call/call-request.ts';
import { hasStarted } from '../../policy/call/call-status.ts';
import { selectOtherCorrections, type PossibleCorrection } from '../../policy/call/match-correction.ts';
import { getDecidedAtMs, isSentBack } from '../../policy/call/sent-back.ts';
import type { SeenSession } from './gists.ts';
import type { createToolCalls } from './tool-calls.ts';

// A session can have thousands of calls, and a correction comes soon or never.
const MAX_CALLS = 100;

export interface OtherCorrections {
  readonly others: CallRequest[];
  /** Unset if no call of the tool was sent back. */
  readonly seen?: SeenSession;
}

/** Returns the other calls that correct the same draft as this one. */
export async function readOtherCorrections(
  call: PossibleCorrection & { readonly run: string; readonly tool: string },
  toolCalls: ReturnType<typeof createToolCalls>,
): Promise<OtherCorrections> {
  const { run, tool } = call;
  const rejected = await toolCalls.listLatest(run, { tool, isRejected: true, limit: MAX_CALLS });
  const drafts = rejected.filter((each) => isSentBack(each, tool));
  if (drafts.length === 0) return { others: [] };

  const decidedMs = Math.min(...drafts.map(getDecidedAtMs));
  const since = await toolCalls.listLatest(run, { tool, fromMs: decidedMs, limit: MAX_CALLS });
  const oldestMs = since[MAX_CALLS - 1]?.createdAtMs;
  const fromMs = oldestMs === undefined ? decidedMs : oldestMs + 1;
  const recent = drafts.filter((draft) => getDecidedAtMs(draft) >= fromMs);
  const startedIds = since.filter(hasStarted).map(({ requestId }) => requestId);
  return { others: selectOtherCorrections(call, recent, since), seen: { run, tool, fromMs, startedIds } };
}
