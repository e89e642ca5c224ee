import { dirname } from 'node:path';
import { followWrappedFiles } from '../../config/mcp/moved.ts';
import type { WrappedServer } from '../../config/mcp/wrapped.ts';
import type { RuleSource } from '../../contract/rules.ts';
import { findProjectFolder, findRulesFile } from '../../judge/project.ts';
import { refuseRequest } from './refusal.ts';

interface ProjectServer {
  readonly project: string;
  readonly server: WrappedServer;
}

/** Where an agent's key was created, or the rules file that it was given. */
type KeyPlace = Pick<RuleSource, 'file' | 'folder'>;

/** Finds a wrapped server in the project of an agent's key. Those of other projects don't exist for it. */
export function findWrappedServer(
  dataFolder: string,
  { agent, name }: { readonly agent: string; readonly name: string },
  key: KeyPlace | undefined,
): ProjectServer | Response {
  const files = followWrappedFiles(dataFolder, []);
  const project = key && findProjectOfKey(key, [...new Set(files.map((file) => file.project))]);
  const servers = files.filter((file) => file.project === project).flatMap((file) => file.servers);
  const server = servers.find((each) => each.name === name);
  if (project !== undefined && server !== undefined) return { project, server };
  return refuseRequest(
    404,
    `The project of ${agent} has no MCP server with this name. The operator adds servers with "mandate mcp wrap", ` +
      `and moves an agent to another project with: mandate keys create ${agent} --rules PROJECT/mandate.rules.yaml`,
  );
}

function findProjectOfKey({ file, folder }: KeyPlace, projects: readonly string[]): string | undefined {
  // While a key's folder has no rules file, `file` is only borrowed from the server.
  if (folder !== null) return findProjectFolder(folder);
  if (file === null) return undefined;
  const own = findProjectFolder(dirname(file));
  if (projects.includes(own)) return own;
  // A worktree, or a repository below the file, follows it too.
  const following = projects.filter((project) => findRulesFile(project) === file);
  return following.length === 1 ? following[0] : undefined;
}
