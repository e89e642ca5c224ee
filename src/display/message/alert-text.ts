import type { Json } from '../../contract/json.ts';
import type { Notification, RunEndWording } from '../../contract/notification.ts';
import { truncate } from '../../contract/text.ts';
import { asText } from '../../values/own-value.ts';
import { ensureEndPunctuation, escapeControls, formatTwoColumns, quoteIdForShell } from '../../values/plain-text.ts';
import { readWording } from '../../policy/notification/alert-wording.ts';
import { getPlanStanding } from '../plan/plan-standing.ts';
import { createMailText, MAX_MAIL_TITLE, type MailText } from './mail-text.ts';
import { formatMessageTime } from './message-request.ts';

// Webhooks, the log and the ledger get the stored message of an alert. People get its `wording`.

/** The request or action that an alert is about. */
export interface AlertSubject {
  readonly requestId: string;
  readonly name: string;
  readonly link: string | undefined;
}

export interface AlertText extends MailText {
  readonly summary: string;
}

const UTC_TIME = /(?<=\b(?:since|of|at|from|to|until) )\d{4}-\d\d-\d\dT[\d:.]+Z/g;
const WITH_TIMES: readonly Notification['class'][] = ['effect_refused', 'effect_unknown', 'pause_lasting'];

export function operatorAlertMail(notification: Notification, about?: AlertSubject, runTitle?: string): AlertText {
  const { class: type, severity, run, agent, details } = notification;
  const wording = readWording(notification);
  const formatTimes = (text: string): string =>
    WITH_TIMES.includes(type) ? text.replaceAll(UTC_TIME, formatMessageTime) : text;
  const named = about && wording.named?.join(`“${about.name}”`);
  const news = formatTimes(named ?? wording.text);
  const summary = runTitle === undefined || news.includes(runTitle) ? news : `“${runTitle}”: ${news}`;
  const session = /^session\/(.+)/s.exec(run)?.[1];
  const error = named !== undefined && wording.omitsError === true ? asText(details['error']) : undefined;
  const rows = [
    ...(wording.rows ?? []),
    ['class', severity === undefined ? type : `${type} (${severity})`],
    session === undefined ? ['run', run] : ['session', session],
    ['agent', agent ?? undefined],
    ['request', about?.link === undefined ? about?.requestId : undefined],
    ['error', error],
    ['budget', wording.budget],
  ] as const;
  const paragraphs = [
    escapeControls(summary),
    ...formatList('Later alerts', (wording.others ?? readTexts(details['others'])).map(formatTimes)),
    ...formatList('Denied calls', readTexts(details['calls'])),
    ...formatList('Report', readTexts(details['report'])),
    formatTwoColumns(rows.map(([label, text]) => [label, text && escapeControls(text)])),
  ];
  return { summary, ...createMailText('Mandate', shortenSubject(summary), paragraphs) };
}

export function runEndMail(run: string, { headline, missed, lists }: RunEndWording, link?: string): AlertText {
  const command = `Read the report with: mandate report ${quoteIdForShell(run)}`;
  const summary = [ensureEndPunctuation(headline), missed, link === undefined && command].filter(Boolean).join(' ');
  const paragraphs = [
    escapeControls(headline),
    ...lists.flatMap(({ title, lines }) => formatList(title, lines)),
    escapeControls(command),
  ];
  return { summary, ...createMailText('Mandate', shortenSubject(headline), paragraphs) };
}

/** Tells approvers that what they approved never ran. The remedy is for operators, so it's left out. */
export function unusedApprovalMail({ name, requestId, link }: AlertSubject): AlertText {
  const title = `“${name}” has expired without running.`;
  const summary = `${title} It was approved, but wasn't carried out in time. If it's still needed, it must be requested again.`;
  const paragraphs = [summary, ...(link === undefined ? [`Request ID: ${requestId}`] : [])];
  return { summary, ...createMailText('Mandate', shortenSubject(title), paragraphs.map(escapeControls)) };
}

export function stoppedPlanMail({ message, details, run }: Notification, { name, link }: AlertSubject): AlertText {
  const stop = { step: Number(details['step']), cause: asText(details['cause']) ?? '', reason: message };
  const { state, label, text } = getPlanStanding({ stop });
  const isWithdrawn = state === 'withdrawn';
  const title = `${label}: ${name}`;
  const paragraphs = [
    title,
    message,
    `${isWithdrawn ? 'Its' : 'Any later'} steps need a new approval before they can run.`,
    ...(link === undefined && !isWithdrawn
      ? [`To see which steps ran, run: mandate show ${quoteIdForShell(run)}`]
      : []),
  ];
  // Phones get the summary, and their server must not learn an approver's reason.
  const withoutReason = `The plan ${text.toLowerCase()}, which an approver rejected.`;
  const summary = stop.cause === 'rejected' ? withoutReason : message;
  return { summary, ...createMailText('Mandate', shortenSubject(title), paragraphs.map(escapeControls)) };
}

/** Phones only get the summary, so it has neither an item's name nor an error. */
export function failedItemsMail(notification: Notification, { name, link }: AlertSubject): AlertText {
  const { details, run } = notification;
  const { text, others = [] } = readWording(notification);
  const count = Number(details['count'] ?? 1);
  const summary = `${count === 1 ? 'An item was' : `${count} more items were`} left unfinished: ${name}`;
  const unlisted = count - 1 - others.length;
  const paragraphs = [
    escapeControls(summary),
    escapeControls(text),
    ...formatList('Later items', [...others, ...(unlisted > 0 ? [`… and ${unlisted} more.`] : [])]),
    'The steps that were left out need a new approval before they can run.',
    ...(link === undefined
      ? [escapeControls(`To see which steps ran, run: mandate show ${quoteIdForShell(run)}`)]
      : []),
  ];
  return { summary, ...createMailText('Mandate', shortenSubject(summary), paragraphs) };
}

/** Ends after a sentence or a word, because part of an amount would read as a smaller one. */
function shortenSubject(summary: string): string {
  if (summary.length <= MAX_MAIL_TITLE) return summary;
  const start = truncate(summary, MAX_MAIL_TITLE - 1);
  return /^.+\.(?= [A-Z])/.exec(start)?.[0] ?? `${start.replace(/ \S*$/, '')}…`;
}

function readTexts(list: Json | undefined): string[] {
  return Array.isArray(list) ? list.filter((each) => typeof each === 'string') : [];
}

function formatList(title: string, texts: readonly string[]): string[] {
  return texts.length === 0 ? [] : [`${title}:\n${texts.map((each) => `- ${escapeControls(each)}`).join('\n')}`];
}
