import { join } from 'node:path';
import { getClientFolder } from '../../files/client-places.ts';
import {
  asEntries,
  asEntry,
  asString,
  readSessionFiles,
  type SessionLine,
  type PastCall,
  type ReadSessions,
} from '../shared/sessions.ts';

export const sessions: ReadSessions = ({ home, env, sinceMs }) =>
  readSessionFiles(join(getClientFolder('claude', env, home), 'projects'), sinceMs, readCalls);

function readCalls({ message, cwd, gitBranch, sessionId }: SessionLine): readonly PastCall[] {
  return asEntries(asEntry(message)['content'])
    .filter(({ type }) => type === 'tool_use')
    .map(({ id, name, input }) => ({
      id: asString(id) ?? '',
      tool: asString(name) ?? '',
      input: asEntry(input),
      session: asString(sessionId),
      folder: asString(cwd),
      branch: asString(gitBranch),
    }));
}
