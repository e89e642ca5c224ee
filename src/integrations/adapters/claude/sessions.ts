import { join } from 'node:path';
import { asText } from '../../../values/own-value.ts';
import { getClientFolder } from '../../../files/client-places.ts';
import {
  asEntries,
  asEntry,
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
      id: asText(id) ?? '',
      tool: asText(name) ?? '',
      input: asEntry(input),
      session: asText(sessionId),
      folder: asText(cwd),
      branch: asText(gitBranch),
    }));
}
