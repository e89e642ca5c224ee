import type { AgentSession, AgentSessionCall, AgentSessionView } from '../../contract/agent/session.ts';
import { displayNameOfCodingAgent } from '../../policy/approval/agent-call-request.ts';
import { escapeControls, formatTwoColumns } from '../../policy/plain-text.ts';
import { formatTable } from '../output.ts';
import { formatAge, formatLocalTime } from '../times.ts';

export function sessionsTable(sessions: readonly AgentSession[]): string {
  return formatTable(
    ['session', 'folder', 'last call', 'allowed', 'denied', 'asked', 'status'],
    sessions.map(({ sessionId, folder, lastCallAt, allowed, denied, asked, endedAt }) => [
      sessionId,
      folder,
      formatLocalTime(lastCallAt),
      String(allowed),
      String(denied),
      String(asked),
      endedAt === undefined ? 'running' : 'ended',
    ]),
    'No sessions of coding agents. Apply rules to the coding agents of a repository with: mandate init',
  );
}

/** Formats a session with its denied calls and requests. */
export function sessionText(session: AgentSessionView): string {
  const { sessionId, client, folder, startedAt, endedAt, lastCallAt, allowed, denied, asked, approved, calls } =
    session;
  const summary = formatTwoColumns([
    ['session', escapeControls(sessionId)],
    ['agent', displayNameOfCodingAgent(client)],
    ['folder', escapeControls(folder)],
    ['started', `${formatLocalTime(startedAt)} (${formatAge(startedAt)} ago)`],
    ['last call', formatLocalTime(lastCallAt)],
    ['ended', endedAt === undefined ? undefined : formatLocalTime(endedAt)],
    ['calls', `${allowed} allowed, ${denied} denied, ${asked} sent to approvers, ${approved} approved`],
    ['revoke', endedAt === undefined ? `mandate agents revoke ${escapeControls(sessionId)} --reason ...` : undefined],
  ]);
  const rows = calls.map((call) => [formatLocalTime(call.time), describeResult(call), call.rule, call.call]);
  return `${summary}\n\n${formatTable(['time', 'result', 'rule', 'call'], rows, 'No call was denied or needed an approval.')}`;
}

function describeResult({ result, status, requestId = '' }: AgentSessionCall): string {
  if (result === 'approved') return 'ran with approval';
  if (result !== 'asked' || status === undefined) return result;
  return status === 'pending' ? `mandate approve ${requestId}` : status;
}
