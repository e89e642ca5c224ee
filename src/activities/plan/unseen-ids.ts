import { LRUCache } from 'lru-cache';
import type { AgentDeps } from '../../agent-runtime/agent-deps.ts';
import { detectUnknownIdentifiers } from '../../agent-runtime/enforcement/enforce.ts';
import type { StepWarning } from '../../contract/agent/exact-plan.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { isNewFileName, toSourceText, type SourceText } from '../../policy/enforcement/provenance.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { listToldData } from '../agent/turn/told-data.ts';
import type { SentProposal } from '../agent/workflow/admit-proposal.ts';

const MAX_WARNING = 500;

// What a turn was told includes the stage's earlier lists and their receipts, and doesn't change while it makes a list.
const TOLD = new LRUCache<string, SourceText, () => Promise<SourceText>>({
  maxSize: 32_000_000,
  sizeCalculation: ({ text }) => text.length + 1_000,
  ttl: 300_000,
  updateAgeOnGet: true,
  ttlAutopurge: true,
  ignoreFetchAbort: true,
  fetchMethod: (_key, _stale, { context: read }) => read(),
});

/** Withholding the action would leave a hole in the plan that the approver can't fill. */
export async function warnOfUnseenIds(
  { event, seen, sender: { id }, agent, turn }: SentProposal,
  deps: AgentDeps,
): Promise<StepWarning[]> {
  const { spec, requestId } = agent;
  const context = async (): Promise<SourceText> => ({ text: toSourceText(await listToldData(id, spec, deps.store)) });
  const readTold = (): Promise<SourceText> => TOLD.forceFetch(`${requestId}/${turn.number}`, { context });
  const proposed = { id, spec, proposal: event, seen, readTold, isForPlan: true };
  const { unsupported } = await detectUnknownIdentifiers(proposed, deps);
  const unseen = unsupported.flatMap(({ argument, parts }) =>
    parts.filter((part) => !isNewFileName(event.action, argument, part)),
  );
  const ids = [...new Set(unseen)];
  if (ids.length === 0) return [];

  // Redaction can't recognize a password once it's quoted without its field.
  const visible = JSON.stringify(redactSecretsIn(event.action)).toLowerCase();
  const named = ids.filter((each) => visible.includes(each.toLowerCase())).join(', ') || 'an ID';
  const text = `The agent may have made up ${truncateWithEllipsis(named, MAX_WARNING)}, which Mandate didn't find in its inputs or results.`;
  // An approver's correction removes the warning along with the last of these IDs.
  const isTraceable = ids.join().length <= MAX_WARNING && ids.every((each) => visible.includes(each.toLowerCase()));
  return [{ code: 'unseen_id', text, ...(isTraceable && { ids }) }];
}
