import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { REGISTRIES } from '../../src/agent-runtime/sandbox-lists.ts';
import { addMavenProxy } from '../../src/agent-runtime/sandbox-proxy.ts';
import { explainRefusals } from '../../src/agent-runtime/sandbox-refusals.ts';
import { listSecretPaths } from '../../src/agent-runtime/sandbox-settings.ts';
import { confineTo, withSandbox } from '../../src/agent-runtime/sandbox.ts';
import { writeFiles } from '../support/git-world.ts';

interface Settings {
  readonly network: Record<'allowedDomains' | 'deniedDomains', readonly string[]>;
  readonly filesystem: Record<'denyRead' | 'allowWrite', readonly string[]>;
}

// Prints the command with the profile that the runtime would give to macOS.
const PRINT_PROFILE = `const [, library, file] = process.argv;
const { network, filesystem } = JSON.parse((await import('node:fs')).readFileSync(file, 'utf8'));
console.log((await import(library)).wrapCommandWithSandboxMacOS({
  ...network, command: 'true', needsNetworkRestriction: true, httpProxyPort: 50000, binShell: 'sh',
  readConfig: { denyOnly: filesystem.denyRead, allowWithinDeny: filesystem.allowRead },
  writeConfig: { allowOnly: filesystem.allowWrite, denyWithinAllow: filesystem.denyWrite },
}));`;

/** Starts no sandbox, so it also runs on a machine that lacks its programs. */
function prepare(hosts: string[], platform = process.platform) {
  const root = realpathSync(mkdtempSync(path.join(tmpdir(), 'mandate-sandbox-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [home, dataFolder] = [path.join(root, 'home'), path.join(root, 'data')];
  const [keys, keychains] = [path.join(home, '.ssh'), path.join(home, 'Library/Keychains')];
  const cwd = path.join(dataFolder, 'work');
  for (const folder of [keys, keychains, cwd]) mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(dataFolder, 'ports.json'), '{"temporal":41001}');
  const actual = process.platform;
  Object.defineProperty(process, 'platform', { value: platform });
  return withSandbox(
    { sandbox: { hosts } },
    { command: ['true'], cwd, env: { HOME: home } },
    confineTo(cwd, [], { dataFolder, hostEnv: {}, ownHosts: ['db.example:5432'] }),
    ({ command, cwd: start }) => {
      const file = command[command.indexOf('--settings') + 1] ?? '';
      const library = createRequire(import.meta.url).resolve(
        '@anthropic-ai/sandbox-runtime/dist/sandbox/macos-sandbox-utils.js',
      );
      const args = ['--input-type=module', '-e', PRINT_PROFILE, pathToFileURL(library).href, file];
      const profile = platform === 'darwin' ? execFileSync(process.execPath, args, { cwd: start }).toString() : '';
      const settings = JSON.parse(readFileSync(file, 'utf8')) as Settings;
      return Promise.resolve({ ...settings, profile, command, start, root, dataFolder, keys, keychains, cwd });
    },
  ).finally(() => Object.defineProperty(process, 'platform', { value: actual }));
}

it("tells the sandbox to hide credentials and Mandate's data, and to limit writes and hosts", async () => {
  const { network, filesystem, root, dataFolder, keys, cwd } = await prepare(['shop.example', '127.0.0.1:41001']);

  expect(filesystem.denyRead).toEqual(expect.arrayContaining([keys, dataFolder]));
  expect(filesystem.allowWrite).toContain(cwd);
  expect(filesystem.allowWrite.filter((each) => each.startsWith(root) && !each.startsWith(cwd))).toEqual([]);
  expect(network.allowedDomains).toEqual([...REGISTRIES, 'shop.example']);
  expect(network.deniedDomains).toEqual(['db.example:5432', 'localhost:41001', '127.0.0.1:41001', '[::1]:41001']);
});

it.each([
  ['WSL 1', 'C:\\134 DRIVE drvfs rw,noatime 0 0'],
  ['WSL 2', 'C:\\134 DRIVE 9p rw,noatime,aname=drvfs;path=C:\\;uid=1000 0 0'],
])('also hides the credentials in the home folder of Windows under %s', (_name, mount) => {
  const drive = realpathSync(mkdtempSync(path.join(tmpdir(), 'mandate drive-')));
  onTestFinished(() => rmSync(drive, { recursive: true }));
  const home = path.join(drive, 'Users/ana');
  writeFiles(home, { '.aws/credentials': '', '.npmrc': '_auth=made-up', 'AppData/Roaming/gh': '', 'notes.txt': '' });
  const mounts = `/dev/sdc / ext4 rw 0 0\n${mount.replace('DRIVE', drive.replaceAll(' ', '\\040'))}\n`;

  expect(listSecretPaths({ hidden: [] }, drive, mounts)).toEqual(
    ['.aws', '.npmrc', 'AppData'].map((name) => path.join(home, name)),
  );
});

describe('the profile for macOS', () => {
  it('closes local ports and the keychain, names certificates, and allows repositories in TMPDIR', async () => {
    const { profile, command, start, keychains } = await prepare(['localhost:5432'], 'darwin');
    const tmp = command.find((word) => word.startsWith('TMPDIR='))?.slice('TMPDIR='.length);

    expect(profile).not.toContain('localhost:*');
    expect(profile).not.toContain('trustd');
    expect(/\(deny file-read\*\n(?: {2}.*\n)+/.exec(profile)?.[0]).toContain(`(subpath "${keychains}")`);
    expect(/\(allow file-write\*\n(?: {2}.*\n)+/.exec(profile)?.[0]).toContain(`(subpath "${tmp}")`);
    const rules = profile.split('\n').filter((line) => line.includes('git/hooks'));
    expect(rules.length).toBeGreaterThan(0);
    expect(rules.filter((line) => !line.includes(`/${path.basename(start)}/`))).toEqual([]);
    expect(tmp?.startsWith(start)).toBe(false);
    expect(command).toEqual(expect.arrayContaining(['SSL_CERT_FILE=/etc/ssl/cert.pem', 'NO_PROXY=']));
  });

  it('lets programs listen and connect with all local ports open', async () => {
    const { profile, command } = await prepare(['localhost'], 'darwin');

    expect(profile).toContain('(allow network-bind (local ip "*:*"))');
    expect(profile).toContain('(allow network-outbound (remote ip "localhost:*"))');
    expect(command).not.toContain('NO_PROXY=');
  });
});

it.each([
  ['Error: connect ECONNREFUSED 127.0.0.1:6379', '--allow-host localhost:6379'],
  ['connection to server at "localhost" (127.0.0.1), port 3306 failed: Connection refused', 'localhost:3306'],
  ['dial tcp [::1]:4222: connect: connection refused', '--allow-host localhost:4222'],
  ['connection to server on socket "/var/run/postgresql/.s.PGSQL.5432" failed', '--env PGHOST=localhost'],
  ['Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?', 'hides Docker'],
  ['IllegalStateException: Could not find a valid Docker environment', '--no-sandbox'],
  ["EROFS: read-only file system, mkdir '/opt/tool/cache'", 'write /opt/tool/cache.'],
])('explains the output %s', (output, advice) => {
  expect(explainRefusals(output, [], ['localhost:5432'])).toEqual([expect.stringContaining(advice)]);
});

it('gives no advice about a port that is open, or about a failed assertion', () => {
  expect(explainRefusals('ECONNREFUSED 127.0.0.1:5432\nexpected 2 to be 3', [], ['localhost:5432'])).toEqual([]);
});

it.each([
  ['', /^<settings><proxies><proxy><id>sandbox<.*<\/proxy><\/proxies><\/settings>$/],
  ['<settings><!-- <proxies> --><mirrors/></settings>', /^<settings><mirrors\/><proxies><proxy><id>sandbox</],
  ['<settings><proxies><proxy>own</proxy></proxies></settings>', /<id>sandbox<.*<\/proxy><proxy>own</],
])("makes the sandbox's proxy the first in Maven's settings %s", (settings, expected) => {
  expect(addMavenProxy(settings)).toMatch(expected);
});

it.runIf(process.platform === 'linux')('gives Maven the port of the proxy as a number', () => {
  expect(addMavenProxy('')).toMatch(/<port>\d+<\/port>/);
});
