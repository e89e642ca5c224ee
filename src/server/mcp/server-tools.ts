import { ProtocolError, ProtocolErrorCode } from '@modelcontextprotocol/client';
import type { CallToolResult, Client } from '@modelcontextprotocol/client';
import { createServerToolEntrance } from '../../calls/entrances/mcp.ts';
import { isUnrestricted } from '../../calls/ruling.ts';
import { sha256Hex } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { findNotSentCode } from '../../lib/http/not-sent.ts';
import { CHANGED_TOOL, governCall } from './governed.ts';
import type { Continuation, Execution } from './governed.ts';
import { admitReading, describeNoAnswer, isTimeout, read } from './reading.ts';
import { isReadingTool } from './judgement.ts';
import { limitTime, refuse } from './session.ts';
import type { Exchange } from './session.ts';
import { formatDefinition } from './upstream.ts';
import type { Upstream } from './upstream.ts';

// With these errors, a server refuses a call before it runs the tool.
const REFUSALS: readonly number[] = [
  ProtocolErrorCode.ParseError,
  ProtocolErrorCode.InvalidRequest,
  ProtocolErrorCode.MethodNotFound,
  ProtocolErrorCode.InvalidParams,
];
const REFUSING_STATUSES: readonly unknown[] = [400, 401, 403, 404, 405, 413, 429];
// Some servers send these refusals as the result of the tool.
const REFUSING_TEXT =
  /^(?:Error: )?(?:MCP error -3260[12]: )?(?:unknown tool|tool \S+ not found|input validation error|invalid arguments for )/i;
// Servers check a result after the tool has run, but report it with the code for invalid arguments.
const INVALID_OUTPUT = /output validation|output schema|structured content|invalid (?:tools\/call )?result/i;
// A tool that reports such an error has lost the answer of the system behind it.
const LOST_ANSWER =
  /timed? ?out|deadline exceeded|ECONNRESET|EPIPE|hang up|fetch failed|disconnected|network error|broken pipe|unexpected EOF|other side closed|connection (?:was )?(?:reset|closed|lost|aborted|terminated|error)|bad gateway|(?:HTTP|status|code)\W{0,3}50[024]\b/i;

interface ToolUse {
  readonly name: string;
  readonly input: JsonObject;
}

/** Passes on a call that only reads, and governs all others. */
export async function callServerTool(
  { name, input }: ToolUse,
  upstream: Upstream,
  exchange: Exchange,
  continuation?: Continuation,
): Promise<CallToolResult> {
  const { server } = upstream;
  const { known } = await upstream.open();
  const definition = known.tools.find((each) => each.name === name);
  if (definition === undefined)
    return refuse(
      `The MCP server ${server.name} has no tool ${JSON.stringify(name.slice(0, 100))}. Nothing was executed. Use a tool from its list.`,
    );
  const isReading = isReadingTool(definition);
  const concern = upstream.describeChange(definition, known);
  const tool = `${server.name}/${name}`;
  const { folder, gateway } = exchange.session;
  const local = 'command' in server.launch && { dataFolder: gateway.dataFolder };
  const serverTool = { server: server.name, name, isReading, folder, ...local };
  const entrance = createServerToolEntrance(exchange.session, serverTool, input, concern);
  if (
    isReading &&
    isUnrestricted(await entrance.judge(input)) &&
    concern === undefined &&
    continuation === undefined &&
    !gateway.calls.isRestricted(tool) &&
    (await admitReading(exchange, tool))
  )
    return read({ method: 'tools/call', params: { name, arguments: input } }, name, upstream, exchange);
  const execute = async (approved: JsonObject): Promise<Execution> => {
    let client: Client;
    try {
      // The server may have died, or changed the tool, while people decided.
      const current = await upstream.open();
      if (formatDefinition(current.known.tools.find((each) => each.name === name)) !== formatDefinition(definition))
        return CHANGED_TOOL;
      if (concern !== undefined) upstream.pin(definition);
      ({ client } = current);
    } catch (error) {
      return { outcome: 'failed', error: describeNoAnswer(error, upstream, exchange) };
    }
    const execution = await send(client, { name, input: approved }, upstream, exchange);
    return isReading && execution.outcome === 'unknown' ? { ...execution, outcome: 'failed' } : execution;
  };
  const call = { tool, input, entrance, definition: sha256Hex(formatDefinition(definition)), execute };
  return upstream.keepFor(governCall(call, exchange, continuation));
}

/** Sends a call once. It is not cancelled when its client leaves, because that would make its outcome unknown. */
async function send(
  client: Client,
  { name, input }: ToolUse,
  upstream: Upstream,
  exchange: Exchange,
): Promise<Execution> {
  const { ending } = exchange.session.gateway;
  try {
    const result = upstream.redact(
      await client.request(
        { method: 'tools/call', params: { name, arguments: input } },
        { ...limitTime(exchange), signal: ending },
      ),
    );
    if (result.isError !== true) return { outcome: 'happened', result };
    const error = result.content.flatMap((part) => (part.type === 'text' ? [part.text] : [])).join('\n');
    if (REFUSING_TEXT.test(error)) return { outcome: 'failed', error };
    if (LOST_ANSWER.test(error) || INVALID_OUTPUT.test(error)) return { outcome: 'unknown', error };
    // The tool has run, and only its server knows how far it got.
    return { outcome: 'happened', result };
  } catch (error) {
    if (ending.aborted) return { outcome: 'unknown', error: 'Mandate was stopped during the call.' };
    const isAnswer = error instanceof ProtocolError;
    if (!isAnswer && !isTimeout(error)) upstream.reset(client);
    const isRefused = isAnswer
      ? REFUSALS.includes(error.code) && !INVALID_OUTPUT.test(error.message)
      : findNotSentCode(error) !== undefined || REFUSING_STATUSES.includes((error as { status?: unknown }).status);
    const text = describeNoAnswer(error, upstream, exchange);
    return isRefused
      ? { outcome: 'failed', error: `${text} You may call it again.` }
      : { outcome: 'unknown', error: text };
  }
}
