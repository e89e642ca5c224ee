import { z } from 'zod';
import { readCommon, Texts, withEnv, type McpAdapter } from '../shared/mcp.ts';

const refer = (name: string): string => `\${${name}:-}`;

export const mcp: McpAdapter = {
  read(entry) {
    const { env, env_vars, http_headers, env_http_headers, bearer_token_env_var } = z
      .object({
        env: Texts,
        env_vars: z.array(z.string()).default([]),
        http_headers: Texts,
        env_http_headers: Texts,
        bearer_token_env_var: z.string().optional(),
      })
      .parse(entry);
    const headers = {
      ...http_headers,
      ...Object.fromEntries(Object.entries(env_http_headers).map(([header, name]) => [header, refer(name)])),
      ...(bearer_token_env_var !== undefined && { Authorization: `Bearer ${refer(bearer_token_env_var)}` }),
    };
    return readCommon(
      { ...entry, headers, env: { ...Object.fromEntries(env_vars.map((name) => [name, refer(name)])), ...env } },
      false,
    );
  },
  write: ({ words: [command, ...args], env, variables }) => ({
    command,
    args,
    ...withEnv('env', env),
    ...(variables.length > 0 && { env_vars: variables }),
    // Otherwise Codex starts its turn after a second, without the tools of a process that is still loading.
    required: true,
  }),
};
