import { isServerTool, toModelName } from '../../contract/agent/model-names.ts';
import type { TranscriptResult } from '../../contract/agent/transcript.ts';
import { digestOf } from '../../contract/canonical.ts';
import { JsonObject } from '../../contract/json.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { asText } from '../../values/own-value.ts';
import type { TranscriptAddition, TranscriptProgress } from './progress.ts';

interface Refusal {
  readonly name: string;
  readonly digest: string | undefined;
  readonly reason: string;
}

/**
 * Gives the last calls of a turn their results. No further request has those, so a refusal comes from the `ledger`.
 * It may be the very one that has ended the turn.
 */
export function describeEnding(
  ledger: readonly Pick<LedgerEntry, 'type' | 'time' | 'body'>[],
  before: TranscriptProgress,
): TranscriptAddition {
  const refusals = ledger.filter(({ time }) => time >= (before.lastReply?.time ?? '')).flatMap(toRefusals);
  const contents = before.open.map(({ number: call, name, digest }): TranscriptResult => {
    const refusal = refusals.find((each) => each.name === name && each.digest === digest);
    if (refusal === undefined) return { type: 'result', call, name, outcome: 'unanswered' };
    return { type: 'result', call, name, outcome: 'refused', reason: refusal.reason };
  });
  return { contents, progress: { ...before, open: [] } };
}

/** Leaves out the note for the approver and the item, which are no part of an action. */
export function digestArguments(input: unknown): string {
  const members = Object.entries(JsonObject.safeParse(input).data ?? {});
  return digestOf(Object.fromEntries(members.filter(([name]) => !/^(?:note_for_approver|plan_item)/.test(name))));
}

function toRefusals({ type, body }: Pick<LedgerEntry, 'type' | 'body'>): Refusal[] {
  if (type === 'proposal.refused') {
    const { kind, ...own } = JsonObject.safeParse(body['action']).data ?? {};
    if (typeof kind !== 'string') return [];
    const digest = digestArguments(isServerTool(kind) ? own['payload'] : own);
    return [{ name: toModelName(kind), digest, reason: asText(body['reason']) ?? '' }];
  }
  const [tool, rule] = [asText(body['tool']), asText(body['rule'])];
  if (tool === undefined || rule === undefined || body['refusal'] === undefined) return [];
  return [{ name: toModelName(tool), digest: asText(body['digest']), reason: `Rule ${rule} didn't allow this read.` }];
}
