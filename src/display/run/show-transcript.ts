import type { ShownTranscript, TranscriptQuery } from '../../contract/agent/transcript.ts';
import type { ApprovalQuestion } from '../../policy/approval/request-state.ts';
import { maySeeReads } from '../../policy/review/read-access.ts';
import type { Roles } from '../../policy/roles.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import type { TranscriptPart } from '../../store/agent/transcripts.ts';
import type { Store } from '../../store/open.ts';
import { isRunOwner } from '../../store/read-visibility.ts';
import { groupBy } from '../../values/group-by.ts';

export interface TranscriptSource extends Roles {
  readonly store: Pick<Store, 'requests' | 'principals' | 'transcripts' | 'accessSettings' | 'runs'>;
}

interface ShowOptions extends TranscriptQuery {
  /** Returns the last entries instead of the first. */
  readonly isLatest?: boolean;
}

/**
 * Returns what `person` may see of a run's transcript, or undefined if they can't find the run. The caller must have
 * authenticated them. Every page, command and route gets it from here, and never through Temporal.
 */
export async function showTranscript(
  runId: string,
  person: string,
  source: TranscriptSource,
  { stage, after, limit = 200, isLatest = false }: ShowOptions = {},
): Promise<ShownTranscript | undefined> {
  const { store } = source;
  const run = await store.runs.get(runId);
  if (run === undefined) return undefined;
  const account = await store.principals.get(person);
  const isOwner = await isRunOwner(account ?? { id: person, groups: [] }, runId, store);
  const maySee = (plan?: ApprovalQuestion): boolean => maySeeReads(person, account, plan, source, isOwner);

  const { requestIds, withheld } = maySee() ? { withheld: [] } : await divideParts(run, stage, maySee, store);
  const filter = { run: runId, stage, requestIds, after, newestFirst: isLatest };
  const found = await store.transcripts.listEntries({ ...filter, limit: limit + 1 });
  const entries = found.slice(0, limit);
  return {
    entries: isLatest ? entries.toReversed() : entries,
    hasMore: found.length > limit,
    withheld,
    isErased: run.prunedAt !== undefined,
  };
}

/**
 * A turn has the audience of the plan that it led to, because that plan inherits the reads of the turns before it.
 * The turns after a stage's last plan have that plan's audience.
 */
async function divideParts(
  run: RunRecord,
  onlyStage: string | undefined,
  maySee: (plan?: ApprovalQuestion) => boolean,
  store: TranscriptSource['store'],
): Promise<{ requestIds?: string[]; withheld: string[] }> {
  const all = await store.transcripts.listParts(run.runId);
  const parts = all.filter(({ stage }) => onlyStage === undefined || stage === onlyStage);
  const shown = new Set<TranscriptPart>();
  for (const ofStage of groupBy(parts, ({ stage }) => stage)) {
    const plans = await Promise.all(ofStage.map(({ requestId }) => findPlan(requestId, store)));
    const last = plans.findLast(Boolean);
    // A turn may still lead to another plan, which starts with its first approvers again.
    const afterLast = last && run.endedAt === undefined ? { ...last, approval: { ...last.approval, level: 0 } } : last;
    for (const [index, part] of ofStage.entries())
      if (maySee(plans.slice(index).find(Boolean) ?? afterLast)) shown.add(part);
  }
  const withheld = parts.filter((part) => !shown.has(part)).map(({ stage }) => stage);
  return { requestIds: [...shown].map(({ requestId }) => requestId), withheld: [...new Set(withheld)] };
}

/** An agent's question has a request too, but whoever answers it may not see reads. */
async function findPlan(requestId: string, { requests }: TranscriptSource['store']) {
  const question = (await requests.get(requestId))?.state.question;
  return question?.approval.action.kind === 'plan' ? question : undefined;
}
