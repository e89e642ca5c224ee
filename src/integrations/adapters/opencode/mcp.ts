import { z } from 'zod';
import { mapTexts, type Launch } from '../../../contract/mcp.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import {
  COMMON_FIELDS,
  escapeReferences,
  isSseAddress,
  LOCAL_FIELDS,
  OAuthFields,
  Port,
  readFields,
  Redirect,
  REMOTE_FIELDS,
  Texts,
  TimeLimit,
  toSeconds,
  withEnv,
  withOAuth,
  type McpAdapter,
  type McpEntry,
} from '../shared/mcp.ts';

const KEPT = [...COMMON_FIELDS, 'timeout', 'codemode', 'protocol'];
// Version 2 has a time limit for each phase, and other names for the fields of OAuth.
const Timeout = z.union([TimeLimit, z.object({ startup: TimeLimit })]).optional();
const OAuth = OAuthFields.extend({
  client_id: z.string().optional(),
  client_secret: z.string().optional(),
  callback_port: Port,
  redirect_uri: Redirect,
});
const LOCAL = {
  type: z.literal('local').optional(),
  command: z.tuple([LOCAL_FIELDS.command], z.string()),
  cwd: LOCAL_FIELDS.cwd,
  environment: Texts,
  timeout: Timeout,
};
const REMOTE = {
  ...REMOTE_FIELDS,
  type: z.literal('remote').optional(),
  oauth: z.union([OAuth, z.literal(false)]).optional(),
  timeout: Timeout,
};

export const mcp: McpAdapter = {
  kept: KEPT,
  read(entry) {
    const field = Object.keys(entry).find((each) => JSON.stringify(entry[each]).includes('{file:'));
    if (field !== undefined) throw new Error(`its field ${field} inserts a file; use {env:NAME} instead`);
    return mapTexts(readLaunch(escapeReferences(entry)), (text) => text.replaceAll(/\{env:(\w+)\}/g, '${$1:-}'));
  },
  write: ({ words, env }) => ({ type: 'local', command: words, ...withEnv('environment', env) }),
};

function readLaunch(entry: McpEntry): Launch {
  if (entry['url'] === undefined) {
    const { command: words, cwd, environment: env, timeout } = readFields(entry, LOCAL, KEPT);
    const [command, ...args] = words;
    return { command, args, env, ...omitUndefined({ cwd, startSeconds: readStartSeconds(timeout) }) };
  }
  const { url, headers, oauth, timeout } = readFields(entry, REMOTE, KEPT);
  const client = oauth && {
    clientId: oauth.client_id,
    clientSecret: oauth.client_secret,
    callbackPort: oauth.callback_port,
    redirectUri: oauth.redirect_uri,
    ...oauth,
  };
  return {
    url,
    headers,
    isSse: isSseAddress(url),
    ...withOAuth(client, 'http://127.0.0.1:19876/mcp/oauth/callback'),
    ...omitUndefined({ startSeconds: readStartSeconds(timeout) }),
  };
}

function readStartSeconds(timeout: z.output<typeof Timeout>): number | undefined {
  return toSeconds(typeof timeout === 'object' ? timeout.startup : timeout);
}
