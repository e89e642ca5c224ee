import type { LedgerEntry, LedgerEntryType } from '../../contract/ledger.ts';
import { ownValue } from '../../values/own-value.ts';
import { capitalizeFirstLetter, truncate } from '../../contract/text.ts';
import { nameAgent, type RunName } from '../../policy/display-names.ts';
import { REMOVED } from '../../policy/retention.ts';
import type { ListedRequest } from '../../store/approval/request-table.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import type { ResultKind } from '../frame/result.tsx';
import { explainRemoval, findPermission, findRequestId } from './entry-approval.ts';

/** Names that entries only refer to. */
export interface EntryNames {
  /** By run id. */
  readonly runs: ReadonlyMap<string, RunName>;
  /** By the id of a request or an action. */
  readonly titles: ReadonlyMap<string, string>;
  /** The current state of the requests, by id. Entries never change, so they lack what happened later. */
  readonly requests?: ReadonlyMap<string, ListedRequest>;
}

// `{name}` is a text of the entry, see `readTexts`. `{ended}` and `{decided}` are verbs. A run can be called a task.
const SENTENCES: Readonly<Partial<Record<LedgerEntryType, readonly [string, ResultKind?]>>> = {
  'run.started': ['{requester} started the run {run}', 'running'],
  'run.ended': ['The run {run} {ended}'],
  'run.refused': ['The run {run} was refused', 'rejected'],
  'run.paused': ['{by} paused the run {run}', 'open'],
  'run.resumed': ['{by} resumed the run {run}', 'running'],
  'run.revoked': ['{by} revoked the run {run}', 'rejected'],
  'run.cancelled': ['{by} cancelled the run {run}'],
  'stage.started': ['The stage {name} started', 'running'],
  'stage.ended': ['The stage {name} {ended}'],
  'phase.entered': ['{agent} entered the phase {phase}'],
  'preflight.checked': ['Mandate checked that {agent} can start'],
  'plan.accepted': ['The plan of {agent} was accepted', 'done'],
  'plan.refused': ['The plan of {agent} was refused', 'rejected'],
  'plan.clarified': ['The plan of {agent} was corrected'],
  'plan.acknowledged': ['{agent} acknowledged its plan'],
  'output.recorded': ['{agent} produced {name}'],
  'check.ran': ['The check {name} {ended}'],
  'package.made': ['The results of {agent} were packaged'],
  'agent.event': ['{agent} sent the event {event}'],
  'agent.paused': ['{agent} was paused', 'open'],
  'agent.recovering': ['{agent} is recovering', 'open'],
  'agent.waits': ['{agent} is waiting', 'open'],
  'agent.ended': ['The agent {agent} {ended}'],
  'agent.revoked': ['{by} revoked {agent}', 'rejected'],
  'agent.reinstated': ['{by} reinstated {agent}', 'done'],
  'agent.promoted': ['{agent} was promoted', 'done'],
  'proposal.judged': ['Mandate checked {what}, proposed by {agent}'],
  'proposal.accepted': ['{agent} proposed {what}'],
  'proposal.refused': ['An action that {agent} proposed was refused', 'rejected'],
  violation: ['{agent} broke the rule {type}', 'failed'],
  'approval.requested': ['{asker} asked for approval of {what}', 'open'],
  'approval.decision': ['{by} {decided} {what}'],
  'approval.refused': ['A decision about {what} was refused', 'rejected'],
  'approval.edited': ['{by} edited {what}'],
  'approval.escalated': ['More approvers were asked about {what}', 'open'],
  'approval.joined': ['{person} joined the approvers of {what}', 'open'],
  'approval.left': ['{person} is no longer an approver of {what}'],
  'approval.suspended': ['The deadline of {what} passed', 'open'],
  'approval.superseded': ['A newer request replaced {what}'],
  'approval.ended': ['The request {what} {ended}'],
  'approval.allowed_again': ['{by} let the agent ask again'],
  'approval.vote_removed': ['The decision of {by} no longer counts'],
  'approval.taken_back': ['{by} took back the approval of {what}', 'rejected'],
  'approval.undelivered': ['Approvers were not notified of {what}', 'failed'],
  'draft.created': ['The action {what} was recorded'],
  'draft.edited': ['{by} edited {what}'],
  'draft.deferred': ['The action {what} was delayed', 'open'],
  'draft.confirmed': ['{by} confirmed {what}'],
  'draft.ended': ['The action {what} {ended}'],
  'attestation.given': ['{founder} signed an exception for {scope}'],
  'attestation.used': ['The exception of {founder} was used for {what}'],
  'effect.claimed': ['The action {what} started', 'running'],
  'effect.settled': ['The action {what} {ended}'],
  'effect.unknown': ['The outcome of {what} is unknown', 'unknown'],
  'effect.reconciled': ['A later check showed that {what} {ended}'],
  'effect.late_truth': ['The outcome of {what} arrived late'],
  'executor.stopped': ['{by} stopped the executors', 'rejected'],
  'executor.started': ['{by} started the executors', 'running'],
  'executor.missing': ['No executor is running', 'failed'],
  'executor.returned': ['An executor is running again', 'done'],
  'everything.stopped': ['{by} stopped everything', 'rejected'],
  'everything.started': ['{by} allowed {step} again', 'running'],
  'gap.opened': ['After a restore, part of the record is missing', 'unknown'],
  'restriction.restored': ['A restriction came back after a restore: {restriction}', 'done'],
  'restrictions.unknown': ['Restrictions from after {since} may have been lost in a restore', 'unknown'],
  'gap.closed': ['{by} checked the time that is missing from the record', 'done'],
  'limits.paused': ['{by} paused actions', 'open'],
  'limits.resumed': ['{by} resumed actions', 'running'],
  'limits.reset': ['{by} reset the limits'],
  'notification.sent': ['A notification was sent'],
  'notification.failed': ['A notification failed', 'failed'],
  'route.changed': ['The recipients of notifications were changed'],
  'principal.changed': ['{by} changed the account of {principal}'],
  'token.issued': ['{principal} received a token'],
  'token.revoked': ['A token of {principal} was revoked'],
  'mandate.granted': ['The standing approval {mandate} was granted', 'done'],
  'mandate.used': ['A standing approval covered {what}', 'done'],
  'mandate.withdrawn': ['{by} withdrew a standing approval'],
  'call.allowed': ['{agent} was allowed to call {call}', 'done'],
  'call.denied': ['{agent} was not allowed to call {call}', 'rejected'],
  'call.asked': ['{agent} needed approval to call {call}', 'open'],
  'call.answered': ['{call} did not run after the question in the terminal', 'rejected'],
  'call.approved': ['{agent} was allowed to call {call} with approval', 'done'],
  'call.withdrawn': ['{agent} withdrew {call}', 'idle'],
  'mail.refused': ['An incoming mail was refused', 'rejected'],
  'message.refused': ['An incoming message was refused', 'rejected'],
  'data.pruned': ['Old data was removed'],
  'data.exported': ['{by} exported data'],
  'rules.changed': ['The rules were changed'],
  'rules.stored': ['The rules in {file} were stored'],
  'rules.removed': ['The rules in {file} no longer apply'],
  'limit.near': ['A limit is nearly reached', 'unknown'],
  'limit.eased': ['Usage is well below a limit again'],
  'pause.lasting': ['A pause is still in effect', 'unknown'],
};

const PERMITTED_CALL = ['{agent} called {call}', 'done'] as const;
// A hook only lets a call pass. The client may still refuse it.
const PASSED_CALL = ['{agent} was allowed to call {call}', 'done'] as const;
const TERMINAL_QUESTION = ['{agent} asked in its terminal about {call}', 'idle'] as const;
const TERMINAL_RUN = ['{call} ran after the question in the terminal', 'done'] as const;

const TEMPORARY_FAILURE = ['The action {what} failed temporarily', 'failed'] as const;
const PARTIAL_WITHDRAWALS = {
  too_late: ['{agent} withdrew {call} after it had started', 'unknown'],
  continuing: ['{agent} withdrew {call} in one session, but another still waits for it', 'open'],
} as const;

// By the status of a run, stage, agent, request or action, or by a verdict.
const VERBS: Readonly<Record<string, readonly [string, ResultKind]>> = {
  approve: ['approved', 'done'],
  reject: ['rejected', 'rejected'],
  passed: ['passed', 'done'],
  completed: ['completed', 'done'],
  approved: ['was approved', 'done'],
  failed: ['failed', 'failed'],
  completed_with_error: ['failed', 'failed'],
  terminal_unrecoverable: ['failed', 'failed'],
  verify_failed: ['was refused', 'rejected'],
  rejected: ['was rejected', 'rejected'],
  revoked: ['was revoked', 'rejected'],
  expired: ['reached its deadline', 'expired'],
  cancelled: ['was cancelled', 'idle'],
  superseded: ['was replaced', 'idle'],
  skipped: ['was skipped', 'idle'],
};

// A run also has the status `rejected` if its request has expired.
const NOT_APPROVED = ['was not approved', 'idle'] as const;

// The first of these texts follows the sentence.
const DETAILS = ['reason', 'rule', 'error', 'message', 'change', 'doing'];

const MAX_TEXT = 80;

interface EntrySentence {
  /** Undefined if the entry has no result. */
  readonly kind: ResultKind | undefined;
  readonly sentence: Html;
  /** The reason, or empty. */
  readonly detail: string;
  /** The sentence with its reason, without markup. */
  readonly text: string;
  /** Empty if the entry is about no agent. */
  readonly agent: string;
  /** The person who has acted, or the people who approved a call. */
  readonly people: readonly string[];
}

/** Describes an entry. If a text of its sentence is missing, for example after pruning, returns the title of its type. */
export function describeEntry(entry: LedgerEntry, names: EntryNames): EntrySentence {
  const texts = readTexts(entry, names);
  const request = names.requests?.get(findRequestId(entry) ?? '');
  const permission = request && findPermission(entry, request);
  const removal = request && explainRemoval(entry, request);
  const status = texts.get('status') ?? '';
  const isUnapprovedRun = entry.type === 'run.ended' && status === 'rejected';
  const [verb = 'ended', result] = isUnapprovedRun ? NOT_APPROVED : (ownValue(VERBS, status) ?? []);
  const permitted = request?.row.outcome === 'allowed' ? PASSED_CALL : PERMITTED_CALL;
  const [template = entryTitle(entry.type), fixed] = permission ? permitted : findSentence(entry);
  const isTask = names.runs.get(entry.run)?.isTask === true;
  const filled = (isTask ? template.replace('run {run}', 'task {run}') : template)
    .split(/\{(\w+)\}/)
    .map((part, index) => {
      // Every second part is a name.
      if (index % 2 === 0) return { text: part };
      return part === 'ended' || part === 'decided' ? { text: verb } : { text: texts.get(part), isName: true };
    });
  const isComplete = filled.every(({ text }) => text !== undefined);
  const parts = isComplete ? filled : [{ text: permission ? 'A call was allowed' : entryTitle(entry.type) }];
  if (permission !== undefined) parts.push({ text: ` ${permission.text}` });
  if (removal !== undefined) parts.push({ text: `, but ${removal}` });
  const detail = DETAILS.map((name) => texts.get(name)).find(Boolean) ?? '';
  const kind = fixed ?? (/\{(ended|decided)\}/.test(template) ? result : undefined);
  const { by } = entry.body;
  return {
    kind: removal === undefined ? kind : 'idle',
    sentence: <>{parts.map(formatPart)}</>,
    detail,
    text: `${parts.map(({ text }) => text).join('')}${detail && `: ${detail}`}`,
    agent: findAgent(entry) ?? '',
    people: permission?.approvers ?? (typeof by === 'string' ? [by] : []),
  };
}

function findSentence({ type, body }: LedgerEntry): readonly [template?: string, kind?: ResultKind] {
  if (body['hasRun'] === true) return TERMINAL_RUN;
  if (type === 'effect.settled' && body['retryAt'] !== undefined) return TEMPORARY_FAILURE;
  const { result } = body;
  if (type === 'call.withdrawn' && (result === 'too_late' || result === 'continuing'))
    return PARTIAL_WITHDRAWALS[result];
  return type === 'call.asked' && body['askedIn'] !== undefined ? TERMINAL_QUESTION : (SENTENCES[type] ?? []);
}

function formatPart({ text = '', isName }: { text: string | undefined; isName?: boolean }): Html | string {
  const escaped = escapeMisleadingCharacters(text);
  return isName ? <b>{escaped}</b> : escaped;
}

/** Returns the shortened texts of an entry's body, and those that sentences need besides. */
function readTexts(entry: LedgerEntry, { runs, titles }: EntryNames): Map<string, string> {
  const { type, run, body } = entry;
  const agent = findAgent(entry);
  const read = (name: string): string | undefined => (typeof body[name] === 'string' ? body[name] : undefined);
  const checked = typeof body['passed'] === 'boolean' ? (body['passed'] ? 'passed' : 'failed') : undefined;
  const title = read('title') ?? titles.get(read('requestId') ?? read('draftId') ?? '');
  const all = {
    ...body,
    run: runs.get(run)?.title ?? read('pipeline') ?? run,
    agent: agent && nameAgent(agent),
    asker: entry.agent === null ? read('requester') : nameAgent(entry.agent),
    what: (title === REMOVED ? undefined : title) ?? read('kind')?.replaceAll('_', ' ') ?? 'a request',
    rule: read('rule') && `rule ${read('rule')}`,
    doing: type === 'agent.event' ? (read('title') ?? read('text')) : undefined,
    phase: read('phase')?.toLowerCase(),
    status: read('status')?.toLowerCase() ?? read('verdict') ?? checked,
  };
  return new Map(
    Object.entries(all).flatMap(([name, text]) =>
      typeof text !== 'string' || text === '' || text === REMOVED
        ? []
        : [[name, text.length > MAX_TEXT ? `${truncate(text, MAX_TEXT)}…` : text]],
    ),
  );
}

function findAgent({ run, agent, body }: LedgerEntry): string | undefined {
  const named = typeof body['agent'] === 'string' && body['agent'] !== REMOVED ? body['agent'] : undefined;
  return agent ?? /^session\/([^/]+)/.exec(run)?.[1] ?? named;
}

/** Returns the titles of the requests that entries name, by request id. */
export function findTitles(entries: readonly LedgerEntry[]): ReadonlyMap<string, string> {
  return new Map(
    entries.flatMap(({ type, body: { requestId, title } }) =>
      type.startsWith('approval.') && typeof requestId === 'string' && typeof title === 'string'
        ? [[requestId, title]]
        : [],
    ),
  );
}

/** Returns, for example, `Approval requested` for `approval.requested`. */
export function entryTitle(type: string): string {
  return capitalizeFirstLetter(type.replaceAll(/[._]/g, ' '));
}
