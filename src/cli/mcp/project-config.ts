import { existsSync } from 'node:fs';
import path from 'node:path';
import { readConfig, type Config } from '../../config/config.ts';
import { readServerFile } from '../../config/server-file.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { PROJECT_DATA } from '../project/settings.ts';

/** A project's own commands find its configuration without any variable. */
export function findProjectConfig(env: NodeJS.ProcessEnv): string | undefined {
  const own = path.resolve('mandate.yaml');
  return env['MANDATE_CONFIG'] || (existsSync(own) ? own : undefined);
}

/** If the project has its own data folder, that's where its executor looks for logins. */
export function readProjectServers(env: NodeJS.ProcessEnv): Pick<Config, 'mcpServers' | 'dataFolder' | 'fileWarnings'> {
  const { mcpServers, dataFolder, fileWarnings } = readConfig({ ...env, MANDATE_CONFIG: findProjectConfig(env) });
  const own = path.resolve(PROJECT_DATA);
  const isSelected = Boolean(env['MANDATE_DATA'] || env['MANDATE_CONFIG']) || readServerFile(dataFolder) !== undefined;
  // A new project only creates that folder at its first start, which needs the pins.
  const hasOwn = (): boolean => existsSync(own) || readOptionalText('.gitignore').includes(PROJECT_DATA);
  return { mcpServers, fileWarnings, dataFolder: !isSelected && hasOwn() ? own : dataFolder };
}
