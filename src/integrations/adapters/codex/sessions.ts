import { join } from 'node:path';
import { asText } from '../../../values/own-value.ts';
import { getClientFolder } from '../../../files/client-places.ts';
import {
  asEntry,
  parseEntry,
  readSessionFiles,
  type SessionLine,
  type PastCall,
  type ReadSessions,
} from '../shared/sessions.ts';

export const sessions: ReadSessions = ({ home, env, sinceMs }) =>
  readSessionFiles(join(getClientFolder('codex', env, home), 'sessions'), sinceMs, readCalls);

function readCalls({ payload }: SessionLine, session: SessionLine): readonly PastCall[] {
  const { type, name, call_id: id, arguments: given, input } = asEntry(payload);
  const folder = asText(session['cwd']);
  const branch = asText(asEntry(session['git'])['branch']);
  const call = { id: asText(id) ?? '', tool: asText(name) ?? '', folder, branch };
  if (type === 'custom_tool_call') return [{ ...call, input: { command: asText(input) ?? '' } }];
  return type === 'function_call' ? [{ ...call, input: parseEntry(given) }] : [];
}
