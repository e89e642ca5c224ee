import { digestOf } from '../../../contract/canonical.ts';
import { parseReversibility, type Reversibility, type UndoText } from '../../../contract/dispatch/kinds.ts';
import { listServerCredentials, type McpKind } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { errorMessage } from '../../../contract/text.ts';
import type { KindContext, KindDefinition } from '../../../kinds/define-kind.ts';
import { joinKeyFields } from '../../../kinds/key-fields.ts';
import type { EffectContext, ExecutorSettings } from '../../../kinds/kind.ts';
import type { LoadedKind, TitleArguments } from '../../../kinds/load-kind.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { createToolSchemas, readToolArguments } from './arguments.ts';
import { readPinnedInstructions, readPinnedTool, type PinnedTool } from './pins.ts';
import { listTitleArguments, titleToolCall } from './title.ts';

type ToolContext = KindContext<JsonObject, JsonObject> &
  Pick<EffectContext<never, never>, 'attempt' | 'isApproved' | 'session'> &
  Pick<ExecutorSettings, 'toolServers'>;

/** A test sets `definition` if it has already loaded the kind. */
export type McpKindSource = McpKind & { readonly definition?: unknown };

/** Throws an Error that names the tool and the problem. */
export function loadMcpKind({ definition: given, ...kind }: McpKindSource): LoadedKind {
  const { name, server, tool, undo } = kind;
  const pinned = readPinnedTool(server, tool);
  try {
    const definition = (given ?? defineMcpKind(kind, pinned)) as LoadedKind['definition'];
    const mcp = { kind, pinDigest: digestOf(omitUndefined(pinned)), instructions: readPinnedInstructions(server) };
    return { name, undo: parseReversibility(undo) as Reversibility, definition, mcp };
  } catch (cause) {
    throw new Error(`The MCP tool ${name} can't be used: ${errorMessage(cause)}`, { cause });
  }
}

function defineMcpKind(
  kind: McpKind,
  { description, inputSchema }: PinnedTool,
): KindDefinition<JsonObject, JsonObject, ToolContext> & TitleArguments {
  const { server, key, inputs, timeoutSeconds = server.timeoutSeconds } = kind;
  const reader = readToolArguments(inputSchema, kind);
  const required = (reader.schema['required'] ?? []) as string[];
  return {
    ...createToolSchemas(reader, inputs),
    ...omitUndefined({ description, timeoutSeconds }),
    undo: kind.undo as UndoText,
    repeatable: kind.repeatable,
    credentials: listServerCredentials(server),
    summarize: (_target, payload) => titleToolCall(kind, required, payload),
    listTitleArguments: (payload) => listTitleArguments(kind, required, payload),
    ...(key && { key: (target, payload) => joinKeyFields(key, { ...payload, ...target }) }),
    // An approved call is checked in its own session before its claim, and waits if its server is down.
    check: ({ target, payload, toolServers, isApproved = false }) =>
      isApproved ? undefined : toolServers?.checkTool(kind, { ...payload, ...target }),
    async execute({ target, payload, session, attempt }) {
      if (session === undefined || attempt === undefined) return { failed: 'Only an executor can call an MCP tool.' };
      // The target has the run's inputs.
      return session.callTool(kind, { ...payload, ...target }, attempt);
    },
  };
}
