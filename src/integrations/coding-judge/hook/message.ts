import { isRecord } from '../../../values/own-value.ts';
import { CODING_CLIENTS, type AgentClient } from '../../../contract/coding-clients.ts';
import { isKnownTool, type ClientToolCall } from '../../../judge/tool-names.ts';
import { readTruncatedInput, unwrapMcpCall } from './grok-call.ts';

export type { AgentClient };

/** The client and the session that send a message. */
export interface HookSession {
  readonly client: AgentClient;
  readonly session: string;
  /** The agent of the key, if the hook runs on another machine. Otherwise the client is the agent. */
  readonly agent?: string;
  /** The client's id of the turn, which begins with each prompt. */
  readonly turn?: string;
  /** The client's id of the subagent that makes a call. */
  readonly subagent?: string;
}

/** A call that a client is about to make. */
export interface HookCall extends Omit<ClientToolCall, 'client'>, HookSession {
  readonly folder: string;
  /** The name of the project, if the folder is on another machine. */
  readonly repository?: string;
  /** Set if the session has no rules of its own, because its hook applies only to projects with `init`. */
  readonly isVisitor?: true;
}

/** An event other than a call: the end of a turn or a session, or the review of a call that won't run. */
export interface HookEvent extends HookSession {
  readonly event: 'turn ended' | 'session ended' | 'review' | 'other';
  readonly folder: string | undefined;
}

const EVENTS: ReadonlyMap<unknown, HookEvent['event']> = new Map([
  ['Stop', 'turn ended'],
  ['stop', 'turn ended'],
  ['AfterAgent', 'turn ended'],
  ['session.idle', 'turn ended'],
  ['SessionEnd', 'session ended'],
  ['sessionEnd', 'session ended'],
  ['session.deleted', 'session ended'],
]);
/** The fields with the id of a session and of a turn. The first one that a message has counts. */
export const SESSION_FIELDS: readonly string[] = ['conversation_id', 'session_id'];
export const TURN_FIELDS: readonly string[] = ['prompt_id', 'turn_id', 'generation_id'];
const CALL_EVENTS: readonly unknown[] = [undefined, 'PreToolUse', 'preToolUse', 'BeforeTool'];

type Message = Readonly<Record<string, unknown>>;

/**
 * Reads any message that the hook of a client receives. Ignores unknown fields. Throws an Error if the message is not a
 * JSON object, or is an incomplete call.
 */
export function readHookMessage(hookClient: AgentClient, text: string): HookCall | HookEvent {
  const message = parseMessage(text);
  const { hook_event_name: name, tool_name: tool } = message;
  const client = findSender(message) ?? hookClient;
  const session = findText(...SESSION_FIELDS.map((field) => message[field])) ?? '';
  const turn = findText(...TURN_FIELDS.map((field) => message[field]));
  const subagent = findText(message['agent_id']);
  const ids = { session, ...(turn && { turn }), ...(subagent && { subagent }) };
  // Codex can assess a call without running it, which must not ask anyone, or use up an approval or a budget.
  if (client === 'codex' && message['review_only'] === true)
    return { client, ...ids, event: 'review', folder: findFolder(message) };
  // Grok Build reports one more end of a turn after the end of the session.
  const isAfterEnd = client === 'grok' && name === 'Stop' && (message['reason'] ?? 'end_turn') !== 'end_turn';
  const event = isAfterEnd ? 'other' : EVENTS.get(name);
  // Newer clients may rename the event before a call, so a tool name is enough.
  if (event === undefined && (tool !== undefined || CALL_EVENTS.includes(name)))
    return { client, ...ids, ...readCall(client, message) };
  return { client, ...ids, event: event ?? 'other', folder: findFolder(message) };
}

export function findEvent(name: unknown): HookEvent['event'] | undefined {
  return EVENTS.get(name);
}

/** Recognizes the clients that also run the hooks of others. */
function findSender(message: Message): AgentClient | undefined {
  if ('cursor_version' in message || 'workspace_roots' in message) return 'cursor';
  return 'workspaceRoot' in message && 'hookEventName' in message ? 'grok' : undefined;
}

/** Reads a message that must be a call. */
export function readHookCall(client: AgentClient, text: string): HookCall {
  const message = readHookMessage(client, text);
  if ('event' in message) throw faultOf('the hook message has no tool_name');
  return message;
}

function parseMessage(text: string): Message {
  const message: unknown = JSON.parse(text);
  if (!isRecord(message)) throw faultOf('the hook message is not a JSON object');
  return message;
}

function readCall(client: AgentClient, message: Message): Omit<HookCall, keyof HookSession> {
  const { tool_name: tool, tool_input: given = {}, cwd } = message;
  if (typeof tool !== 'string' || tool === '') throw faultOf('the hook message has no tool_name');
  const readText =
    message['toolInputTruncated'] === true ? (text: string) => readTruncatedInput(tool, text) : readTextInput;
  const input = typeof given === 'string' ? readText(given) : given;
  if (!isRecord(input)) throw faultOf('the tool_input of the hook message is not a JSON object');
  const folder = findFolder(message);
  if (folder === undefined) throw faultOf('the hook message has no cwd, the folder of the session');
  if (client === 'grok') return { ...unwrapMcpCall({ tool, input }), folder };
  const workdir = findText(cwd) ?? folder;
  return {
    tool: client === 'opencode' ? nameOpencodeTool(tool, message['mcp_servers']) : tool,
    input: workdir === folder ? input : { workdir, ...input },
    folder,
  };
}

/** Copilot CLI sends a patch as a text, and Cursor the arguments of an MCP tool. */
function readTextInput(text: string): unknown {
  return text.trimStart().startsWith('{') ? JSON.parse(text) : { patch: text };
}

/** Returns the folder of the session. Cursor names its open folders, and `cwd` only for some calls. */
function findFolder({ cwd, tool_input: input, workspace_roots: given }: Message): string | undefined {
  // On Windows, they have the form /c:/folder.
  const roots = listTexts(given).map((root) => root.replace(/^\/(?=[A-Za-z]:)/, ''));
  const findRoot = (path: string | undefined): string | undefined =>
    roots.find((root) => `${path}/`.startsWith(`${root}/`));
  const folder = findText(cwd);
  if (findRoot(folder) !== undefined) return folder;
  const path = isRecord(input) ? findText(input['cwd'], input['working_directory'], input['file_path']) : undefined;
  return findText(findRoot(path), roots[0], folder);
}

/** opencode calls the tools of MCP servers `server_tool`. Its plugin names the servers if it can. */
function nameOpencodeTool(tool: string, servers: unknown): string {
  if (isKnownTool(tool)) return tool;
  const names = Array.isArray(servers) ? listTexts(servers) : tool.split('_', 1);
  const server = names.map((name) => name.replaceAll(/[^\w-]/g, '_')).find((name) => tool.startsWith(`${name}_`));
  return server === undefined ? tool : `mcp__${server}__${tool.slice(server.length + 1)}`;
}

function faultOf(what: string): Error {
  return new Error(`${what}; check the hook with: mandate doctor`);
}

function findText(...values: readonly unknown[]): string | undefined {
  return listTexts(values)[0];
}

function listTexts(values: unknown): readonly string[] {
  return Array.isArray(values) ? values.filter((each): each is string => typeof each === 'string' && each !== '') : [];
}

/** Returns the answer that makes a client refuse a call. The model reads the reason. */
export function formatRefusalAnswer(client: AgentClient, reason: string): string {
  return JSON.stringify(CODING_CLIENTS[client].answers.refuse(reason));
}

/** The answer for a call that may run: none, so that the client's own rules still apply. */
export const NO_OBJECTION = '';

/** The answer with which Claude Code runs an approved call without a question, unless its own deny or ask rules match. */
export const APPROVAL_ANSWER = JSON.stringify({
  hookSpecificOutput: {
    hookEventName: 'PreToolUse',
    permissionDecision: 'allow',
    permissionDecisionReason: "Approved in Mandate's inbox.",
  },
});

/** Returns whether a client can pass a text to the model when it runs a call. */
export function canModelReceiveContext(client: AgentClient): boolean {
  return CODING_CLIENTS[client].answers.hasContext === true;
}

/** Returns the answer for a call that may run, with a text that the model reads. */
export function formatNoObjectionAnswer(context: string): string {
  return JSON.stringify({ hookSpecificOutput: { hookEventName: 'PreToolUse', additionalContext: context } });
}

/** Returns the answer that makes an agent continue after its turn. The model reads the reason. */
export function formatKeepWorkingAnswer(client: AgentClient, reason: string): string {
  return JSON.stringify(CODING_CLIENTS[client].answers.keepWorking(reason));
}
