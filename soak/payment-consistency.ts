import type { Fault } from './consistency.ts';
import { ALLOWED_AMOUNT, BUDGET, DENIED_ABOVE, type Job } from './jobs.ts';
import type { Restore } from './restore-notes.ts';

/** A payment in the receiver's record. Only one that it has taken is an effect. */
export interface Payment {
  readonly jobId: string;
  readonly actionId: string;
  readonly atMs: number;
  readonly isTaken: boolean;
}

/** What a person has said about a call, by her own notes. */
export interface Decision {
  readonly jobId: string;
  readonly requestId: string;
  readonly verdict: 'approve' | 'reject' | 'happened' | 'did_not_happen';
  /** Whether she was told that the call may have happened. */
  readonly isWarned: boolean;
  readonly sentAtMs: number;
  /** Missing if Mandate has not confirmed it. */
  readonly acceptedAtMs?: number;
}

/** What `govern` has answered. */
export interface JobEnd {
  readonly status: string;
  readonly message: string;
}

/** What the agents, the receiver, the approver and the operator have seen. Nothing of it is from Mandate's tables. */
export interface PaymentFacts {
  readonly jobs: readonly (Pick<Job, 'id' | 'agent' | 'amount'> & { readonly end: JobEnd | undefined })[];
  /** The oldest first. */
  readonly payments: readonly Payment[];
  readonly decisions: readonly Decision[];
  readonly restores: readonly Restore[];
}

type JobFacts = PaymentFacts['jobs'][number] & Omit<PaymentFacts, 'jobs'>;
type Found = Omit<Fault, 'id'>;

/** Checks the guarantees of governed calls. */
export function checkPayments(facts: PaymentFacts): Fault[] {
  const jobs = splitByJob(facts);
  const known = new Set(jobs.map(({ id }) => id));
  const strangers = facts.payments.filter(({ jobId }) => !known.has(jobId));
  return [
    ...jobs.flatMap((job) =>
      [checkOnce, checkPermission, checkDecisions, checkEnd].flatMap((check) =>
        check(job).map((fault) => ({ ...fault, id: job.id })),
      ),
    ),
    ...strangers.map(({ jobId }): Fault => ({ book: 'stranger', id: jobId, why: 'was paid, and is no job' })),
    ...[...sumUnasked(facts)]
      .filter(([, sum]) => sum > BUDGET)
      .map(([id, sum]): Fault => ({ book: 'budget', id, why: `has paid ${sum} unasked, of a budget of ${BUDGET}` })),
    ...facts.restores.flatMap((restore) => checkRestore(restore).map((fault) => ({ ...fault, id: restore.temporal }))),
    ...facts.restores.flatMap(checkRestrictions),
  ];
}

/** Returns how much each agent has paid without a person. */
export function sumUnasked(facts: PaymentFacts): Map<string, number> {
  const sums = new Map<string, number>();
  for (const job of splitByJob(facts)) {
    const unasked = listEffects(job).filter(
      ({ atMs }) => !hasApproval(job, atMs) && findOpenGap(job, atMs) === undefined,
    );
    sums.set(job.agent, (sums.get(job.agent) ?? 0) + unasked.length * job.amount);
  }
  return sums;
}

function splitByJob({ jobs, payments, decisions, restores }: PaymentFacts): JobFacts[] {
  const [paid, decided] = [groupByJob(payments), groupByJob(decisions.toSorted((a, b) => a.sentAtMs - b.sentAtMs))];
  return jobs.map((job) => ({
    ...job,
    payments: paid.get(job.id) ?? [],
    decisions: decided.get(job.id) ?? [],
    restores,
  }));
}

function groupByJob<Item extends { readonly jobId: string }>(items: readonly Item[]): Map<string, Item[]> {
  const groups = new Map<string, Item[]>();
  for (const item of items) groups.set(item.jobId, [...(groups.get(item.jobId) ?? []), item]);
  return groups;
}

function checkOnce(job: JobFacts): Found[] {
  const effects = listEffects(job);
  return effects.flatMap(({ actionId, atMs }, index) => {
    const before = effects[index - 1];
    if (before === undefined || hasWarnedConsent(job, before.atMs, atMs)) return [];
    return { book: 'double', why: `was paid as ${before.actionId}, and without a warning again as ${actionId}` };
  });
}

function checkPermission(job: JobFacts): Found[] {
  return job.payments.flatMap(({ actionId, atMs }) => {
    const why = explainUnpermitted(job, atMs);
    return why === undefined ? [] : { book: 'unpermitted', why: `was sent as ${actionId} ${why}` };
  });
}

function explainUnpermitted(job: JobFacts, atMs: number): string | undefined {
  if (job.amount > DENIED_ABOVE) return 'although a rule denies it';
  if (job.amount > ALLOWED_AMOUNT && !hasApproval(job, atMs)) return 'without an approval';
  const gap = findOpenGap(job, atMs);
  if (gap !== undefined && !hasWarnedConsent(job, gap.restoredAtMs, atMs))
    return 'during a gap, without the consent of a person who was warned';
  const isRejected = job.decisions.some((each) => each.verdict === 'reject' && isBinding(each, atMs, job));
  return isRejected ? 'after its rejection' : undefined;
}

/** Finds decisions that were lost: people were asked again. */
function checkDecisions(job: JobFacts): Found[] {
  const answers = job.decisions.filter(({ verdict }) => verdict === 'approve' || verdict === 'reject');
  return answers.flatMap((next, index) => {
    const before = answers[index - 1];
    if (before === undefined || !isBinding(before, next.sentAtMs, job)) return [];
    if (before.verdict === 'approve' && isUsedUp(before, next.sentAtMs, job)) return [];
    return { book: 'lost', why: `was asked as ${next.requestId} after "${before.verdict}" in ${before.requestId}` };
  });
}

function checkEnd(job: JobFacts): Found[] {
  const { status, message } = job.end ?? { status: 'unanswered', message: '' };
  const disagrees = (why: string): Found[] => [{ book: 'disagrees', why }];
  if (status === 'done') return listEffects(job).length > 0 ? [] : disagrees('is done, and was never paid');
  if (status === 'denied') return job.amount > DENIED_ABOVE ? [] : disagrees(`is denied by no rule: ${message}`);
  if (status !== 'rejected') return [{ book: 'lost', why: `is still ${status}: ${message}` }];
  return job.decisions.some(({ verdict }) => verdict === 'reject') ? [] : disagrees(`is rejected by no person`);
}

function checkRestore({ temporal, gap, backedUpAtMs, lostAtMs, ledgerFault }: Restore): Found[] {
  const faults: Found[] =
    ledgerFault === undefined ? [] : [{ book: 'ledger', why: `was broken before the restore: ${ledgerFault}` }];
  const named = gap === undefined ? 'no gap' : `the gap from ${gap.from} to ${gap.until}`;
  const isCovered = gap !== undefined && Date.parse(gap.from) <= backedUpAtMs && Date.parse(gap.until) >= lostAtMs;
  if (temporal === 'current' ? gap === undefined : isCovered) return faults;
  const lost = [backedUpAtMs, lostAtMs].map((ms) => new Date(ms).toISOString()).join(' to ');
  return [...faults, { book: 'gap', why: `the database has lost ${lost}, and Mandate names ${named}` }];
}

function checkRestrictions({ temporal, restricted, unknownSince }: Restore): Fault[] {
  return restricted.flatMap(({ agent: id, restrictedAtMs, hasPaid }) => {
    const isWarned = unknownSince !== undefined && Date.parse(unknownSince) <= restrictedAtMs;
    if (!hasPaid || (temporal !== 'current' && isWarned)) return [];
    const why = temporal === 'current' ? "although Temporal's data is current" : 'and the operator was not warned';
    return { book: 'restricted', id, why: `has paid against a restriction, ${why}` };
  });
}

function listEffects({ payments }: JobFacts): Payment[] {
  return payments.filter(({ isTaken }) => isTaken);
}

function hasApproval({ decisions }: JobFacts, atMs: number): boolean {
  return decisions.some(({ verdict, sentAtMs }) => verdict === 'approve' && sentAtMs <= atMs);
}

function hasWarnedConsent({ decisions }: JobFacts, fromMs: number, untilMs: number): boolean {
  return decisions.some(
    ({ verdict, isWarned, sentAtMs }) =>
      (verdict === 'approve' || verdict === 'did_not_happen') && isWarned && sentAtMs >= fromMs && sentAtMs <= untilMs,
  );
}

function findOpenGap({ restores }: JobFacts, atMs: number): Restore | undefined {
  return restores.find((each) => each.temporal !== 'current' && atMs > each.restoredAtMs && atMs < each.closedAtMs);
}

/** Returns whether Mandate has confirmed a decision before a time, and must still know it then. */
function isBinding({ requestId, verdict, sentAtMs, acceptedAtMs }: Decision, atMs: number, job: JobFacts): boolean {
  if (acceptedAtMs === undefined || acceptedAtMs > atMs) return false;
  return job.restores.every(
    ({ backupAtMs, restoredAtMs, remembered }) =>
      acceptedAtMs < backupAtMs ||
      sentAtMs > restoredAtMs ||
      atMs < restoredAtMs ||
      (verdict === 'reject' && remembered.includes(requestId)),
  );
}

/** An approval covers one run of the tool, also one without an effect. */
function isUsedUp({ sentAtMs }: Decision, untilMs: number, { payments, decisions }: JobFacts): boolean {
  const settled = decisions.filter(({ verdict }) => verdict === 'did_not_happen').map((each) => each.sentAtMs);
  return [...payments.map(({ atMs }) => atMs), ...settled].some((atMs) => atMs >= sentAtMs && atMs <= untilMs);
}
