import { existsSync } from 'node:fs';
import path from 'node:path';
import type { AgentRunInput } from '../../../contract/agent/agent.ts';
import { getHomeFolder } from '../../../files/home.ts';
import { nameSome } from '../../../values/plain-text.ts';
import { askGit, splitEntries } from '../../../git/git.ts';
import { inGitFolder } from '../../../git/repository.ts';
import { findProjectFolder } from '../../coding-judge/local-context.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import type { CheckPlace } from '../../../agent-runtime/checks.ts';
import { isSandboxed } from '../../../agent-runtime/sandbox.ts';
import { listTokenFiles } from '../../../agent-runtime/sandbox-tokens.ts';
import { foldersOf } from './clone.ts';

export const CI_DIFFERENCE = 'CI=true is set. To unset it, add: --env CI=';

// They describe a terminal or a session, or belong to Mandate.
const UNRELATED =
  /^(?:_.*|(?:OLD)?PWD|SHLVL|(?:COLOR)?TERM.*|LS_?COLORS|DISPLAY|EDITOR|VISUAL|PAGER|LESS.*|MAIL|HOSTNAME|INIT_CWD|(?:XDG|SSH|DBUS|TMUX|WSL|VSCODE|MANDATE|TEMPORAL|npm)(?:_.*)?)$/;
const MAX_NAMED = 12;

/** Returns how the checks of a stage differ from the same commands in the user's shell, with the options that undo it. */
export async function describeDifferences(place: CheckPlace, spec: AgentRunInput, deps: AgentDeps): Promise<string> {
  const { agent } = spec.stage;
  const [variables, files] = await Promise.all([
    listLackingVariables(place, spec, deps),
    listLackingFiles(place, spec, deps),
  ]);
  const tokens = listTokenFiles(place.env['HOME'] ?? getHomeFolder())
    .filter((name) => isSandboxed(agent) && place.confinement.homeFiles?.has(name) !== true)
    .map((name) => `~/${name}`);
  const lines = [
    place.env['CI'] === 'true' && !agent.environment.includes('CI') && CI_DIFFERENCE,
    variables.length > 0 && `Variables are left out: ${nameSome(variables, MAX_NAMED)}. To pass one, add: --env NAME`,
    files.length > 0 &&
      `Ignored files are left out: ${nameSome(files, MAX_NAMED)}. Create them with --setup, or add: --copy FILE`,
    tokens.length > 0 && `Tokens are removed from ${nameSome(tokens, MAX_NAMED)}. To keep them, add: --copy FILE`,
    isSandboxed(agent) &&
      'The sandbox hides credentials, and reaches only package registries. For another host, add: --allow-host HOST',
    /\s/.test(place.cwd) && `The path ${place.cwd} has a space. To avoid it, set MANDATE_DATA to another folder`,
  ].filter((line) => line !== false);
  return ['This differs from your shell:', ...lines.map((line) => `  ${line}`)].join('\n');
}

/** Those that the repository mentions come first. */
async function listLackingVariables(
  { env, confinement }: CheckPlace,
  spec: AgentRunInput,
  deps: AgentDeps,
): Promise<string[]> {
  const present = { ...env, ...confinement.variables };
  const names = (deps.passed?.shellNames ?? [])
    .filter((name) => !(name in present) && !UNRELATED.test(name))
    .toSorted();
  if (names.length <= MAX_NAMED) return names;
  const args = ['grep', '-I', '-h', '--only-matching', '--word-regexp', '--fixed-strings', '-f', '-', 'HEAD', '--'];
  const call = inGitFolder(foldersOf(spec, deps).gitFolder, { env: deps.hostEnv });
  const mentioned = new Set((await askGit(args, { ...call, input: names.join('\n') }))?.split('\n'));
  return names.toSorted((one, other) => Number(mentioned.has(other)) - Number(mentioned.has(one)));
}

async function listLackingFiles({ cwd }: CheckPlace, spec: AgentRunInput, deps: AgentDeps): Promise<string[]> {
  const root = findProjectFolder(foldersOf(spec, deps).checkout);
  const args = ['ls-files', '-z', '--others', '--ignored', '--exclude-standard', '--directory'];
  const names = splitEntries((await askGit(args, { env: deps.hostEnv, cwd: root, asUser: true })) ?? '');
  return names
    .filter((name) => !existsSync(path.join(cwd, name)) && !/__pycache__|_cache\/|\.DS_Store|\.husky\//.test(name))
    .toSorted((one, other) => one.split('/').length - other.split('/').length);
}
