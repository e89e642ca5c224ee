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

/** Finds a wrapped server by its name. If several projects have one, the project of the agent's key decides. */
export function findWrappedServer(
  dataFolder: string,
  { agent, name }: { readonly agent: string; readonly name: string },
  key: KeyPlace | undefined,
): ProjectServer | Response {
  const all = followWrappedFiles(dataFolder, []).flatMap(({ project, servers }) =>
    servers.filter((each) => each.name === name).map((server) => ({ project, server })),
  );
  if (all.length === 0)
    return refuseRequest(404, 'No MCP server has this name. The operator adds servers with: mandate mcp wrap');
  const projects = [...new Set(all.map(({ project }) => project))].sort();
  const chosen = projects.length === 1 ? projects[0] : key && findProjectOfKey(key, projects);
  return (
    all.find(({ project }) => project === chosen) ??
    refuseRequest(
      409,
      `Several projects have an MCP server named ${name}: ${projects.join(', ')}. The key of ${agent} does not say which one. ` +
        `The operator chooses with: mandate keys create ${agent} --rules PROJECT/mandate.rules.yaml`,
    )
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
