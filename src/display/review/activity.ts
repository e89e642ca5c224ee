import { z } from 'zod';
import type { JsonObject } from '../../contract/json.ts';
import { EndedRound, EvidenceCall, StageUsage, type StageActivity } from '../../contract/run/evidence.ts';
import { truncate } from '../../values/truncate.ts';

/** The bodies of the ledger entries `agent.event` that people see while an agent works. */
export const WorkEvent = z.discriminatedUnion('event', [
  EvidenceCall.extend({ event: z.literal('call') }),
  StageUsage.extend({ event: z.literal('usage') }),
  EndedRound.extend({ event: z.literal('round') }),
  z.object({ event: z.literal('message'), message: z.string() }),
  z.object({ event: z.literal('warning'), message: z.string() }),
  z.object({ event: z.literal('waiting'), until: z.string(), message: z.string() }),
  z.object({ event: z.literal('stalled'), message: z.string() }),
  z.object({ event: z.literal('continued') }),
]);

const MAX_CHARACTERS = 200;
const VERDICTS = { allow: '', deny: 'denied: ', ask: 'asks for approval: ' } as const;

/** Returns an agent's activity after an `agent.event`. */
export function updateActivity(activity: StageActivity, body: JsonObject): StageActivity {
  const { data: event } = WorkEvent.safeParse(body);
  const { doing: _doing, waitsUntil: _waitsUntil, ...totals } = activity;
  switch (event?.event) {
    case 'call':
      return { ...totals, doing: VERDICTS[event.verdict] + shortenToLine(event.title) };
    case 'continued':
      return totals;
    case 'stalled':
    case 'message':
      return { ...totals, doing: shortenToLine(event.message) };
    case 'waiting':
      return { ...totals, doing: shortenToLine(event.message), waitsUntil: event.until };
    case 'usage':
      return { ...activity, usage: StageUsage.parse(event) };
    case 'round':
      return { ...totals, lastRound: EndedRound.parse(event) };
    default:
      return activity;
  }
}

/** Returns the start of the first line, and marks a cut. */
export function shortenToLine(text: string): string {
  const whole = text.trim();
  const line = truncate(whole.split('\n', 1)[0] ?? '', MAX_CHARACTERS);
  return line === whole ? line : `${line} ...`;
}
