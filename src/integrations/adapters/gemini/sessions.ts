import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { asText } from '../../../values/own-value.ts';
import { getClientFolder } from '../../../files/client-places.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import {
  asEntries,
  asEntry,
  readSessionFiles,
  type SessionLine,
  type PastCall,
  type ReadSessions,
} from '../shared/sessions.ts';

export const sessions: ReadSessions = function* ({ project, home, env, sinceMs }) {
  const root = join(getClientFolder('gemini', env, home), 'tmp');
  for (const name of existsSync(root) ? readdirSync(root) : []) {
    // Calls do not record their folder. Without this file, only the name of the folder tells the project.
    const marked = readOptionalText(join(root, name, '.project_root')).trim();
    const folder = marked || (name === basename(project) ? project : undefined);
    if (folder !== undefined) yield* readSessionFiles(join(root, name), sinceMs, (line) => readCalls(line, folder));
  }
};

function readCalls({ toolCalls }: SessionLine, folder: string): readonly PastCall[] {
  return asEntries(toolCalls).map(({ id, name, args }) => ({
    id: asText(id) ?? '',
    tool: asText(name) ?? '',
    input: asEntry(args),
    folder,
  }));
}
