import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { getWorkspacePath } from '../../src/agent-runtime/agent-user.ts';
import { listFileRegistries, readFilesWithoutTokens } from '../../src/agent-runtime/settings-files.ts';
import { listRegistryUrls, selectSettings } from '../../src/agent-runtime/tool-settings.ts';
import type { AgentRunInput } from '../../src/contract/agent/agent.ts';
import { listWorkspaceFolders } from '../../src/files/workspaces.ts';
import { writeFiles } from '../support/git-world.ts';

function createHome(files: Record<string, string>): string {
  const home = mkdtempSync(path.join(tmpdir(), 'mandate-settings-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  writeFiles(home, files);
  return home;
}

it.each([
  ['GOFLAGS', '-mod=vendor -tags=integration'],
  ['GOPROXY', 'https://go.example/api/v4,direct'],
  ['PIP_INDEX_URL', 'https://pypi.example:8443/simple/'],
  ['UV_INDEX', 'https://nexus.example/pypi-3rdparty/pypiregistrymirror'],
  ['npm_config_ignore_scripts', 'true'],
  ['UV_EXCLUDE_NEWER', '2026-01-31'],
  ['MAVEN_OPTS', '-Xmx4g -XX:+UseG1GC -XX:MaxRAMPercentage=75'],
  ['NODE_OPTIONS', '--max-old-space-size=4096'],
  ['CC', process.execPath],
  ['HUSKY', '0'],
  ['COREPACK_ENABLE_AUTO_PIN', '0'],
  ['COREPACK_INTEGRITY_KEYS', ''],
])('keeps %s=%s', (name, value) => {
  expect(selectSettings({ [name]: value })).toEqual({ [name]: value });
});

it('keeps a program whose path has a hash, but no file under the name of a secret', () => {
  const program = 'store/9bv7dcvmfcjnmg5mnqwqlq2wxfn8d7yi-gcc-wrapper/bin/gcc';
  const file = path.join(createHome({ [program]: '' }), program);

  expect(selectSettings({ CC: file, CARGO_SSH_KEY: file })).toEqual({ CC: file });
});

it.each([
  ['SHOP_DB', 'plum'],
  ['GOOGLE_API', 'plum'],
  ['UV_INDEX_SHOP_PASSWORD', 'plum'],
  ['MAVEN_REPO_PSW', 'plum'],
  ['CARGO_SHOP_PWD_PROD', 'plum'],
  ['BUNDLE_NEXUS', 'ana:plum'],
  ['MAVEN_OPTS', '-Durl=jdbc:sqlserver://db:1433;user=sa;password=plum'],
  ['PYTHONPATH', ':/home/ana/shop/src'],
  ['NPM_CONFIG__AUTH', 'plum'],
  ['NPM_CONFIG_ALWAYS_AUTH', 'true'],
  ['POETRY_HTTP_BASIC_SHOP_USERNAME', 'plum'],
  ['BUNDLE_GITHUB__COM', 'ana:plum'],
  ['MAVEN_OPTS', '-Xmx4g -Ddb.password=plum'],
  ['GRADLE_OPTS', '-Dshop=f3a9c17be2'],
  ['PIP_PROXY', 'http://proxy.example'],
  ['PIP_CACHE_DIR', tmpdir()],
  ['PIP_CONFIG_FILE', process.execPath],
  ['NODE_OPTIONS', '--require /opt/debugger.js'],
  ['npm_config_call', 'mandate do'],
])('leaves out %s=%s', (name, value) => {
  expect(selectSettings({ [name]: value })).toEqual({});
});

it.each([
  ['https://ana:plum@pypi.example/simple', 'https://pypi.example/simple'],
  ['https://plum@pypi.example/simple?key=plum', 'https://pypi.example/simple'],
  ['https://ana@shop.example:pl/um@pypi.example', 'https://pypi.example'],
  ['https://pypi.example/x7Kq2mPz9LwA/simple', 'https://pypi.example/removed/simple'],
])('removes the login from %s', (given, kept) => {
  expect(selectSettings({ PIP_INDEX_URL: given })).toEqual({ PIP_INDEX_URL: kept });
});

it('leaves out an address whose password has a comma', () => {
  expect(JSON.stringify(selectSettings({ PIP_INDEX_URL: 'https://ana:pl,um@pypi.example' }))).not.toMatch(/pl|um/);
});

it.each([
  [
    '.npmrc',
    '\uFEFFignore-scripts=true\r\n; old: plum\r\n@shop:registry = https://npm.example/\r\n//npm.example/:_authToken=plum\r\n_password=plum\r\nhttps-proxy=http://proxy.example\r\nmin-release-age=7 # plum\r\n',
    'ignore-scripts=true\n@shop:registry = https://npm.example/\nmin-release-age=7\n',
  ],
  ['.yarnrc', 'ignore-scripts true\n"//npm.example/:_authToken" "plum"\n', 'ignore-scripts true\n'],
  [
    '.yarnrc.yml',
    'enableScripts: false\nnpmScopes:\n  shop:\n    npmRegistryServer: https://npm.example\n    npmAuthToken: plum\n',
    'enableScripts: false\nnpmScopes:\n  shop:\n    npmRegistryServer: https://npm.example\n',
  ],
  [
    '.config/pip/pip.conf',
    '[global]\nindex-url = https://ana:plum@pypi.example/simple\nonly-binary = :all:\n',
    '[global]\nindex-url = https://pypi.example/simple\nonly-binary = :all:\n',
  ],
  [
    '.cargo/config.toml',
    '[build]\nrustflags = [\n  "-D warnings",\n]\n[env.SHOP]\nvalue = "plum"\n[registry]\ntoken = "plum"\n[source.local]\ndirectory = "/opt/crates"\n[patch."https://ana:plum@git.example/lib"]\nlib = { path = "lib" }\n',
    '"build" = { "rustflags" = ["-D warnings"] }\n"source" = { "local" = { "directory" = "/opt/crates" } }\n',
  ],
  [
    '.config/pypoetry/config.toml',
    '[installer]\nparallel = false\n[pypi-token]\nshop = "plum"\n',
    '"installer" = { "parallel" = false }\n',
  ],
  ['.npmrc', 'registry=https://npm.example/x7Kq2mPz9LwA/\n', 'registry=https://npm.example/x7Kq2mPz9LwA/\n'],
  [
    '.yarnrc.yml',
    'npmRegistries:\n  //npm.example/x7Kq2mPz9LwA:\n    npmAlwaysAuth: true\n    enable: true\n',
    undefined,
  ],
  ['.m2/settings.xml', '<password/><mirror><url>${env.NEXUS}</url></mirror>', undefined],
  ['.gradle/gradle.properties', 'org.gradle.caching=true\nshop=plum\nsigning.key=plum\n', 'org.gradle.caching=true\n'],
  ['.bundle/config', 'BUNDLE_FROZEN: "true"\nBUNDLE_GEMS__EXAMPLE__COM: "plum"\n', 'BUNDLE_FROZEN: "true"\n'],
  [
    '.m2/settings.xml',
    '<settings><password>plum</password><mirror><id>a</id><url>https://ana:plum@m.example</url><mirrorOf>*</mirrorOf></mirror></settings>',
    '<settings><mirrors><mirror><id>a</id><mirrorOf>*</mirrorOf><url>https://m.example</url></mirror></mirrors></settings>',
  ],
  ['.config/uv/uv.toml', 'password = """\nshop = plum\n"""\n', undefined],
])('keeps the settings in ~/%s, without its tokens', (name, text, kept) => {
  expect(
    readFilesWithoutTokens(createHome({ [name]: text }))
      .get(name)
      ?.toString(),
  ).toBe(kept);
});

it('names the default registries, and no other address in the settings', () => {
  const home = createHome({
    '.npmrc':
      'registry=https://npm.example/\n@shop:registry=https://other.example\ninit-author-url=https://other.example\n',
    '.config/go/env': 'GOPROXY=https://go.example,direct\n',
    '.config/uv/uv.toml': '[[index]]\nurl = "https://uv.example"\n',
    '.cargo/config.toml':
      '[source.crates-io]\nregistry = "https://other.example"\nreplace-with = "own"\n[source.own]\nregistry = "sparse+https://cargo.example"\n',
    '.m2/settings.xml': '<mirror><url>https://maven.example</url></mirror>',
  });

  expect([...listFileRegistries(home), ...listRegistryUrls([['PIP_INDEX_URL', 'https://pypi.example']])]).toEqual([
    'https://npm.example/',
    'https://uv.example',
    'https://go.example',
    'https://cargo.example',
    'https://maven.example',
    'https://pypi.example',
  ]);
});

it('keeps clones out of the data folder of a Mac, except those that are there', () => {
  const home = createHome({});
  const dataFolder = path.join(home, 'Library/Application Support/mandate');
  const [workspaces = '', clones] = listWorkspaceFolders(dataFolder);
  const locate = (runId: string): string =>
    getWorkspacePath({ runId, stage: { name: 'task', agent: { adapter: 'claude' } } } as AgentRunInput, workspaces);
  mkdirSync(path.join(workspaces, 'old/task'), { recursive: true });

  expect(clones).toBe(path.join(home, 'Library/mandate'));
  expect(['new', 'old'].map(locate)).toEqual([`${clones}/new/task`, `${workspaces}/old/task`]);
});
