import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CODING_CLIENTS, type AgentClient } from '../../../contract/coding-clients.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { findClientProgram, hasAntigravity } from '../setup/client-settings.ts';

/** A coding client on this machine to which the rules do not apply, or not fully. */
export interface CoverageGap {
  /** The client's name. */
  readonly name: string;
  readonly detail: string;
  readonly todo: string;
}

/** Clients without a hook of Mandate, each with the folder that it creates in the home folder. */
const OTHER_CLIENTS: Readonly<Record<string, string>> = {
  Aider: '.aider',
  Amp: '.config/amp',
  Cline: '.cline',
  Crush: '.local/share/crush',
  'Factory Droid': '.factory',
  Goose: '.config/goose',
  Junie: '.junie',
  'Kimi Code': '.kimi',
  Kiro: '.kiro',
  'Qwen Code': '.qwen',
  Windsurf: '.codeium/windsurf',
};

const VERSION_TIMEOUT_MS = 10_000;

/** Lists the clients in a home folder that Mandate has no hook for, and those of `clients` that are too old for it. */
export function listCoverageGaps(home: string, clients: readonly AgentClient[]): CoverageGap[] {
  const uncovered = listOtherClients(home).map((name) => ({
    name,
    detail: `${name} is installed, but Mandate has no hook for it, so your rules don't apply to its commands and edits`,
    todo: 'use its own permission settings, or another client',
  }));
  return [...clients.flatMap(checkVersion), ...uncovered];
}

/** Returns the names of the clients on this machine for which Mandate has no adapter. */
export function listOtherClients(home: string): string[] {
  const others = Object.entries(OTHER_CLIENTS).flatMap(([name, folder]) =>
    existsSync(join(home, folder)) ? name : [],
  );
  return [...(hasAntigravity(home) ? ['Antigravity'] : []), ...others];
}

function checkVersion(client: AgentClient): CoverageGap[] {
  const { name, oldest } = CODING_CLIENTS[client];
  const program = oldest && findClientProgram(client);
  const version = program && readInstalledVersion(client, program);
  if (!oldest || !version || version.localeCompare(oldest.version, 'en', { numeric: true }) >= 0) return [];
  const detail = `${name} ${version} is too old: before ${oldest.version}, ${oldest.flaw}`;
  return [{ name, detail, todo: `update ${name}` }];
}

/** Prefers the manifest of the npm package, because some clients take seconds to print their version. */
function readInstalledVersion(client: AgentClient, program: string): string | undefined {
  const folder = dirname(realpathSync(program));
  const manifest = ['.', '..']
    .map((up) => readOptionalText(join(folder, up, 'package.json')))
    .find((text) => text.includes(`"name": "${CODING_CLIENTS[client].task?.package}"`));
  if (manifest !== undefined) return /"version": "(\d+\.\d+\.\d+)/.exec(manifest)?.[1];
  const { stdout } = spawnSync(program, ['--version'], { input: '', encoding: 'utf8', timeout: VERSION_TIMEOUT_MS });
  return /\d+\.\d+\.\d+/.exec(stdout ?? '')?.[0];
}
