import { ADAPTERS } from '../../adapters/adapters.ts';
import type { CloudAccess } from '../../adapters/shared/clouds.ts';
import type { TaskAdapter } from '../../adapters/shared/task.ts';
import { isReservedVariableName } from '../../../contract/agent/agent.ts';
import { CODING_CLIENTS, listClientsWith, type TaskFacts } from '../../../contract/coding-clients.ts';
import type { CodingAdapter } from '../../../contract/run/pipeline.ts';
import type { Env } from '../../../files/client-places.ts';
import { selectAgentEnvironment } from '../../../agent-runtime/agent-user.ts';
import { selectSettings } from '../../../agent-runtime/tool-settings.ts';

/** A client that runs tasks: its facts, with its code. */
export interface Client extends TaskFacts, TaskAdapter {
  readonly name: string;
  readonly program: CodingAdapter;
}

export const TASK_CLIENTS = Object.fromEntries(
  listClientsWith('task').map((program): [CodingAdapter, Client] => {
    const { name, task } = CODING_CLIENTS[program];
    return [program, { name, program, ...task, ...ADAPTERS[program].task }];
  }),
) as Readonly<Record<CodingAdapter, Client>>;

/** The variables with which a shell selects its tools. A task takes them from its shell, like the PATH. */
export const SHELL_VARIABLES = [
  'JAVA_HOME',
  'VIRTUAL_ENV',
  'CONDA_PREFIX',
  'GOROOT',
  'PYENV_ROOT',
  'PYENV_VERSION',
  'RBENV_VERSION',
  'RUSTUP_HOME',
  'RUSTUP_TOOLCHAIN',
];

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
  'REQUESTS_CA_BUNDLE',
  'CURL_CA_BUNDLE',
  'PIP_CERT',
  'CARGO_HTTP_CAINFO',
  'npm_config_registry',
  'COREPACK_NPM_REGISTRY',
  ...SHELL_VARIABLES,
];

/** Returns the settings of tools in a shell, other than those that every program gets as they are. */
export function selectShellSettings(env: Env): Record<string, string> {
  return Object.fromEntries(Object.entries(selectSettings(env)).filter(([name]) => !TOOL_VARIABLES.includes(name)));
}

/** Returns the names of the variables that a client needs from this environment, with those of its cloud. */
export function listClientVariables(client: Client, env: Env): string[] {
  return [...client.variables, ...(client.findCloud?.(env)?.cloud.variables ?? [])];
}

/** Returns what a client needs to reach its cloud, if it has one. Throws if the user has no credentials for it. */
export async function openCloud(client: Client, hostEnv: Env): Promise<CloudAccess> {
  const found = client.findCloud?.(selectVariables(hostEnv, listClientVariables(client, hostEnv)));
  return found === undefined ? { env: {}, hosts: [], read: [] } : found.cloud.open(found.env);
}

/** Returns the environment of a coding agent's program. A `*` at the end of a name matches the rest. */
export function selectVariables(hostEnv: Env, names: readonly string[]): Record<string, string> {
  const matches = (name: string): boolean =>
    [...TOOL_VARIABLES, ...names].some((each) =>
      each.endsWith('*') ? name.startsWith(each.slice(0, -1)) : name === each,
    );
  const wanted = Object.keys(hostEnv).filter((name) => matches(name) && !isReservedVariableName(name));
  return selectAgentEnvironment(hostEnv, wanted);
}
