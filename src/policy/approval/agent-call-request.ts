import { AGENT_CALL_KIND, ALLOWED_FOR, ONE_CALL } from '../../contract/agent/agent-call.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';

const CLIENT_NAMES: Readonly<Record<string, string>> = {
  claude: 'Claude Code',
  codex: 'Codex',
  gemini: 'Gemini CLI',
  opencode: 'opencode',
  copilot: 'Copilot CLI',
  cursor: 'Cursor',
};

/** A call of a coding agent that a person decides. */
export interface CodingAgentCallRequest {
  /** The name of the agent's program, such as Claude Code. */
  readonly client: string;
  /** The id of the session, such as claude/ID. */
  readonly session?: string;
  readonly tool: string;
  readonly folder: string;
  /** The shell command, for calls that run one. */
  readonly command?: string;
  /** The other arguments of the tool. */
  readonly input: JsonObject;
  /** The reason of the rule that requires a decision, with the rule's name. */
  readonly why: string;
  /** The agent's reason for requesting a call that a rule denies. */
  readonly reason?: string;
  /** Whether an approver has allowed the same call until the session ends. */
  readonly isForSession: boolean;
}

/** Returns undefined for requests of other kinds. */
export function readCodingAgentCall({
  kind,
  action,
  context,
}: Pick<InboxItem, 'kind' | 'action' | 'context'>): CodingAgentCallRequest | undefined {
  if (kind !== AGENT_CALL_KIND) return undefined;
  const { command, [ALLOWED_FOR]: allowedFor, ...input } = action.payload;
  const session = asText(context['session']);
  const [client = ''] = (session ?? '').split('/');
  const rule = asText(context['rule']) ?? 'unknown';
  const because = asText(context['because']);
  return {
    client: displayNameOfCodingAgent(client),
    tool: asText(action.target['tool']) ?? 'tool',
    folder: asText(action.target['folder']) ?? '',
    input: typeof command === 'string' || command === undefined ? input : { command, ...input },
    why: because === undefined ? `rule ${rule}` : `${because} (rule ${rule})`,
    isForSession: allowedFor !== undefined && allowedFor !== ONE_CALL,
    ...omitUndefined({ session, command: asText(command), reason: asText(context['reason']) }),
  };
}

export function displayNameOfCodingAgent(client: string): string {
  return (Object.hasOwn(CLIENT_NAMES, client) ? CLIENT_NAMES[client] : undefined) ?? 'A coding agent';
}

/** Shortens the id of a session: `claude 3f2a1b9c`. */
export function formatShortSessionId(session: string): string {
  const [client = '', id = ''] = session.split('/');
  return `${client} ${id.slice(0, 8)}`.trim();
}

/** Returns the path of a session's page. The slash in the id stays. */
export function sessionPagePath(session: string): string {
  return `/sessions/${session.split('/').map(encodeURIComponent).join('/')}`;
}

/** Returns the edit that allows the same call until its session ends, or undefined if the request does not offer it. */
export function createAllowForSessionEdit(
  item: Pick<InboxItem, 'kind' | 'action' | 'context' | 'editable'>,
): Readonly<Record<string, string>> | undefined {
  const session = readCodingAgentCall(item)?.session;
  return session !== undefined && item.editable.includes(ALLOWED_FOR) ? { [ALLOWED_FOR]: session } : undefined;
}

function asText(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined;
}
