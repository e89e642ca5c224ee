import { checkChats, listRetriedRefunds, type ChatFacts } from './chats/consistency.ts';
import { checkConsistency, statusOf, type Fault } from './consistency.ts';
import { checkCustomers, type CustomerFacts } from './customers/consistency.ts';
import type { DraftFacts } from './facts.ts';
import { checkInvoices, sumUnaskedByVendor, type InvoiceFacts } from './invoices/consistency.ts';
import { checkOutages } from './outages/consistency.ts';
import type { OutageFacts } from './outages/facts.ts';
import { summarizeOutages, type OutageSummary } from './outages/summary.ts';
import { checkPayments, sumUnasked, type PaymentFacts } from './payment-consistency.ts';
import type { Received } from './receiver.ts';
import type { LedgerSummary } from './ledger-summary.ts';
import {
  checkRuns,
  countCoveredSteps,
  countReplannedSteps,
  type ObservedRun,
  type RunFacts,
} from './runs/consistency.ts';
import { isPlannedRun, readPlanning } from './runs/plan.ts';
import { checkWages, type WageFacts } from './wages/consistency.ts';

type Counts = Readonly<{ [what: string]: number }>;

/** What a soak found. */
export interface Report {
  readonly seed: string;
  readonly store: string;
  readonly ok: boolean;
  readonly seconds: { readonly disturbed: number; readonly rest: number };
  readonly dispatches: number;
  readonly delivered: number;
  readonly ends: Counts;
  /** What was done to them. */
  readonly disturbances: Counts;
  readonly lateTruths: number;
  readonly deferred: number;
  /** Who said how the effects of all claims went. */
  readonly claimsSettledBy: Counts;
  readonly unknown: { readonly drafts: number; readonly settledBy: Counts };
  /** The governed calls. */
  readonly jobs: {
    readonly ends: Counts;
    readonly paid: number;
    readonly answers: Counts;
    readonly decisions: Counts;
    /** The sum that each agent has paid without a person. */
    readonly unasked: Counts;
  };
  /** The calls with `later`. */
  readonly chats: {
    readonly answers: Counts;
    readonly votes: Counts;
    readonly paid: number;
    /** The refunds to an account that was named after the first request. */
    readonly paidAfterChange: number;
    /** The attempts that the bank has refused temporarily. */
    readonly refused: number;
    readonly paidAfterRefusal: number;
    readonly withdrawals: Counts;
    /** Each delivery counts, also a repeated one. */
    readonly delivered: Counts;
  };
  /** The calls that have met lost answers, or an outage of their web server. */
  readonly outages: OutageSummary;
  /** The runs of workflow agents. */
  readonly runs: {
    /** By what the runs met and how they ended, such as `kills, completed` or `plan, lost, cancelled`. */
    readonly ends: Counts;
    readonly effects: number;
    /** The effects that had no approval but their exact plan's. */
    readonly covered: number;
    /** Those of them that a later plan approved. */
    readonly replanned: number;
    readonly decisions: Counts;
  };
  /** The runs that race for keys and budgets. */
  readonly invoices: {
    readonly runs: number;
    readonly paid: number;
    /** The sum that each vendor has got without an approval. */
    readonly unasked: Counts;
    readonly ends: Counts;
  };
  /** The runs whose MCP server remembers its customer. */
  readonly customers: { readonly runs: number; readonly ends: Counts };
  /** The overlapping runs with identical steps and no key. `repeats` counts the decisions on those. */
  readonly wages: { readonly runs: number; readonly paid: number; readonly repeats: Counts };
  readonly restores: readonly Pick<PaymentFacts['restores'][number], 'temporal' | 'gap' | 'restricted'>[];
  readonly doubleEffects: number;
  readonly lost: number;
  readonly ledger: LedgerSummary['verification'];
  readonly faults: readonly Fault[];
  /** Calls of the soak itself that failed, since the server was away or what they were about had ended. */
  readonly failedCalls: Counts;
}

export interface Findings extends Pick<Report, 'seed' | 'store' | 'seconds'> {
  readonly drafts: readonly DraftFacts[];
  readonly received: ReadonlyMap<string, Received>;
  /** The ledger before the first restore. */
  readonly record: LedgerSummary;
  /** The ledger at the end. */
  readonly ledger: LedgerSummary['verification'];
  readonly payments: PaymentFacts;
  readonly chats: ChatFacts;
  readonly outages: readonly OutageFacts[];
  readonly runs: RunFacts;
  readonly invoices: InvoiceFacts;
  readonly customers: CustomerFacts;
  readonly wages: WageFacts;
  readonly answers: ReadonlyMap<string, number>;
  readonly disturbances: ReadonlyMap<string, number>;
  readonly failedCalls: ReadonlyMap<string, number>;
}

export function reportOf(findings: Findings): Report {
  const { seed, store, seconds, drafts, received, record, ledger, payments, chats, outages, runs, invoices } = findings;
  const faults = [
    ...checkConsistency(drafts, received),
    ...checkPayments(payments),
    ...checkChats(chats),
    ...checkOutages(outages),
    ...checkRuns(runs),
    ...checkInvoices(invoices),
    ...checkCustomers(findings.customers),
    ...checkWages(findings.wages),
  ];
  const ofType = (type: string): number => record.types.get(type) ?? 0;
  const inBook = (book: Fault['book']): number => faults.filter((fault) => fault.book === book).length;
  const unknown = drafts.filter(({ draftId }) => record.unknown.has(draftId));
  return {
    seed,
    store,
    ok: faults.length === 0 && ledger.ok,
    seconds,
    dispatches: drafts.length,
    delivered: drafts.filter((draft) => draft.received.taken > 0).length,
    ends: countBy(drafts.map(({ end }) => statusOf(end))),
    disturbances: Object.fromEntries(findings.disturbances),
    lateTruths: ofType('effect.late_truth'),
    deferred: ofType('draft.deferred'),
    claimsSettledBy: countBy(
      drafts.flatMap(({ claim }) => (claim === undefined ? [] : [settlerOf(claim.settlement?.by)])),
    ),
    unknown: {
      drafts: unknown.length,
      settledBy: countBy(unknown.map(({ claim }) => settlerOf(claim?.settlement?.by))),
    },
    jobs: {
      ends: countBy(payments.jobs.map(({ end }) => end?.status ?? 'unanswered')),
      paid: payments.payments.filter(({ isTaken }) => isTaken).length,
      answers: Object.fromEntries(findings.answers),
      decisions: countVerdicts(payments.decisions),
      unasked: Object.fromEntries(sumUnasked(payments)),
    },
    chats: {
      answers: countBy(chats.answers.map(({ status }) => status)),
      votes: countVerdicts(chats.votes),
      paid: chats.refunds.length,
      paidAfterChange: chats.refunds.filter(({ account }) => account !== 'first').length,
      refused: chats.refusals.length,
      paidAfterRefusal: listRetriedRefunds(chats).length,
      withdrawals: countBy(chats.withdrawals.map(({ result }) => result)),
      delivered: countBy(chats.news.map(({ status }) => status)),
    },
    outages: summarizeOutages(outages),
    runs: {
      ends: countBy(runs.runs.map(describeRunEnd)),
      effects: runs.effects.length,
      covered: countCoveredSteps(runs),
      replanned: countReplannedSteps(runs),
      decisions: countVerdicts(runs.decisions),
    },
    invoices: {
      runs: invoices.runs.length,
      paid: invoices.payments.length,
      unasked: Object.fromEntries(sumUnaskedByVendor(invoices)),
      ends: countBy(invoices.ends),
    },
    customers: { runs: findings.customers.runs.length, ends: countBy(findings.customers.ends) },
    wages: {
      runs: findings.wages.runs.length,
      paid: findings.wages.payments.length,
      repeats: countBy(findings.wages.decisions.map(({ verdict }) => verdict)),
    },
    restores: payments.restores.map(({ temporal, gap, restricted }) => ({ temporal, gap, restricted })),
    doubleEffects: inBook('double'),
    lost: inBook('lost'),
    ledger,
    faults,
    failedCalls: Object.fromEntries(findings.failedCalls),
  };
}

function describeRunEnd({ id, restore, status }: ObservedRun): string {
  return `${isPlannedRun(id) ? `${readPlanning(id)}, ` : ''}${restore?.temporal ?? 'kills'}, ${status}`;
}

function settlerOf(by: string | undefined): string {
  if (by === undefined) return 'nobody';
  return by === 'attempt' || by === 'witness' ? by : 'a person';
}

function countVerdicts(decisions: readonly { readonly verdict: string; readonly isWarned: boolean }[]): Counts {
  return countBy(decisions.map(({ verdict, isWarned }) => (isWarned ? `${verdict}, warned` : verdict)));
}

function countBy(words: readonly string[]): Counts {
  const counts: { [what: string]: number } = {};
  for (const word of words.toSorted()) counts[word] = (counts[word] ?? 0) + 1;
  return counts;
}
