import { existsSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { PINS_FILE, type RunServer } from '../../../contract/dispatch/mcp-server.ts';
import { summarizeIssues } from '../../../contract/issues.ts';
import { JsonObject } from '../../../contract/json.ts';
import { errorMessage } from '../../../contract/text.ts';
import { decodeTextFile } from '../../../files/decode-text.ts';
import { readUserFile } from '../../../files/read-file.ts';
import { ownValue } from '../../../values/own-value.ts';

/** What a model reads about a tool. */
export const PinnedTool = z.object({ description: z.string().optional(), inputSchema: JsonObject });
export type PinnedTool = z.infer<typeof PinnedTool>;

/** What a model reads about a server. It's apart from the tools, whose pins their approvals cover. */
const PinnedServer = z.object({ instructions: z.string() });

/** A tool is under SERVER/TOOL, and its server under SERVER. */
const Pins = z.record(z.string(), z.union([PinnedTool, PinnedServer], 'must have an inputSchema or instructions'));
export type Pins = z.infer<typeof Pins>;

export const PIN_COMMAND = 'mandate mcp pin';

// A process keeps the definitions that it started with, as it keeps its configuration.
const pinsByServer = new WeakMap<RunServer, Pins>();

/** Only an executor can start a server, so every role reads its tools from a file. Throws if that lacks the tool. */
export function readPinnedTool(server: RunServer, tool: string): PinnedTool {
  const pinned = ownValue(loadPins(server), `${server.name}/${tool}`);
  if (pinned !== undefined && 'inputSchema' in pinned) return pinned;
  throw new Error(
    `The MCP tool ${server.name}/${tool} isn't in ${PINS_FILE} yet. Save its definition with: ${PIN_COMMAND}`,
  );
}

export function readPinnedInstructions(server: RunServer): string | undefined {
  const pinned = ownValue(loadPins(server), server.name);
  return pinned !== undefined && 'instructions' in pinned ? pinned.instructions : undefined;
}

function loadPins(server: RunServer): Pins {
  const pins = pinsByServer.get(server) ?? readPins(server.folder);
  pinsByServer.set(server, pins);
  return pins;
}

export function readPins(folder: string): Pins {
  const file = path.join(folder, PINS_FILE);
  if (!existsSync(file)) return {};
  try {
    const written: unknown = JSON.parse(decodeTextFile(PINS_FILE, readUserFile(file)));
    const { data, error } = Pins.safeParse(written);
    if (error !== undefined) throw new Error(summarizeIssues(error, written));
    return data;
  } catch (cause) {
    throw new Error(`${file} can't be read (${errorMessage(cause)}). Write it again with: ${PIN_COMMAND}`, { cause });
  }
}
