import { sortKinds } from '../../config/kind-names.ts';
import { listMcpKinds, listReadNames } from '../../contract/dispatch/mcp-server.ts';
import { judgeRunTool } from '../../integrations/coding-judge/run-call.ts';
import { findRunTool } from '../../integrations/mcp/runs/judge.ts';
import {
  createActionRules,
  followActionRules,
  type ActionRules,
  type WorkerActionRules,
} from '../../rules/action-rules.ts';
import type { RoleOptions } from './role-options.ts';

/** Returns the rules of a process with the role `worker`, which reads their file itself. */
export function createOwnActionRules(options: RoleOptions): WorkerActionRules {
  const { store, config } = options;
  const rules = createActionRules(
    store,
    { ...config.ruled, kinds: listGoverned(options) },
    config.rulesFile,
    sortKinds(config),
  );
  return addServerJudge(rules, options);
}

export function createFollowedActionRules(options: RoleOptions): ActionRules {
  const rules = followActionRules(options.store, listGoverned(options), sortKinds(options.config));
  return addServerJudge(rules, options);
}

/** No setting takes an MCP tool out of the rules. */
function listGoverned({ config: { ruled, mcpServers } }: RoleOptions): string[] {
  return [
    ...new Set([...ruled.kinds, ...listMcpKinds(mcpServers).map(({ name }) => name), ...listReadNames(mcpServers)]),
  ];
}

function addServerJudge<Rules extends ActionRules>(rules: Rules, { config, host }: RoleOptions): Rules {
  const judgeServerTool: ActionRules['judgeServerTool'] = (name, input, loaded, facts) => {
    const tool = findRunTool(name, config, host);
    return tool && judgeRunTool(tool, input, loaded, undefined, facts);
  };
  return { ...rules, judgeServerTool };
}
