import { readCommon, withEnv, type McpAdapter } from '../shared/mcp.ts';

export const mcp: McpAdapter = {
  read: (entry) => readCommon(entry, entry['type'] === 'sse'),
  write: ({ words: [command, ...args], env }) => ({ command, args, ...withEnv('env', env) }),
};
