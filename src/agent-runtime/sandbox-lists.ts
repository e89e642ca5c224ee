import path from 'node:path';
import { listLoginFiles } from '../files/client-places.ts';

// Profiles have cookies, saved passwords and mail.
const PROFILES = [
  '.mozilla',
  '.librewolf',
  '.thunderbird',
  '.local/share/evolution',
  ...['mozilla', 'chromium', 'BraveSoftware', 'vivaldi', 'opera', 'evolution'].map((name) => `.config/${name}`),
  ...['google-chrome', 'google-chrome-beta', 'google-chrome-unstable'].map((name) => `.config/${name}`),
  ...['microsoft-edge', 'microsoft-edge-beta', 'microsoft-edge-dev'].map((name) => `.config/${name}`),
  ...['firefox', 'chromium', 'brave', 'opera', 'vivaldi', 'thunderbird', '1password'].map((name) => `snap/${name}`),
  // An editor from Flatpak keeps its toolchains beside these.
  ...[
    'org.mozilla.firefox',
    'org.mozilla.Thunderbird',
    'com.google.Chrome',
    'org.chromium.Chromium',
    'com.brave.Browser',
    'com.microsoft.Edge',
    'org.gnome.Evolution',
    'com.onepassword.OnePassword',
  ].map((name) => `.var/app/${name}`),
  ...[
    'Firefox',
    'Google/Chrome',
    'Google/Chrome Beta',
    'Google/Chrome Canary',
    'Chromium',
    'BraveSoftware',
    'Microsoft Edge',
    'Vivaldi',
    'com.operasoftware.Opera',
    'Arc',
  ].map((name) => `Library/Application Support/${name}`),
  'Library/Safari',
  'Library/Cookies',
  'Library/Containers/com.apple.Safari',
  'Library/Mail',
  'Library/Containers/com.apple.mail',
  'Library/Thunderbird',
  'Library/Group Containers/UBF8T346G9.Office',
];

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
  '.op',
  '.1password',
  '.config/op',
  '.config/1Password',
  'Library/Application Support/1Password',
  'Library/Group Containers/2BUA8C4S2C.com.1password',
  '.config/sops',
  '.config/age',
  'Library/Application Support/sops',
  '.config/rclone',
  '.rclone.conf',
  '.oci',
  // Fly installs its program in the same folder.
  '.fly/config.yml',
  '.bash_history',
  '.zsh_history',
  '.local/share/fish/fish_history',
  '.psql_history',
  ...PROFILES,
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
