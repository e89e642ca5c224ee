import { existsSync } from 'node:fs';
import path from 'node:path';
import { readOptionalText } from '../files/read-file.ts';

/** The settings of package managers in the home folder that can have the token of a registry. */
export const SETTINGS_FILES = [
  '.npmrc',
  '.yarnrc.yml',
  '.yarnrc',
  '.bunfig.toml',
  '.config/.bunfig.toml',
  '.config/pnpm/rc',
  '.config/pnpm/config.yaml',
  'Library/Preferences/pnpm/rc',
  '.pip/pip.conf',
  '.config/pip/pip.conf',
  'Library/Application Support/pip/pip.conf',
  '.config/uv/uv.toml',
  '.config/pypoetry/config.toml',
  '.config/pdm/config.toml',
  '.condarc',
  '.config/go/env',
  'Library/Application Support/go/env',
  '.cargo/config.toml',
  '.cargo/config',
  '.m2/settings.xml',
  '.gradle/gradle.properties',
  '.gemrc',
  '.bundle/config',
  '.nuget/NuGet/NuGet.Config',
  '.config/NuGet/NuGet.Config',
  '.hex/hex.config',
];

/** The files of package managers that exist to hold tokens. */
const LOGINS = [
  '.config/pnpm/auth.ini',
  'Library/Preferences/pnpm/auth.ini',
  '.pypirc',
  '.local/share/uv/credentials',
  '.local/share/python_keyring',
  '.config/pypoetry/auth.toml',
  'Library/Application Support/pypoetry/auth.toml',
  '.cargo/credentials.toml',
  '.cargo/credentials',
  '.m2/settings-security.xml',
  '.sbt/.credentials',
  '.ivy2/.credentials',
  '.gem/credentials',
  '.local/share/gem/credentials',
  '.composer/auth.json',
  '.config/composer/auth.json',
  '.config/dart/pub-tokens.json',
];

// Bundler names a login after its host, as in BUNDLE_GEMS__EXAMPLE__COM.
const TOKEN = /token|auth|pass|secret|credential|key|<httpHeaders|:\/\/[^\s/]+@|^BUNDLE_\w+__\w+__/im;

/**
 * Returns the files in a home folder with tokens of package managers, by their paths in it. Settings without a token
 * stay readable, because they may name a mirror.
 */
export function listTokenFiles(home: string): string[] {
  return [
    ...LOGINS.filter((name) => existsSync(path.join(home, name))),
    ...SETTINGS_FILES.filter((name) => hasToken(name, readOptionalText(path.join(home, name)))),
  ];
}

/** The settings of npm usually have one, so they are never shown as they are. */
function hasToken(name: string, text: string): boolean {
  return name === '.npmrc' ? text !== '' : TOKEN.test(text);
}
