import type { Json } from '../../contract/json.ts';
import type { Notification } from '../../contract/notification.ts';
import { truncate } from '../../contract/text.ts';
import { asText } from '../../values/own-value.ts';
import { escapeControls, formatTwoColumns } from '../../values/plain-text.ts';
import { createMailText, MAX_MAIL_TITLE, type MailText } from './mail-text.ts';
import { formatMessageTime } from './message-request.ts';
import { describeStatusToApprover } from './request-progress.ts';

// Webhooks, the log and the ledger get the stored message of an alert. People get it reworded.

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
// The maximum of a sum may be in cents.
const SUMMED_BUDGET = /its budget of (\S+ of .+)\. Beyond it, approvers are asked\.$/;

export function operatorAlertMail(notification: Notification, about?: AlertSubject): AlertText {
  const { class: type, severity, run, agent, message, details } = notification;
  const summary = rewordAlert(type, about === undefined ? message : nameSubject(notification, about));
  const session = /^session\/(.+)/s.exec(run)?.[1];
  const error = type === 'effect_unknown' && about !== undefined ? asText(details['error']) : undefined;
  const rows = [
    ['class', severity === undefined ? type : `${type} (${severity})`],
    session === undefined ? ['run', run] : ['session', session],
    ['agent', agent ?? undefined],
    ['request', about?.link === undefined ? about?.requestId : undefined],
    ['error', message.startsWith('The outcome of ') ? error : undefined],
    ['budget', type === 'limit_near' ? SUMMED_BUDGET.exec(message)?.[1] : undefined],
  ] as const;
  const paragraphs = [
    escapeControls(summary),
    ...formatList(
      'Later alerts',
      readTexts(details['others']).map((other) => rewordAlert(type, other)),
    ),
    ...formatList('Denied calls', readTexts(details['calls'])),
    ...formatList('Report', readTexts(details['report'])),
    formatTwoColumns(rows.map(([label, text]) => [label, text && escapeControls(text)])),
  ];
  return { summary, ...createMailText('Mandate', shortenSubject(summary), paragraphs) };
}

/** Tells approvers that what they approved never ran. The remedy is for operators, so it's left out. */
export function unusedApprovalMail({ name, requestId, link }: AlertSubject): AlertText {
  const title = `“${name}” has expired without running.`;
  const summary = `${title} It was approved, but wasn't carried out in time. If it's still needed, it must be requested again.`;
  const paragraphs = [summary, ...(link === undefined ? [`Request ID: ${requestId}`] : [])];
  return { summary, ...createMailText('Mandate', shortenSubject(title), paragraphs.map(escapeControls)) };
}

/** Replacements are functions, because `$&` in a name would be a pattern in a replacement string. */
function nameSubject({ class: type, message, details }: Notification, { requestId, name }: AlertSubject): string {
  const quoted = `“${name}”`;
  const named = message.replace(`${asText(details['kind'])} ${requestId}`, () => quoted);
  switch (type) {
    case 'effect_unknown':
      return named.replace(` is unknown: ${asText(details['error'])} Check`, ' is unknown. Check');
    case 'effect_refused':
      return named
        .replace(
          /^A call of .+? has expired without running: .*\.(?= It was a)/s,
          () => `${quoted} has expired without running.`,
        )
        .replace(/ was approved but not executed \(\w+\):/, " was approved but didn't run:");
    case 'request_overdue':
      return message.replace(/^.*(?=: (?:no decision yet|nobody decided in time)\. )/s, () => quoted);
    default:
      return message.replace(`Request ${requestId}`, () => quoted).replace(`request ${requestId}`, () => quoted);
  }
}

function rewordAlert(type: Notification['class'], stored: string): string {
  const message = stored.replace(
    /^(\d+) notifications of class \w+(?: in run .+?)?\. First:/,
    '$1 similar alerts. The first:',
  );
  switch (type) {
    case 'request_overdue':
      return message.replace(
        /nobody decided in time\. The request has ended as expired\((\w+)\)\./,
        (_, applied: string) => describeStatusToApprover({ status: 'expired', default: applied }),
      );
    case 'approval_undelivered':
      return message.replace(/ \(P\d\)(?= was delivered over)/, '');
    case 'decision_refused':
    case 'order_refused':
      return message.replace(/ was refused as \w+:/, ' was refused:');
    case 'limit_near':
      return message.replace(SUMMED_BUDGET, "a budget. Once it's used up, calls need approval.");
    case 'effect_refused':
    case 'effect_unknown':
    case 'pause_lasting':
      return message.replaceAll(UTC_TIME, formatMessageTime);
    default:
      return message;
  }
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
