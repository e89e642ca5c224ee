import { z } from 'zod';
import type { Launch } from '../../../contract/mcp.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import {
  escapeReferences,
  LOCAL_FIELDS,
  Port,
  PROXY_VARIABLES,
  readFields,
  Redirect,
  REMOTE_FIELDS,
  Scopes,
  Texts,
  TimeLimit,
  toSeconds,
  withEnv,
  withOAuth,
  type McpAdapter,
  type McpEntry,
} from '../shared/mcp.ts';

const LIMITS = { startup_timeout_sec: TimeLimit, startup_timeout_ms: TimeLimit, tool_timeout_sec: TimeLimit };
const KEPT = [
  ...Object.keys(LIMITS),
  'name',
  'enabled',
  'required',
  'enabled_tools',
  'disabled_tools',
  'tools',
  'default_tools_approval_mode',
  'omit_tools_from',
  'startup_readiness',
  'supports_parallel_tool_calls',
  'tool_input_schema_max_bytes',
];
// Mandate starts a server on its own machine.
const Here = z.literal('local').optional();
const SHARED = { ...LIMITS, environment_id: Here };
const Variable = z.union([z.string(), z.strictObject({ name: z.string(), source: Here })]);
const LOCAL = { ...SHARED, ...LOCAL_FIELDS, env_vars: z.array(Variable).default([]) };
const REMOTE = {
  ...SHARED,
  url: REMOTE_FIELDS.url,
  http_headers: Texts,
  env_http_headers: Texts,
  bearer_token_env_var: z.string().optional(),
  auth: z.literal('oauth').optional(),
  scopes: Scopes,
  oauth_resource: z.string().optional(),
  oauth: z
    .strictObject({
      client_id: z.string().optional(),
      client_secret: z.string().optional(),
      callback_port: Port,
      callback_url: Redirect,
    })
    .default({}),
};
// Codex reads these for its own connections, but starts a program without them.
const NETWORK_VARIABLES = [...PROXY_VARIABLES, 'NO_PROXY', 'no_proxy', 'NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE'];

const refer = (name: string): string => `\${${name}:-}`;

export const mcp: McpAdapter = {
  kept: KEPT,
  read: (entry) => (entry['url'] === undefined ? readLocal : readRemote)(escapeReferences(entry)),
  write({ words: [command, ...args], env, variables, isRemote }) {
    const passed = [...new Set([...variables, ...(isRemote ? NETWORK_VARIABLES : [])])];
    return {
      command,
      args,
      ...withEnv('env', env),
      ...(passed.length > 0 && { env_vars: passed }),
      // Otherwise Codex starts its turn after a second, without the tools of a process that is still loading.
      required: true,
    };
  },
};

function readLocal(entry: McpEntry): Launch {
  const fields = readFields(entry, LOCAL, KEPT);
  const { command, args, cwd, env, env_vars } = fields;
  const names = env_vars.map((each) => (typeof each === 'string' ? each : each.name));
  return {
    command,
    args,
    env: { ...Object.fromEntries(names.map((name) => [name, refer(name)])), ...env },
    ...omitUndefined({ cwd }),
    ...readLimits(fields),
  };
}

function readRemote(entry: McpEntry): Launch {
  const fields = readFields(entry, REMOTE, KEPT);
  const { url, http_headers, env_http_headers, bearer_token_env_var, scopes, oauth_resource: resource, oauth } = fields;
  const headers = {
    ...http_headers,
    ...Object.fromEntries(Object.entries(env_http_headers).map(([header, name]) => [header, refer(name)])),
    ...(bearer_token_env_var !== undefined && { Authorization: `Bearer ${refer(bearer_token_env_var)}` }),
  };
  const client = { clientId: oauth.client_id, clientSecret: oauth.client_secret };
  const redirect = { callbackPort: oauth.callback_port, redirectUri: oauth.callback_url };
  return {
    url,
    headers,
    isSse: false,
    ...withOAuth({ ...client, ...redirect, scopes, resource }, 'http://127.0.0.1:0/callback'),
    ...readLimits(fields),
  };
}

function readLimits(fields: z.output<z.ZodObject<typeof LIMITS>>): Pick<Launch, 'startSeconds' | 'callSeconds'> {
  const startSeconds = fields.startup_timeout_sec ?? toSeconds(fields.startup_timeout_ms);
  return omitUndefined({ startSeconds, callSeconds: fields.tool_timeout_sec });
}
