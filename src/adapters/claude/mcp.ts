import { readCommon, withEnv } from '../shared/mcp.ts';
import type { McpAdapter } from '../shared/mcp.ts';

export const mcp: McpAdapter = {
  read: (entry) => readCommon(entry, entry['type'] === 'sse'),
  write: ({ words: [command, ...args], env }) => ({ command, args, ...withEnv('env', env) }),
};
