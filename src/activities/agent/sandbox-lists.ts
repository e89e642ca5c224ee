import path from 'node:path';
import { listLoginFiles } from '../../files/client-places.ts';

/** Files and folders in the home folder that the sandbox hides. A client can read its own login. */
export const CREDENTIALS = [
  '.ssh',
  '.gnupg',
  '.netrc',
  '.git-credentials',
  '.config/git/credentials',
  '.config/gh',
  '.config/glab-cli',
  '.config/gcloud',
  '.aws',
  '.azure',
  '.kube',
  '.docker',
  '.npmrc',
  '.pypirc',
  '.pgpass',
  '.vault-token',
  '.cargo/credentials.toml',
  '.gem/credentials',
  '.terraform.d/credentials.tfrc.json',
  '.local/share/keyrings',
  '.password-store',
  '.bash_history',
  '.zsh_history',
  ...listLoginFiles((folder) => [folder.path]),
  // Another installation of Mandate than the one that runs the agent.
  '.local/share/mandate',
  'Library/Application Support/mandate',
];

/** The package registries that programs in the sandbox can reach. */
export const REGISTRIES = [
  'registry.npmjs.org',
  'registry.yarnpkg.com',
  'jsr.io',
  'pypi.org',
  'files.pythonhosted.org',
  'proxy.golang.org',
  'sum.golang.org',
  'index.crates.io',
  'static.crates.io',
  'rubygems.org',
  'index.rubygems.org',
  'repo.maven.apache.org',
  'api.nuget.org',
];

const CACHES = [
  'XDG_CACHE_HOME',
  'npm_config_cache',
  'PNPM_HOME',
  'YARN_CACHE_FOLDER',
  'YARN_GLOBAL_FOLDER',
  'BUN_INSTALL_CACHE_DIR',
  'GOCACHE',
  'GOMODCACHE',
  'CARGO_HOME',
  'GRADLE_USER_HOME',
];

/** Returns the variables that move the caches of package managers out of the home folder, which is read-only. */
export function cacheVariables(folder: string): Record<string, string> {
  return Object.fromEntries(CACHES.map((name) => [name, path.join(folder, name.toLowerCase())]));
}
