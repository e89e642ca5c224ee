import type { AgentSessionCall } from '../../contract/agent/session.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { STATUS_LABELS } from '../dispatch/status-text.ts';
import { escapeControls, quoteForShell, toEscapedJson } from '../../values/plain-text.ts';
import { readFileEdit } from '../review/file-edit.ts';
import { quoteLines } from '../review/values-text.ts';
import { splitConcern, type CodingAgentCallRequest } from './agent-call-request.ts';

/** Describes a call in rows: first the command or the tool, then the reason why a person must decide. */
export function codingAgentCallRows(call: CodingAgentCallRequest): readonly (readonly [string, string | undefined])[] {
  const { command, tool, input, why, folder, reason, concern, session, isForSession } = call;
  const edit = command === undefined ? readFileEdit(input) : undefined;
  const { sentence, diff } = splitConcern(concern ?? '');
  const { texts, others } = splitLongTexts(command === undefined ? (edit?.others ?? input) : {});
  return [
    command === undefined
      ? ['call', `${escapeControls(tool)} ${toEscapedJson(others, 2)}`]
      : ['command', command.split('\n').map(escapeControls).join('\n')],
    ...texts.map(([name, text]) => ['text', `${toEscapedJson(name)}:\n${quoteLines(text)}`] as const),
    ['change', edit === undefined ? undefined : quoteLines(edit.diff)],
    ['options', command === undefined || Object.keys(input).length === 0 ? undefined : toEscapedJson(input, 2)],
    ['why', escapeControls(why)],
    ['concern', concern === undefined ? undefined : escapeControls(sentence)],
    ['definition', diff === '' ? undefined : quoteLines(diff.trimEnd())],
    ['folder', folder === undefined ? undefined : escapeControls(folder)],
    ['reason', reason === undefined ? undefined : `| ${escapeControls(reason)}`],
    ['session', session === undefined ? undefined : `mandate show ${quoteSession(session)}`],
    [
      'allowed',
      isForSession
        ? `an approver has allowed this ${call.isFromHook ? 'call' : 'tool'} until the session ends`
        : undefined,
    ],
  ];
}

/** Takes out the arguments with several lines, such as the body of a mail, which JSON would fill with `\n`. */
function splitLongTexts(input: JsonObject): { readonly texts: [string, string][]; readonly others: JsonObject } {
  const isLong = (entry: [string, Json]): entry is [string, string] =>
    typeof entry[1] === 'string' && entry[1].includes('\n');
  const entries = Object.entries(input);
  return { texts: entries.filter(isLong), others: Object.fromEntries(entries.filter((entry) => !isLong(entry))) };
}

/** Applications choose the ids of their sessions, and people paste them into a shell. */
export function quoteSession(session: string): string {
  return escapeControls(quoteForShell(session));
}

/** Returns how a call of a session stands, in a few words. */
export function callResultText(call: AgentSessionCall): string {
  const { result, status, draftStatus, askedIn, hasRun, isFromHook } = call;
  if (result === 'denied') return 'Denied';
  if (askedIn !== undefined && hasRun === undefined) return 'Asked in the terminal';
  if (askedIn !== undefined) return `Asked in the terminal, ${hasRun ? 'ran' : 'did not run'}`;
  if (draftStatus === 'approved') return STATUS_LABELS.waits_for_agent;
  if (draftStatus !== undefined && draftStatus !== 'pending' && draftStatus !== 'completed')
    return STATUS_LABELS[draftStatus];
  const passed = isFromHook ? 'Allowed' : 'Executed';
  if (result === 'allowed') return passed;
  if (result === 'approved' || draftStatus === 'completed') return `${passed} after approval`;
  return status === undefined ? 'Approval requested' : STATUS_LABELS[status];
}
