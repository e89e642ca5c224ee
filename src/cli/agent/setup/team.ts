import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Config } from '../../../config/config.ts';
import { isSecureUrl } from '../../../config/page.ts';
import { TEAM_KEY_FILE } from '../../../judge/secrets.ts';
import { parseAgentKey } from '../../../policy/approval/token.ts';
import { CommandError, usageError } from '../../errors.ts';
import { failureWithFix, passedCheck, warningWithFix, type Diagnosis } from '../../setup/diagnosis.ts';
import { HOOK_FOLDER } from '../hook-server.ts';
import { checkTeam, findTeamServer, formatTeamFile, type TeamServer } from '../team-server.ts';

/** The connection of this machine's hooks to a team's server. It has either `agent` or `error`. */
export interface TeamStatus {
  readonly url: string;
  readonly agent?: string;
  readonly error?: string;
}

/** Returns the server that the environment names for agents, after it has accepted the key. */
export async function verifyNamedTeam({ agent: { key, url } }: Config): Promise<TeamServer | undefined> {
  if (key === undefined) return undefined;
  const hint = 'An operator prints both variables with: mandate keys create NAME';
  if (url === undefined)
    throw usageError('MANDATE_AGENT_KEY is set, but MANDATE_URL is not.', { field: 'MANDATE_URL', hint });
  if (parseAgentKey(key) === undefined) {
    const message = 'MANDATE_AGENT_KEY must be a complete agent key (mdk_..., 64 characters).';
    throw usageError(message, { field: 'MANDATE_AGENT_KEY', hint });
  }
  const { origin, pathname } = new URL(url);
  const team = { url: `${origin}${pathname.replace(/\/+$/, '')}`, key };
  const answer = await checkTeam(team);
  if (!('failure' in answer)) return team;
  throw new CommandError(answer.failure === 'refused' ? 'NotSignedIn' : 'Unavailable', answer.message, {
    hint: 'Nothing was changed. Check MANDATE_URL and MANDATE_AGENT_KEY, and run: mandate init',
  });
}

/** Stores the key outside of every repository, for this user only. Without a team, removes it. */
export function saveTeam(dataFolder: string, team: TeamServer | undefined): void {
  const file = join(dataFolder, HOOK_FOLDER, TEAM_KEY_FILE);
  if (team === undefined) rmSync(file, { force: true });
  else writeFileSync(file, formatTeamFile(team), { mode: 0o600 });
}

export async function readTeamStatus(dataFolder: string): Promise<TeamStatus | undefined> {
  const team = findTeamServer(join(dataFolder, HOOK_FOLDER));
  if (team === undefined) return undefined;
  const answer = await checkTeam(team);
  return { url: team.url, ...('failure' in answer ? { error: answer.message } : { agent: answer.agent }) };
}

export function describeTeam({ url, agent, error }: TeamStatus): string {
  return error === undefined
    ? `hooks ask through ${url} as ${agent}`
    : `calls that need an approval are refused. ${error}`;
}

/** Returns the check of `mandate doctor`, if the hooks ask a team's server. */
export async function diagnoseTeam(dataFolder: string): Promise<readonly Diagnosis[]> {
  const status = await readTeamStatus(dataFolder);
  if (status === undefined) return [];
  const detail = describeTeam(status).replace(/\.$/, '');
  const outcome =
    status.error !== undefined
      ? failureWithFix(
          detail,
          'for another address or key, set MANDATE_URL and MANDATE_AGENT_KEY, and run: mandate init',
        )
      : isSecureUrl(status.url)
        ? passedCheck(detail)
        : warningWithFix(
            `${detail}, without encryption`,
            'use an https:// address, because the key is sent with each call',
          );
  return [{ check: 'team', ...outcome }];
}
