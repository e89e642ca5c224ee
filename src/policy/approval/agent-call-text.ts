import { escapeControls, toEscapedJson } from '../plain-text.ts';
import type { CodingAgentCallRequest } from './agent-call-request.ts';

/** Describes a call of a coding agent in rows: first the command, then the reason why a person must decide. */
export function codingAgentCallRows(call: CodingAgentCallRequest): readonly (readonly [string, string | undefined])[] {
  const { command, tool, input, why, folder, reason, session, isForSession } = call;
  return [
    command === undefined
      ? ['call', `${escapeControls(tool)} ${toEscapedJson(input, 2)}`]
      : ['command', command.split('\n').map(escapeControls).join('\n')],
    ['options', command === undefined || Object.keys(input).length === 0 ? undefined : toEscapedJson(input, 2)],
    ['why', escapeControls(why)],
    ['folder', escapeControls(folder)],
    ['reason', reason === undefined ? undefined : `| ${escapeControls(reason)}`],
    ['session', session === undefined ? undefined : `mandate show ${escapeControls(session)}`],
    ['allowed', isForSession ? 'an approver has allowed this call until the session ends' : undefined],
  ];
}
