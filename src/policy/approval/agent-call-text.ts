import type { AgentSessionCall } from '../../contract/agent/session.ts';
import type { ApprovalStatus } from '../../contract/approval/terms.ts';
import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import { escapeControls, quoteForShell, toEscapedJson } from '../plain-text.ts';
import { readFileEdit } from '../review/file-edit.ts';
import { quoteLines } from '../review/values-text.ts';
import { splitConcern, type CodingAgentCallRequest } from './agent-call-request.ts';

/** Describes a call in rows: first the command or the tool, then the reason why a person must decide. */
export function codingAgentCallRows(call: CodingAgentCallRequest): readonly (readonly [string, string | undefined])[] {
  const { command, tool, input, why, folder, reason, concern, session, isForSession } = call;
  const edit = command === undefined ? readFileEdit(input) : undefined;
  const { sentence, diff } = splitConcern(concern ?? '');
  return [
    command === undefined
      ? ['call', `${escapeControls(tool)} ${toEscapedJson(edit?.others ?? input, 2)}`]
      : ['command', command.split('\n').map(escapeControls).join('\n')],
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

/** Applications choose the ids of their sessions, and people paste them into a shell. */
export function quoteSession(session: string): string {
  return escapeControls(quoteForShell(session));
}

/** The result of an approved call that its agent has not executed yet. */
export const WAITS_FOR_AGENT = 'Approved, waits for the agent';

const REQUEST_LABELS: Readonly<Record<ApprovalStatus, string>> = {
  pending: 'Waits for a decision',
  suspended: 'Waits for a decision',
  approved: 'Approved',
  rejected: 'Rejected',
  expired: 'Expired',
  cancelled: 'Withdrawn',
  superseded: 'Replaced',
};

const ACTION_LABELS: Readonly<Partial<Record<DraftStatus, string>>> = {
  approved: WAITS_FOR_AGENT,
  executing: 'Executing',
  completed_with_error: 'Failed',
  needs_reconciliation: 'Unknown outcome',
  rejected: 'Rejected',
  expired: 'Expired',
  cancelled: 'Withdrawn',
  verify_failed: 'Refused',
  terminal_unrecoverable: 'Failed',
};

/** Returns how a call of a session stands, in a few words. */
export function callResultText({ result, status, draftStatus }: AgentSessionCall): string {
  if (result === 'denied') return 'Denied';
  const label = draftStatus && ACTION_LABELS[draftStatus];
  if (label !== undefined) return label;
  if (result === 'allowed') return 'Executed';
  if (result === 'approved' || draftStatus === 'completed') return 'Executed after approval';
  return status === undefined ? 'Approval requested' : REQUEST_LABELS[status];
}
