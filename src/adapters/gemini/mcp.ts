import { mapTexts } from '../../contract/mcp.ts';
import { readCommon, withEnv, type McpAdapter } from '../shared/mcp.ts';

export const mcp: McpAdapter = {
  read(entry) {
    const url = entry['httpUrl'] ?? entry['url'];
    const isSse =
      entry['type'] === 'sse' || (entry['type'] === undefined && /\/sse\/?(?:\?|$)/.test(String(entry['url'])));
    return mapTexts(readCommon({ ...entry, url }, isSse), (text) =>
      text.replaceAll(/\$([A-Z_][A-Z\d_]*)(?![a-z])/g, '${$1}'),
    );
  },
  // It withholds variables that look like credentials, unless the settings name them.
  write: ({ words: [command, ...args], env, variables }) => ({
    command,
    args,
    ...withEnv('env', { ...Object.fromEntries(variables.map((name) => [name, `\${${name}}`])), ...env }),
  }),
};
