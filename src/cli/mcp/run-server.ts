import { takeCredentials } from '../../config/kinds.ts';
import { listServerCredentials } from '../../contract/dispatch/mcp-server.ts';
import type { McpServer } from '../../contract/mcp.ts';
import { describeLaunch, findCredentialProblem } from '../../integrations/mcp/runs/launch.ts';
import { invalidInput } from '../errors.ts';
import { readProjectServers } from './project-config.ts';

export interface RunLogin {
  readonly server: McpServer;
  readonly dataFolder: string;
}

/** Returns a configured server as an executor reaches it. */
export function describeRunServer(name: string, env: NodeJS.ProcessEnv): RunLogin | undefined {
  const { mcpServers, dataFolder } = readProjectServers(env);
  const server = mcpServers.find((each) => each.name === name);
  if (server === undefined) return undefined;
  const credentials = takeCredentials({ ...env }, listServerCredentials(server));
  const problem = findCredentialProblem(server, credentials);
  if (problem !== undefined) throw invalidInput(problem, { field: 'mcp' });
  return { server: describeLaunch(server, credentials, env), dataFolder };
}
