import type { Tool } from '@modelcontextprotocol/server';
import type { RunServer } from '../../../contract/dispatch/mcp-server.ts';
import type { JsonObject } from '../../../contract/json.ts';
import { toSafeText } from '../../../values/plain-text.ts';
import { PIN_COMMAND, readPinnedTool } from '../kinds/pins.ts';
import { needsTask } from '../kinds/unusable.ts';
import { findUnsafeChange } from './schema-change.ts';

const MAX_PATH = 100;
const ADVICE = `An operator has to run "${PIN_COMMAND}", review the change and restart Mandate.`;

export function explainRemovedTool(server: RunServer, name: string): string {
  return `The MCP server ${server.name} no longer has the tool ${name}. ${ADVICE}`;
}

/** Returns why a call can't go to the tool as its server now lists it. A new description of the tool doesn't count. */
export function explainPinMismatch(server: RunServer, live: Tool, input: JsonObject): string | undefined {
  const change = describeChange(server, live, input);
  return change && `The MCP server ${server.name} ${change}. ${ADVICE}`;
}

function describeChange(server: RunServer, live: Tool, input: JsonObject): string | undefined {
  const { name } = live;
  if (needsTask(live)) return `now only runs ${name} as a task`;
  const change = findUnsafeChange(readPinnedTool(server, name).inputSchema, live.inputSchema, input);
  if (change === undefined) return undefined;
  if (change.is === 'other') return `has changed the arguments of ${name}`;
  const subject = change.path.length === 0 ? 'the arguments' : toSafeText(change.path.join('.'), MAX_PATH);
  return `has reworded ${subject} of ${name}, so a number in this call may now mean something else`;
}
