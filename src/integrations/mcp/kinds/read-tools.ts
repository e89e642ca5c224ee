import type { ReadTool } from '../../../contract/agent/reads.ts';
import type { RunServer } from '../../../contract/dispatch/mcp-server.ts';
import { errorMessage } from '../../../contract/text.ts';
import { renameArguments, restoreArguments } from '../../../kinds/argument-names.ts';
import { toArgumentsSchema } from '../../../kinds/input-schema.ts';
import { parseWithSchema } from '../../../kinds/read-with.ts';
import { createToolSchemas, readToolArguments } from './arguments.ts';
import { readPinnedInstructions, readPinnedTool } from './pins.ts';

// Compiling a schema is slow, and each role of a process asks.
const toolsByServer = new WeakMap<RunServer, readonly ReadTool[]>();

/** Throws an Error that names the tool and the problem. */
export function loadReadTools(servers: readonly RunServer[]): ReadTool[] {
  return servers.flatMap((server) => {
    const tools = toolsByServer.get(server) ?? [...new Set(server.read)].map((name) => loadReadTool(server, name));
    toolsByServer.set(server, tools);
    return tools;
  });
}

function loadReadTool(server: RunServer, name: string): ReadTool {
  const tool = `${server.name}/${name}`;
  const { description = `Reads with the tool ${name}.`, inputSchema } = readPinnedTool(server, name);
  try {
    const { payload } = createToolSchemas(readToolArguments(inputSchema), []);
    const schema = toArgumentsSchema(payload);
    return {
      tool,
      server: server.name,
      instructions: readPinnedInstructions(server),
      keepsResults: server.keepResults,
      description,
      schema: renameArguments(schema),
      restoreNames: (input) => restoreArguments(input, schema),
      validate(input) {
        const parsed = parseWithSchema(payload, input);
        return parsed.ok ? undefined : parsed.reason;
      },
    };
  } catch (cause) {
    throw new Error(`The MCP tool ${tool} can't be used: ${errorMessage(cause)}`, { cause });
  }
}
