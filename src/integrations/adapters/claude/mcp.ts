import { z } from 'zod';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import {
  COMMON_FIELDS,
  LOCAL_FIELDS,
  OAuthFields,
  readFields,
  REMOTE_FIELDS,
  TimeLimit,
  toSeconds,
  withEnv,
  withOAuth,
  type McpAdapter,
} from '../shared/mcp.ts';

// Copilot CLI reads the same file, with its `tools` and its type `local`.
const KEPT = [...COMMON_FIELDS, 'timeout', 'alwaysLoad', 'tools'];
const LOCAL = { ...LOCAL_FIELDS, type: z.enum(['stdio', 'local']).optional(), timeout: TimeLimit };
const REMOTE = {
  ...REMOTE_FIELDS,
  type: z.enum(['http', 'streamable-http', 'sse']).optional(),
  oauth: OAuthFields.optional(),
  timeout: TimeLimit,
};
// Claude Code does not send these to a server that the file of a repository names.
const WITHHELD = /\$\{(ANTHROPIC_(?:API_KEY|AUTH_TOKEN)|CLAUDE_CODE_OAUTH_TOKEN|AWS_BEARER_TOKEN_BEDROCK)[:}]/;

export const mcp: McpAdapter = {
  kept: KEPT,
  read(entry) {
    if (entry['url'] === undefined) {
      const { type: _, timeout, ...local } = readFields(entry, LOCAL, KEPT);
      return { ...local, ...omitUndefined({ callSeconds: toSeconds(timeout) }) };
    }
    const { type, oauth, timeout, ...remote } = readFields(entry, REMOTE, KEPT);
    for (const [field, value] of Object.entries(remote)) {
      const [, variable] = WITHHELD.exec(JSON.stringify(value)) ?? [];
      if (variable !== undefined) throw new Error(`its field ${field} has ${variable}, which Claude Code withholds`);
    }
    return {
      ...remote,
      isSse: type === 'sse',
      ...withOAuth(oauth, 'http://localhost:0/callback'),
      ...omitUndefined({ callSeconds: toSeconds(timeout) }),
    };
  },
  write: ({ words: [command, ...args], env }) => ({ command, args, ...withEnv('env', env) }),
};
