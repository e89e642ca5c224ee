import type { CodingAdapter } from '../../../contract/run/pipeline.ts';
import { isReservedVariableName } from '../../../contract/agent/agent.ts';
import { selectAgentEnvironment } from '../agent-user.ts';
import type { Client, Env } from './client.ts';
import { claude } from './clients/claude.ts';
import { codex } from './clients/codex.ts';
import { gemini } from './clients/gemini.ts';
import { opencode } from './clients/opencode.ts';

export const CLIENTS: Readonly<Record<CodingAdapter, Client>> = { claude, codex, gemini, opencode };

/** The variables that clients, set-up and checks need to reach the network and to find the user's tools. */
export const TOOL_VARIABLES = [
  'USER',
  'LOGNAME',
  'SHELL',
  'HTTP_PROXY',
  'HTTPS_PROXY',
  'NO_PROXY',
  'http_proxy',
  'https_proxy',
  'no_proxy',
  'NODE_EXTRA_CA_CERTS',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
  'npm_config_registry',
  'JAVA_HOME',
];

/** Returns the environment of a coding agent's program. A `*` at the end of a name matches the rest. */
export function selectVariables(hostEnv: Env, names: readonly string[]): Record<string, string> {
  const matches = (name: string): boolean =>
    [...TOOL_VARIABLES, ...names].some((each) =>
      each.endsWith('*') ? name.startsWith(each.slice(0, -1)) : name === each,
    );
  const wanted = Object.keys(hostEnv).filter((name) => matches(name) && !isReservedVariableName(name));
  return selectAgentEnvironment(hostEnv, wanted);
}
