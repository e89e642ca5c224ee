import { basename, join } from 'node:path';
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

// Gemini CLI does not record the folder.
export const sessions: ReadSessions = ({ project, home, env, sinceMs }) =>
  readSessionFiles(join(getClientFolder('gemini', env, home), 'tmp', basename(project)), sinceMs, readCalls);

function readCalls({ toolCalls }: SessionLine): readonly PastCall[] {
  return asEntries(toolCalls).map(({ id, name, args }) => ({
    id: asString(id) ?? '',
    tool: asString(name) ?? '',
    input: asEntry(args),
  }));
}
