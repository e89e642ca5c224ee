import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HookAnswer, HookMessageInput } from '../../../contract/agent/team-hook.ts';
import type { ApiError } from '../../../contract/api.ts';
import { explainMismatch, PROTOCOL, PROTOCOL_HEADER } from '../../../contract/protocol.ts';
import { TEAM_KEY_FILE } from '../../coding-judge/secrets.ts';
import { tryParseJson } from '../../../values/json.ts';
import { loadClient, openTunnel, ProxyFailure } from './tunnel.ts';

/** The server that the hooks of this machine ask, and their key. */
export interface TeamServer {
  readonly url: string;
  readonly key: string;
}

/** Why the server gave no answer. `refused` will not change by itself, and `silent` took the whole time. */
export interface TeamFailure {
  readonly failure: 'refused' | 'down' | 'silent';
  /** One or more sentences, for people and models. */
  readonly message: string;
  /** Set if Mandate itself has said that an operator has ended the key. The error page of a proxy never does. */
  readonly isRevoked?: true;
  /** Set if Mandate itself has answered, with another version of the protocol or none. */
  readonly isMismatched?: true;
  /** The current stops, which Mandate sends if the key has only expired. */
  readonly copy?: ApiError['error']['copy'];
}

interface ErrorBody {
  readonly error?: Partial<ApiError['error']>;
}

// How Mandate refuses a hook. The errors of a gateway can have a type too.
const REFUSAL_TYPES: readonly unknown[] = ['VersionMismatch', 'InvalidInput', 'NotSignedIn'];

/** Returns the server that `mandate init` has connected the hooks to, if any. */
export function findTeamServer(hookFolder: string): TeamServer | undefined {
  const file = join(hookFolder, TEAM_KEY_FILE);
  if (!existsSync(file)) return undefined;
  const [, url = '', key = ''] = /^MANDATE_URL=(\S+)\nMANDATE_AGENT_KEY=(\S+)/.exec(readFileSync(file, 'utf8')) ?? [];
  return { url, key };
}

export function formatTeamFile({ url, key }: TeamServer): string {
  return `MANDATE_URL=${url}\nMANDATE_AGENT_KEY=${key}\n`;
}

/** Sends a message to the team's server. Never throws. */
export async function askTeam(
  team: TeamServer,
  message: HookMessageInput,
  timeoutMs: number,
): Promise<HookAnswer | TeamFailure> {
  if (!URL.canParse(team.url)) {
    const repair = 'Set MANDATE_URL and MANDATE_AGENT_KEY, and run "mandate init".';
    return { failure: 'refused', message: `The key file for your team server is damaged. ${repair}` };
  }
  const name = `Your team's Mandate at ${team.url}`;
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const { status, text, protocol } = await post(team, JSON.stringify({ ...message, url: team.url }), signal);
    const body = parseBody(text);
    if (status >= 500 || status === 429)
      return { failure: 'down', message: `${name} is unavailable (status ${status}).` };
    const isAnswer = status === 200 && typeof body.output === 'string' && typeof body.agent === 'string';
    const isMandate = isAnswer || REFUSAL_TYPES.includes(body.error?.type);
    const mismatch = isMandate ? explainMismatch(PROTOCOL, protocol) : undefined;
    if (mismatch !== undefined)
      return { failure: 'refused', message: `${name} can't be used. ${mismatch}`, isMismatched: true };
    if (isAnswer) return body as HookAnswer;
    const why = status === 404 ? undefined : body.error?.message;
    const unknown = `${team.url} responded with status ${status}, and doesn't seem to support hooks. Check the address.`;
    if (typeof why !== 'string') return { failure: 'refused', message: unknown };
    const isRevoked = status === 401 && body.error?.isRevoked === true;
    const copy = Array.isArray(body.error?.copy?.stops) ? body.error.copy : undefined;
    const refusal = `${name} refused the request: ${why}`;
    return { failure: 'refused', message: refusal, copy, ...(isRevoked && { isRevoked }) };
  } catch (error) {
    if (signal.aborted) return { failure: 'silent', message: `${name} is not responding.` };
    const cause = error instanceof ProxyFailure ? error.message : (error as NodeJS.ErrnoException).code;
    return { failure: 'down', message: `${name} cannot be reached (${cause}).` };
  }
}

/** Checks the address, the version and the key. */
export function checkTeam(team: TeamServer, timeoutMs = 10_000): Promise<HookAnswer | TeamFailure> {
  return askTeam(team, { client: '', session: '' }, timeoutMs);
}

function parseBody(text: string): Partial<HookAnswer> & ErrorBody {
  // A proxy or another program may have answered.
  return Object(tryParseJson(text)) as object;
}

async function post(
  { url, key }: TeamServer,
  body: string,
  signal: AbortSignal,
): Promise<{ status: number; text: string; protocol: number }> {
  const target = new URL(`${url}/api/hook`);
  const tunnel = await openTunnel(target, process.env, signal);
  const route = tunnel === undefined ? { agent: false } : { createConnection: () => tunnel };
  // Without an agent, Node would put port 80 into the header.
  const headers = {
    Host: target.host,
    Authorization: `Bearer ${key}`,
    'Content-Type': 'application/json',
    [PROTOCOL_HEADER]: PROTOCOL,
  };
  return new Promise((resolve, reject) => {
    const sent = loadClient(target).request(target, { method: 'POST', headers, signal, ...route }, (response) => {
      const protocol = Number(response.headers[PROTOCOL_HEADER] ?? 0);
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => (text += part));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text, protocol })).on('error', reject);
    });
    sent.on('error', reject).end(body);
  });
}
