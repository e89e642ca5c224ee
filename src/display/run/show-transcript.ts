import type { KeptRead } from '../../contract/agent/kept-reads.ts';
import type { ModelTokens } from '../../contract/agent/model-cost.ts';
import type { Told, TranscriptEntry } from '../../contract/agent/transcript.ts';
import { agentWorkflowId } from '../../contract/ids.ts';
import { redactReadResult } from '../../policy/read-diff/parse-result.ts';
import { maySeeReads } from '../../policy/review/read-access.ts';
import { roleOf, toTrustedUnregisteredPerson } from '../../policy/roles.ts';
import type { ReadsSource } from '../plan/show-reads.ts';
import { sumTokens } from '../../policy/agent/transcript.ts';

export interface ShownTranscript {
  readonly entries: readonly TranscriptEntry[];
  /** How many more entries there are, which this person may not see. */
  readonly withheld: number;
  readonly tokens: ModelTokens;
}

/**
 * Returns what `person` may see of a run's model calls. A turn has the audience of the plan that it led to. If there is
 * none, only operators see it. The caller must have authenticated them.
 */
export async function showTranscript(run: string, person: string, source: ReadsSource): Promise<ShownTranscript> {
  const { requests, principals, keptReads } = source.store;
  const account = await principals.get(person);
  const isActive = account === undefined || (account.kind === 'person' && account.disabledAt === null);
  const isOperator = isActive && roleOf(account ?? toTrustedUnregisteredPerson(person), source) === 'operator';

  /** Returns undefined if the turn is withheld. */
  const loadReads = async (requestId: string, { stage, turn }: TranscriptEntry) => {
    const { question } = (await requests.get(requestId))?.state ?? {};
    const isApprover = question?.approval.action.kind === 'plan' && maySeeReads(person, account, question, source, false);
    if (!isOperator && !isApprover) return undefined;
    const set = await keptReads.findSet({ requestId, name: `turn/${turn}` });
    return set?.reads ?? keptReads.listUpToTurn({ run, agentId: agentWorkflowId(run, stage), turn });
  };

  const stored = await keptReads.listTranscript(run);
  const turns = new Map<string, readonly KeptRead[] | undefined>();
  const entries: TranscriptEntry[] = [];
  for (const { requestId, entry } of stored) {
    const key = `${requestId}/${entry.turn}`;
    if (!turns.has(key)) turns.set(key, await loadReads(requestId, entry));
    const reads = turns.get(key);
    if (reads === undefined) continue;
    entries.push({ ...entry, ...(entry.told && { told: entry.told.map((each) => insertRead(each, reads)) }) });
  }
  const tokens = sumTokens(stored.map(({ entry }) => entry));
  return { entries, withheld: stored.length - entries.length, tokens };
}

function insertRead({ read: digest, ...told }: Told, reads: readonly KeptRead[]): Told {
  const text = reads.find((each) => each.digest === digest)?.text;
  return text === undefined ? told : { ...told, text: redactReadResult(text) };
}
