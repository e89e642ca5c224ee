import path from 'node:path';
import { listLoginFiles } from '../files/client-places.ts';

/** Files and folders in the home folder that the sandbox hides, besides the tokens of package managers. A client can read its own login. */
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
  '.config/temporalio',
  'Library/Application Support/temporalio',
  '.pgpass',
  '.vault-token',
  '.cache/huggingface/token',
  '.terraform.d/credentials.tfrc.json',
  '.local/share/keyrings',
  'Library/Keychains',
  '.password-store',
  '.bash_history',
  '.zsh_history',
  ...listLoginFiles((folder) => [folder.path]),
  // Another installation of Mandate than the one that runs the agent.
  '.local/share/mandate',
  'Library/Application Support/mandate',
  'Library/mandate',
];

/** The package registries that programs in the sandbox can reach. */
export const REGISTRIES = [
  'registry.npmjs.org',
  'registry.yarnpkg.com',
  // Corepack downloads Yarn from here.
  'repo.yarnpkg.com',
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
  'repo1.maven.org',
  'api.nuget.org',
];

/** Matches what the sandbox shares of the user's cache folder: downloads from hosts that it cannot reach. */
export const SHARED_DOWNLOADS =
  /^(?:ms-playwright.*|puppeteer|Cypress|selenium|electron|prisma|mongodb-binaries|huggingface|torch|pre-commit)$/;

/** Matches the name of a script, which may be one of the user's hooks. */
export const SCRIPT_FILE = /\.(?:sh|bash|py|[cm]?[jt]s|rb)$/;

const CACHES = [
  'npm_config_cache',
  'PNPM_HOME',
  'YARN_CACHE_FOLDER',
  'YARN_GLOBAL_FOLDER',
  'BUN_INSTALL_CACHE_DIR',
  'GOCACHE',
  'GOMODCACHE',
  'GOPATH',
  'CARGO_HOME',
  'GRADLE_USER_HOME',
];

/** The folders of the home folder whose files a package manager reads from its cache instead. */
export const MOVED_FOLDERS: Readonly<Record<string, string>> = {
  '.cargo': 'cargo_home',
  '.gradle': 'gradle_user_home',
};

/** Returns the variables that move the caches of package managers, whose usual folders may exist and be read-only. */
export function cacheVariables(folder: string): Record<string, string> {
  return Object.fromEntries(CACHES.map((name) => [name, path.join(folder, name.toLowerCase())]));
}
