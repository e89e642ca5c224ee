import { join, relative } from 'node:path';
import { followWrappedFiles } from '../../../config/mcp/moved.ts';
import type { WrappedFile } from '../../../config/mcp/wrapped.ts';
import { explainGoneFile } from '../../../integrations/coding-judge/hook/faults.ts';
import { findProjectFolder, readRepository } from '../../../judge/project.ts';
import { loadHookRules } from '../../../integrations/project-rules/hook-rules.ts';
import { CLIENT_FORMATS, isUngoverned } from '../../mcp/clients.ts';
import { listReplacedServers } from '../../mcp/local-settings.ts';
import { readUsableEntries } from '../../mcp/settings-file.ts';
import type { HealthProblem } from '../../../display/operations/health.ts';

/** Names the rules file and the wrapped servers that have gone from the project of a folder, as after `git stash`. */
export function listGone(folder: string, dataFolder: string): readonly HealthProblem[] {
  const project = findProjectFolder(folder);
  const { goneFile } = loadHookRules(folder, dataFolder);
  const main = readRepository(project)?.main;
  const servers = followWrappedFiles(dataFolder, [main ?? project])
    .filter((wrapped) => wrapped.project === project || wrapped.project === main)
    .flatMap((wrapped) => listGoneServers(wrapped, project));
  return [
    ...(goneFile === undefined ? [] : [{ check: 'rules file', ...explainGoneFile(goneFile) }]),
    // A worktree may have a record of its own beside that of its main checkout.
    ...new Map(servers.map((each) => [each.detail, each])).values(),
  ];
}

function listGoneServers(wrapped: WrappedFile, project: string): readonly HealthProblem[] {
  const file = join(project, relative(wrapped.project, wrapped.file));
  const field = CLIENT_FORMATS.find(({ client }) => client === wrapped.client)?.field ?? '';
  const entries = readUsableEntries({ file, field });
  const replaced = listReplacedServers(wrapped);
  return wrapped.servers.flatMap(({ name }): HealthProblem[] => {
    const entry = entries.get(name);
    const check = `server ${name}`;
    if (replaced.includes(name)) {
      if (wrapped.project !== project || JSON.stringify(entry) === JSON.stringify(wrapped.entries[name])) return [];
      const todo = 'run: mandate mcp wrap --undo && mandate mcp wrap';
      return [
        { check, detail: `${name} has changed in ${file}, but Mandate still starts it with the old settings`, todo },
      ];
    }
    if (entry !== undefined && isUngoverned(entry))
      return [{ check, detail: `${name} in ${file} is no longer wrapped`, todo: 'run: mandate mcp wrap' }];
    if (wrapped.project !== project || entry !== undefined) return [];
    const todo = 'restore it with git, or unwrap all servers in this project with: mandate mcp wrap --undo';
    return [{ check, detail: `the wrapped server ${name} is gone from ${file}`, todo }];
  });
}
