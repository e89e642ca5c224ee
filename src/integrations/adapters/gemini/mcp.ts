import { z } from 'zod';
import { mapTexts, type Launch } from '../../../contract/mcp.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import {
  COMMON_FIELDS,
  isSseAddress,
  LOCAL_FIELDS,
  OAuthFields,
  PROXY_VARIABLES,
  readFields,
  REMOTE_FIELDS,
  TimeLimit,
  toSeconds,
  withEnv,
  withOAuth,
  type McpAdapter,
  type McpEntry,
} from '../shared/mcp.ts';

const KEPT = [...COMMON_FIELDS, 'timeout', 'trust', 'includeTools', 'excludeTools'];
const LOCAL = { ...LOCAL_FIELDS, type: z.literal('stdio').optional(), timeout: TimeLimit };
const REMOTE = {
  url: REMOTE_FIELDS.url.optional(),
  httpUrl: REMOTE_FIELDS.url.optional(),
  headers: REMOTE_FIELDS.headers,
  type: z.enum(['http', 'sse']).optional(),
  // The other providers use the credentials of Google Cloud.
  authProviderType: z.literal('dynamic_discovery').optional(),
  oauth: OAuthFields.extend({
    enabled: z.boolean().optional(),
    allowPrivateNetwork: z.literal(true).optional(),
  }).optional(),
  timeout: TimeLimit,
};

export const mcp: McpAdapter = {
  kept: KEPT,
  read: (entry) => mapTexts(readLaunch(entry), (text) => text.replaceAll(/\$([A-Z_][A-Z\d_]*)(?![a-z])/g, '${$1}')),
  // It withholds variables that look like credentials, such as a proxy with a password, unless the settings name them.
  write({ words: [command, ...args], env, variables, isRemote }) {
    const passed = [...variables, ...(isRemote ? PROXY_VARIABLES : [])].map((name) => [name, `\${${name}}`] as const);
    return { command, args, ...withEnv('env', { ...Object.fromEntries(passed), ...env }) };
  },
};

function readLaunch(entry: McpEntry): Launch {
  if ((entry['httpUrl'] ?? entry['url']) === undefined) {
    const { type: _, timeout, ...local } = readFields(entry, LOCAL, KEPT);
    return { ...local, ...readLimits(timeout) };
  }
  const { url = '', httpUrl, headers, type, oauth, timeout } = readFields(entry, REMOTE, KEPT);
  return {
    url: httpUrl ?? url,
    headers,
    isSse: httpUrl === undefined && (type === undefined ? isSseAddress(url) : type === 'sse'),
    ...withOAuth(oauth?.enabled !== false && oauth, 'http://localhost:0/oauth/callback'),
    ...readLimits(timeout),
  };
}

function readLimits(timeoutMs: number | undefined): Pick<Launch, 'startSeconds' | 'callSeconds'> {
  return omitUndefined({ startSeconds: toSeconds(timeoutMs), callSeconds: toSeconds(timeoutMs) });
}
