import { mapTexts } from '../../contract/mcp.ts';
import { readCommon, withEnv, type McpAdapter } from '../shared/mcp.ts';

export const mcp: McpAdapter = {
  read(entry) {
    if (JSON.stringify(entry).includes('{file:')) throw new Error('its settings insert a file; use {env:NAME} instead');
    const [command, ...args] = [entry['command']].flat();
    const launch = readCommon(
      { ...entry, command, args, env: entry['environment'] },
      /\/sse\/?(?:\?|$)/.test(String(entry['url'])),
    );
    return mapTexts(launch, (text) => text.replaceAll(/\{env:(\w+)\}/g, '${$1:-}'));
  },
  write: ({ words, env }) => ({ type: 'local', command: words, ...withEnv('environment', env) }),
};
