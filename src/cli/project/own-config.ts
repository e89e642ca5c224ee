import { readConfig, type Config } from '../../config/config.ts';
import { loadConfiguredKinds } from '../../config/kinds.ts';
import { getKindScope, setConfiguredKinds } from '../../contract/dispatch/kinds.ts';
import { findProjectConfig } from '../mcp/project-config.ts';

interface LoadedProject {
  readonly config: Config;
  readonly warnings: readonly string[];
}

/**
 * Loads the kinds for a command that only reads a project. A file that was merely found could be anyone's, and coding
 * agents may run these commands without approval, so its modules only count by their names.
 */
export async function loadProject(env: NodeJS.ProcessEnv): Promise<LoadedProject> {
  const own = findProjectConfig(env);
  const selected = readConfig(env);
  // The shell or a team's server may already have chosen a file.
  const config = own === undefined || selected.configFile ? selected : readConfig({ ...env, MANDATE_CONFIG: own });
  const unloaded = config === selected ? [] : config.kinds.filter((kind) => 'module' in kind).map(({ name }) => name);
  await loadConfiguredKinds({ ...config, kinds: config.kinds.filter(({ name }) => !unloaded.includes(name)) });
  if (unloaded.length === 0) return { config, warnings: [] };

  // As irreversible kinds, they could be refused for a lack of approvers that they don't need.
  const named = unloaded.map((name) => [name, { possible: 'yes', how: '' }] as const);
  setConfiguredKinds(new Map([...getKindScope().configured, ...named]));
  const warning = `The modules of ${unloaded.join(', ')} weren't checked, because that runs their code. To check them too, set MANDATE_CONFIG=mandate.yaml.`;
  return { config, warnings: [warning] };
}
