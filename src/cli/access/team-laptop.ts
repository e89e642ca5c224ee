import { join } from 'node:path';
import { isNoServerConfigured, type Config } from '../../config/config.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import { findTeamServer } from '../../integrations/hook/team/server.ts';
import { CommandError, usageError } from '../errors.ts';

/** Returns the address of the team's page, if the hooks of this machine use it and commands have no other server. */
export function findTeamPage({ dataFolder }: Config): string | undefined {
  return isNoServerConfigured(process.env) ? findTeamServer(join(dataFolder, HOOK_FOLDER))?.url : undefined;
}

/** Throws on a team's laptop, for a command that has found no data there. The laptop's key cannot read the team's. */
export function referToTeam(config: Config): void {
  const page = findTeamPage(config);
  if (page === undefined) return;
  throw new CommandError(
    'NothingHere',
    `This machine uses your team's Mandate. Its requests and records are at ${page}`,
    {
      hint: `Open the web UI with: mandate open. To run this command there, set MANDATE_URL=${page} and MANDATE_TOKEN to your personal token.`,
    },
  );
}

/** Throws on a team's laptop, where a wrapped server would ask in an inbox that the team never sees. */
export function refuseWrapForTeam(dataFolder: string): void {
  const team = findTeamServer(join(dataFolder, HOOK_FOLDER));
  if (team === undefined) return;
  throw usageError(`Nothing was wrapped, because this machine uses your team's Mandate at ${team.url}`, {
    hint: 'Its hooks already check MCP tools. To require approval for one, add a rule such as "tool: github/create_issue" under "ask" in mandate.rules.yaml. To use a Mandate on this machine instead, first run: mandate init --no-team',
  });
}
