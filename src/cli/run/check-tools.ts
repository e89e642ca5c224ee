import { LOOP_TOOL_NAMES, MAX_LOOP_TOOLS } from '../../../packages/tools/shared/loop-tools.ts';
import type { Config } from '../../config/config.ts';
import { isServerTool } from '../../contract/agent/model-names.ts';
import { listReadNames } from '../../contract/dispatch/mcp-server.ts';
import { createFault, type Fault } from '../../contract/issues.ts';
import { MAX_STAGE_TOOLS, type AgentStage, type Pipeline } from '../../contract/run/pipeline.ts';
import { findDeclaredModel } from '../../policy/run/stage-models.ts';
import { listAllStages, toPipelineSegments } from '../../policy/run/stage-paths.ts';
import { toWrittenFaults } from '../../policy/run/written-faults.ts';
import { ownValue } from '../../values/own-value.ts';

const MAX_TOOL_NAME_LENGTH = 64;

type Settings = Pick<Config, 'mcpServers' | 'models'>;

/** Finds the tools that no call could pass, or that would fail every request to a stage's model. */
export async function findUnusableTools(pipeline: Pipeline, config: Settings): Promise<Fault[]> {
  const faults: Fault[] = [];
  for (const { path, stage } of listAllStages(pipeline, 1)) {
    if (stage.kind !== 'agent') continue;
    const problems = [
      ...(await listUncallable(stage, config)),
      ...listReservedNames(stage),
      ...(usesOpenAi(stage, config) ? listOpenAiProblems(stage, config) : []),
    ];
    faults.push(...problems.map((problem) => createFault([...toPipelineSegments(path), 'actions'], problem)));
  }
  return [...toWrittenFaults(pipeline, faults)];
}

/** Other providers accept more, and a workflow may call any model. */
export function listToolWarnings(stage: AgentStage, config: Settings): string[] {
  return stage.agent.workflow === undefined ? [] : listOpenAiProblems(stage, config);
}

/** Only a connection tells whether a remote server uses sessions. A local one is a process, which may remember things. */
export function listSessionWarnings({ plan, actions }: AgentStage, { mcpServers }: Settings): string[] {
  if (plan?.item === undefined) return [];
  return mcpServers
    .filter(({ name, stateless }) => !stateless && actions.some(({ kind }) => kind.startsWith(`${name}/`)))
    .map(({ name, url }) => {
      const cause =
        url === undefined ? `because the server ${name} keeps a session` : `if the server ${name} keeps a session`;
      return `a failure for one ${plan.item} stops the whole plan, ${cause}. If it remembers nothing between calls, set "stateless: true" for it.`;
    });
}

async function listUncallable(stage: AgentStage, { mcpServers }: Settings): Promise<string[]> {
  const names = [...stage.actions.map(({ kind }) => kind).filter(isServerTool), ...listReads(stage, mcpServers)];
  if (names.length === 0) return [];
  // Loading these is slow.
  const { readPinnedTool } = await import('../../integrations/mcp/kinds/pins.ts');
  const { explainUncallable } = await import('../../integrations/mcp/kinds/unusable.ts');
  return names.flatMap((name) => {
    const [serverName, tool = ''] = name.split('/');
    const server = mcpServers.find((each) => each.name === serverName);
    const problem = server && explainUncallable(readPinnedTool(server, tool).inputSchema);
    return problem === undefined ? [] : [`the MCP tool ${name} can't be used: ${problem}`];
  });
}

function listReservedNames({ agent, actions }: AgentStage): string[] {
  if (findDeclaredModel(agent) === undefined) return [];
  return actions
    .filter(({ kind }) => LOOP_TOOL_NAMES.includes(kind))
    .map(({ kind }) => `the agent has its own tool named ${kind}; rename the kind`);
}

function usesOpenAi({ agent }: AgentStage, { models }: Settings): boolean {
  const name = findDeclaredModel(agent);
  return name !== undefined && ownValue(models, name)?.provider === 'openai';
}

/** An MCP tool's long name is shortened for the model, but any other kind is a tool of the same name. */
function listOpenAiProblems(stage: AgentStage, { mcpServers }: Settings): string[] {
  const problems = stage.actions
    .filter(({ kind }) => !isServerTool(kind) && kind.length > MAX_TOOL_NAME_LENGTH)
    .map(
      ({ kind }) =>
        `the name ${kind} is longer than ${MAX_TOOL_NAME_LENGTH} characters, so OpenAI would reject it as a tool name. Shorten it in the configuration file and the pipeline.`,
    );
  const count = stage.actions.length + listReads(stage, mcpServers).length;
  const room = MAX_STAGE_TOOLS - MAX_LOOP_TOOLS;
  if (count <= room) return problems;
  return [
    ...problems,
    `its actions and reads are ${count} tools, and OpenAI accepts at most ${room} beside the agent's own ${MAX_LOOP_TOOLS}. List only those that the agent needs.`,
  ];
}

function listReads({ reads = [] }: AgentStage, servers: Settings['mcpServers']): string[] {
  return [...new Set(listReadNames(servers.filter(({ name }) => reads.includes(name))))];
}
