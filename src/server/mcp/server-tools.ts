import { createServerToolEntrance } from '../../integrations/calls/entrances/mcp.ts';
import { showsChange } from '../../integrations/coding-judge/visible-change.ts';
import { readKnownServer } from '../../config/mcp/files.ts';
import { sha256Hex } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { namesTool } from '../../judge/rule-line.ts';
import type { AskedCall, Greeting, RelayStep } from '../../integrations/mcp/gate.ts';
import { isReadingTool } from '../../integrations/mcp/judgement.ts';
import { refuse } from '../../integrations/mcp/results.ts';
import { describeMachine } from '../../integrations/mcp/wrapped-tool.ts';
import { CallFacts } from './call-facts.ts';
import { governCall } from './governed.ts';
import { describeNewDefinition, formatDefinition, pinDefinition } from './pinned.ts';
import { admitReading, isFreeToRead, passBreaker } from './reading.ts';
import type { Exchange, McpSession } from './session.ts';

/** Lets a call pass that only reads, and governs all others. */
export async function decideServerTool(
  { name, input, exactInput, definition, continues, rounds, earlierError }: AskedCall & { readonly input: JsonObject },
  target: NonNullable<Greeting['target']>,
  exchange: Exchange,
): Promise<RelayStep> {
  const { session, agent } = exchange;
  const { folder, shared } = session;
  const claimsToRead = definition !== undefined && isReadingTool(definition);
  const isReading = claimsToRead && !showsChange({ server: target.name, name }, input);
  const concern = definition && describeNewDefinition(session, target.id, definition);
  const tool = `${target.name}/${name}`;
  const serverTool = {
    server: target.name,
    name,
    isReading,
    folder,
    ...(target.isLocal && describeMachine(shared)),
  };
  const facts = new CallFacts({ target, name, isReading }, input, exchange);
  const entrance = createServerToolEntrance(session, serverTool, input, { concern, getFacts: facts.get });
  // A server may have tools that it does not list, but people are not asked about a model's typing errors.
  const isUnmatched = async (): Promise<boolean> =>
    (await createServerToolEntrance(session, serverTool, input).judge(input)).rule === 'changing-tool';
  if (definition === undefined && ((await isUnmatched()) || (await hasRestrictedTool(session, target)))) {
    const what = `The MCP server ${target.name} has no tool ${JSON.stringify(name.slice(0, 100))}`;
    return { do: 'answer', result: refuse(`Not done: ${what}. Use a tool from its list.`) };
  }
  if (
    isReading &&
    concern === undefined &&
    continues === undefined &&
    (await isFreeToRead(tool, shared.calls, () => facts.judge(entrance))) &&
    (await admitReading(session, agent, tool))
  )
    return { do: 'read', lease: passBreaker(session, name) };
  const hasSchema = definition?.outputSchema !== undefined;
  const call = {
    tool,
    input,
    exactInput,
    rounds,
    earlierError,
    entrance: { ...entrance, inputSchema: definition?.inputSchema as JsonObject | undefined },
    facts,
    definition: sha256Hex(formatDefinition(definition)),
    hasSchema,
  };
  const step = await governCall(call, exchange, continues);
  if (step.do === 'run' && definition !== undefined && concern !== undefined)
    pinDefinition(session, target.id, definition);
  if (step.do !== 'run' || !claimsToRead) return step;
  // An approver may have edited a query into a change.
  return { ...step, showsChange: showsChange(serverTool, { ...input, ...step.edits }) };
}

/** Returns whether people restrict a tool of a server, for which a name that it does not list could be an alias. */
async function hasRestrictedTool(session: McpSession, { id, name }: NonNullable<Greeting['target']>): Promise<boolean> {
  const { dataFolder, calls } = session.shared;
  const lines = [await session.loadRules(), await session.loadAppliedRules?.()]
    .flatMap((loaded) => loaded?.rules.lines ?? [])
    .filter(({ verdict, budget }) => verdict !== 'allow' || budget !== undefined);
  return (readKnownServer(dataFolder, id)?.tools ?? [])
    .map((tool) => `${name}/${tool.name}`)
    .some((tool) => calls.isRestricted(tool) || lines.some((line) => namesTool(line, tool)));
}
