import type { InboxItem } from '../../contract/approval/request.ts';
import type { JsonObject } from '../../contract/json.ts';
import { truncate } from '../../contract/text.ts';
import {
  readCodingAgentCall,
  sessionPagePath,
  formatShortSessionId,
  splitConcern,
  type CodingAgentCallRequest,
} from '../approval/agent-call-request.ts';
import { timeoutEffectText, missingVotesText } from '../approval/request-text.ts';
import { escapeControls, toEscapedJson } from '../../values/plain-text.ts';
import { quoteLines } from '../review/values-text.ts';
import { redactSecrets, redactSecretsIn } from '../../values/secrets.ts';
import { hiddenText, type Hidden } from './shown.ts';

export interface PhoneMessage {
  readonly isDecisionNeeded: boolean;
  /** Whether the message has buttons. */
  readonly canAnswer: boolean;
  readonly link: string | undefined;
  /** The files of the request, as text. */
  readonly files?: string | undefined;
  readonly hidden?: Hidden | undefined;
}

// ntfy limits a message with its buttons to 4,096 bytes, and a character can take four.
const MAX_SUMMARY = 300;
const MAX_LINE = 200;

/**
 * Returns the text of a message for a phone. The server that delivers it can read it, so it has the content of an action,
 * without credentials, only if it offers Approve. For a call of a coding agent, the text explains why a person must decide.
 */
export function phoneText(
  summaryIfNoDecisionNeeded: string,
  request: InboxItem | undefined,
  { isDecisionNeeded, canAnswer, link, files, hidden }: PhoneMessage,
): string {
  if (request === undefined || !isDecisionNeeded)
    return escapeControls(truncate(summaryIfNoDecisionNeeded, MAX_SUMMARY));
  const { kind, requester, deadline, requestId, irreversible } = request;
  const { concern } = request.context;
  const howToDecide =
    link === undefined ? `Decide with: mandate approve ${requestId}` : 'To decide on the page, tap this message.';
  const call = readCodingAgentCall(request);
  const isWhole = canAnswer && hidden === undefined;
  const about =
    call === undefined
      ? [
          `${escapeControls(truncate(kind, 60))}, requested by ${escapeControls(truncate(requester, 60))}`,
          ...(typeof concern === 'string' ? [escapeControls(truncate(redactSecrets(concern), MAX_LINE))] : []),
          ...(irreversible ? ['This action cannot be undone.'] : []),
          `Needed: ${truncate(missingVotesText(request), 120)}`,
        ]
      : [
          ...codingAgentCallLines(call, link, isWhole),
          ...(call.isFromHook && request.needs['sets'] === undefined
            ? []
            : [`Needed: ${truncate(missingVotesText(request), 120)}`]),
        ];
  return [
    ...(hidden === undefined ? [] : [hiddenText(hidden, requestId, link)]),
    ...(isWhole ? contentLines(request, call) : []),
    ...(files === undefined ? [] : [files]),
    ...about,
    `Deadline: ${new Date(deadline).toUTCString()}; then ${timeoutEffectText(request)}`,
    ...(canAnswer ? [] : [howToDecide]),
  ].join('\n');
}

function contentLines({ action }: InboxItem, call: CodingAgentCallRequest | undefined): string[] {
  if (call === undefined) return [...memberLines(action.target), ...memberLines(action.payload)];
  const { command, tool, input } = call;
  const lines = command === undefined ? [tool] : redactSecrets(command).split('\n');
  return [...lines.map((line) => `| ${escapeControls(line)}`), ...memberLines(input)];
}

/** The prefix keeps untrusted text from imitating the other lines. */
function memberLines(members: JsonObject): string[] {
  return Object.entries(redactSecretsIn(members)).map(([name, value]) =>
    typeof value === 'string' && value.includes('\n')
      ? `| ${escapeControls(name)}:\n${quoteLines(value).replaceAll(/^\|/gm, '| |')}`
      : `| ${escapeControls(name)}: ${toEscapedJson(value)}`,
  );
}

function codingAgentCallLines(
  { why, folder, reason, concern, session }: CodingAgentCallRequest,
  requestUrl: string | undefined,
  isWhole: boolean,
): string[] {
  const line = (name: string, text: string, maxLength = MAX_LINE): string => {
    const redacted = redactSecrets(text);
    return `${name}${escapeControls(redacted.length > maxLength ? `${truncate(redacted, maxLength)}…` : redacted)}`;
  };
  const { sentence, diff } = splitConcern(concern ?? '');
  return [
    line('', why),
    ...(concern === undefined ? [] : [line('', sentence)]),
    ...(isWhole && diff !== '' ? [quoteLines(redactSecrets(diff.trimEnd()))] : []),
    ...(folder === undefined ? [] : [line('Folder: ', folder, isWhole ? Infinity : MAX_LINE)]),
    ...(reason === undefined ? [] : [line('Reason of the agent: ', reason)]),
    ...(session === undefined ? [] : [line('Session: ', formatShortSessionId(session))]),
    ...(session === undefined || requestUrl === undefined
      ? []
      : [new URL(`..${sessionPagePath(session)}`, requestUrl).href]),
  ];
}
