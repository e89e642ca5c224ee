import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { startProgram } from '../../src/agent-runtime/command/process.ts';
import { createLauncher } from '../../src/agent-runtime/sandbox-launcher.ts';
import { findPortFault } from '../../src/agent-runtime/sandbox-ports.ts';
import { confineTo, findSandboxFault, withSandbox } from '../../src/agent-runtime/sandbox.ts';
import { writeFiles } from '../support/git-world.ts';
import { until } from '../support/until.ts';

function createFolder(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'mandate-sandbox-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Starts a server that answers with a word. */
async function listen(word: string) {
  const server = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .end(`${word}\n`)
      .resume(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { server, port: (server.address() as AddressInfo).port };
}

it('refuses a data folder whose path the sandbox would read as a pattern', async () => {
  expect(await findSandboxFault(process.env, '/data[3]')).toContain('MANDATE_DATA');
});

it("refuses Mandate's own ports under each name, and a port on which nothing listens", async () => {
  const [own, other] = [await listen('own'), await listen('other')];
  const addresses = { dataFolder: createFolder(), ownHosts: [`127.0.0.1:${own.port}`] };

  for (const name of ['localhost', '127.0.0.1', '0.0.0.0', 'app.localhost'])
    expect(await findPortFault([`${name}:${own.port}`], addresses)).toContain('belongs to Mandate');
  expect(await findPortFault([`localhost:${other.port}`], addresses)).toBeUndefined();
  await once(other.server.close(), 'close');
  expect(await findPortFault([`localhost:${other.port}`], addresses)).toContain('Nothing is listening');
});

it.runIf(process.platform === 'linux')("refuses the other ports of Mandate's Temporal server", async () => {
  // The server is recognized by the name of its program.
  const [folder, ports] = [createFolder(), [] as number[]];
  copyFileSync(process.execPath, path.join(folder, 'temporal'));
  const listenTwice = `for (const server of [net.createServer(), net.createServer()])
    server.listen(0, '127.0.0.1', () => console.log(String(server.address().port)));`;
  const server = spawn(path.join(folder, 'temporal'), ['-e', listenTwice], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void server.kill());
  for await (const line of createInterface(server.stdout)) if (ports.push(Number(line)) === 2) break;
  const [known, other] = ports.map((port) => `localhost:${port}`) as [string, string];

  expect(await findPortFault([other], { dataFolder: folder, ownHosts: [known] })).toContain('belongs to Mandate');
  expect(await findPortFault([other], { dataFolder: folder })).toBeUndefined();
});

describe.runIf((await findSandboxFault(process.env)) === undefined)('a program in the sandbox', () => {
  interface Options {
    readonly home?: string;
    readonly env?: Record<string, string>;
    readonly hosts?: string[];
    readonly ownHosts?: string[];
    readonly homeFiles?: Map<string, Buffer>;
    readonly meanwhile?: (folder: string, groupId: number) => Promise<void>;
  }

  /** Runs a script in a data folder that is a link and has a space in its name. */
  function run(
    script: string,
    { home = createFolder(), env, hosts = [], ownHosts = [], homeFiles, meanwhile }: Options = {},
  ) {
    const dataFolder = path.join(home, 'link');
    mkdirSync(path.join(home, 'my data', 'work'), { recursive: true });
    mkdirSync(path.join(home, 'my data', 'keys'));
    symlinkSync(path.join(home, 'my data'), dataFolder);
    const cwd = path.join(dataFolder, 'work');
    const launch = { command: ['sh', '-c', script], cwd, env: { PATH: process.env['PATH'] ?? '', HOME: home, ...env } };
    const confinement = {
      ...confineTo(cwd, [], { dataFolder, hostEnv: {}, ownHosts }),
      ...(homeFiles && { homeFiles }),
    };
    return withSandbox({ sandbox: { hosts } }, launch, confinement, async (boxed, listRefused) => {
      const program = await startProgram({ ...boxed, killGraceMs: 500 });
      if ('failure' in program) throw new Error(program.message);
      const printed = Promise.all([text(program.stdout), text(program.stderr)]);
      await meanwhile?.(cwd, program.groupId);
      const { code } = await program.exited;
      await program.end();
      const [stdout, stderr] = await printed;
      return { code, lines: stdout.trim().split('\n'), stderr, refused: listRefused() };
    });
  }

  it('writes its folder and a home folder with the settings, and sees no credentials or other data', async () => {
    const home = createFolder();
    writeFiles(home, { '.toolrc': 'set\n', '.ssh/key': 'key\n', '.npmrc': 'real\n', '.config/old/rc': 'old\n' });
    writeFiles(home, {
      '.tool/logs/calls.txt': 'one\n',
      '.tool/long.log': 'old\n'.repeat(100_000),
      '.local/share/uv/tools/.lock': '',
    });
    writeFiles(home, { '.claude/.credentials.json': 'hidden', '.moved/netrc': 'hidden', '.tool/guard.sh': '' });
    const outside = mkdtempSync('/tmp/mandate-other-');
    onTestFinished(() => rmSync(outside, { recursive: true }));
    writeFiles(outside, { token: process.platform === 'linux' ? 'hidden' : '' });
    symlinkSync(outside, path.join(home, '.outside'));
    symlinkSync('.moved/netrc', path.join(home, '.netrc'));
    const script = `set -e; touch made ~/new; mkdir ~/.config/new; mkdir -p ~/.cache/new; test ! -e ../keys; test ! -e ~/.ssh/key
      cat ~/.toolrc ~/.config/old/rc ~/.npmrc; echo changed > ~/.toolrc; cat ~/.toolrc
      cd ~/.tool; echo two >> logs/calls.txt; echo anew >> long.log; touch logs/new ../.local/share/uv/tools/.lock; cat logs/* long.log
      grep -rs hidden ~/.claude/ ~/.moved/ ~/.netrc ~/.outside/ || true
      (echo 'exit 0' > guard.sh) 2>/dev/null || echo read-only`;

    expect(await run(script, { home, homeFiles: new Map([['.npmrc', Buffer.from('copied\n')]]) })).toMatchObject({
      code: 0,
      lines: ['set', 'old', 'copied', 'changed', 'one', 'two', 'anew', 'read-only'],
    });
    const read = (name: string): string => readFileSync(path.join(home, name), 'utf8');
    expect(['.npmrc', '.toolrc', '.tool/logs/calls.txt'].map(read)).toEqual(['real\n', 'set\n', 'one\n']);
    expect(existsSync(path.join(home, 'new'))).toBe(false);
  });

  it("sees no browser or mail profile, no other tool's keys, and no history", async () => {
    const home = createFolder();
    const secrets = [
      '.mozilla/firefox/a.default/logins.json',
      '.config/google-chrome/Default/Cookies',
      'snap/firefox/common/.mozilla/firefox/a.default/key4.db',
      'Library/Application Support/Google/Chrome/Default/Cookies',
      '.thunderbird/a.default/logins.json',
      'Library/Mail/V10/a.emlx',
      '.config/op/config',
      '.config/sops/age/keys.txt',
      '.config/rclone/rclone.conf',
      '.oci/config',
      '.fly/config.yml',
      '.local/share/fish/fish_history',
      '.psql_history',
    ];
    const tools = ['.fly/bin/flyctl', '.config/fish/config.fish'];
    writeFiles(home, Object.fromEntries([...secrets, ...tools].map((name) => [name, `${name}\n`])));
    const files = [...secrets, ...tools].flatMap((name) => [`~/'${name}'`, `'${home}/${name}'`]);

    const { lines } = await run(`cat ${files.join(' ')} 2>/dev/null`, { home });

    expect([...new Set(lines)]).toEqual(tools);
  });

  it("sees no package manager's token unless it is copied, but their settings", async () => {
    const home = createFolder();
    const tokens = {
      '.npmrc': 'ignore-scripts=true\n//npm.example/:_authToken=plum',
      '.yarnrc.yml': 'npmAuthToken: plum',
      '.m2/settings.xml': '<password>plum</password>',
      '.bunfig.toml': 'registry = { token = "plum" }',
      '.config/pip/pip.conf': 'index-url = https://ana:plum@pypi.example/simple',
      '.config/pypoetry/auth.toml': 'pypi = "plum"',
      '.cargo/credentials.toml': 'token = "plum"',
    };
    writeFiles(home, { ...tokens, '.config/uv/uv.toml': 'mirror\n', '.gradle/gradle.properties': 'mirror\n' });
    const files = Object.keys(tokens).map((name) => `'${home}/${name}' ~/${name}`);
    const script = `cat ${files.join(' ')} ~/.config/uv/uv.toml "$CARGO_HOME/credentials.toml" "$GRADLE_USER_HOME"/* | grep -oE 'plum|named|mirror|ignore-scripts|pypi.example'`;
    const homeFiles = new Map([['.cargo/credentials.toml', Buffer.from('named\n')]]);

    expect((await run(script, { home, homeFiles })).lines).toEqual([
      'ignore-scripts',
      'pypi.example',
      'named',
      'mirror',
      'named',
      'mirror',
    ]);
  });

  it.runIf(process.platform === 'linux')(
    'gives Yarn the proxy, and an empty file for its hidden settings',
    async () => {
      const home = createFolder();
      writeFiles(home, { '.yarnrc.yml': 'npmAuthToken: plum' });
      const script = `cat '${home}/.yarnrc.yml' && test "\${YARN_HTTPS_PROXY:?}" = "$HTTPS_PROXY"`;

      expect(await run(script, { home })).toMatchObject({ code: 0, lines: [''] });
    },
  );

  it.runIf(process.platform === 'linux')('has a /tmp of its own, also with a long TMPDIR', async () => {
    const other = mkdtempSync('/tmp/mandate-other-');
    onTestFinished(() => rmSync(other, { recursive: true }));
    const home = createFolder();
    const long = path.join(home, 'long'.repeat(20));
    mkdirSync(long);
    vi.stubEnv('TMPDIR', long);
    onTestFinished(() => void vi.unstubAllEnvs());
    const name = path.basename(other);
    const script = `set -e; cd /tmp; test ! -e ${name}; mkdir ${name}; touch ${name}/made "$TMPPREFIX"`;

    expect(await run(script, { home })).toMatchObject({ code: 0, stderr: '' });
    expect(existsSync(path.join(other, 'made'))).toBe(false);
  });

  it.runIf(process.platform === 'linux')("reaches a named port, but neither another one nor Mandate's", async () => {
    const [named, other, own] = [await listen('named'), await listen('other'), await listen('own')];
    const direct = (port: number): string => `socat -u TCP:127.0.0.1:${port} - 2>/dev/null || echo closed`;
    const byProxy = (port: number): string =>
      `auth=\${HTTP_PROXY#*//}; socat -u "PROXY:127.0.0.1:localhost:${port},proxyport=3128,proxyauth=$(printf %s "\${auth%@*}" | sed 's/%3D/=/g')" - 2>/dev/null || echo closed`;
    const ports = [named.port, other.port, own.port];

    const { lines, refused } = await run([...ports.map(direct), ...ports.map(byProxy)].join('\n'), {
      hosts: [`localhost:${named.port}`, `localhost:${own.port}`],
      ownHosts: [`127.0.0.1:${own.port}`],
    });

    expect(lines).toEqual(['named', 'closed', 'closed', 'named', 'closed', 'closed']);
    expect(refused).toEqual([other, own].map(({ port }) => expect.stringContaining(`:${port}`)));
  });

  it.runIf(process.platform === 'linux')('finds the proxy listening, also if that starts late', async () => {
    const home = createFolder();
    const slow = 'case $1 in TCP-LISTEN:*) sleep 1 ;; esac; PATH=${PATH#*:}; exec socat "$@"';
    mkdirSync(path.join(home, 'bin'));
    writeFileSync(path.join(home, 'bin/socat'), `#!/bin/sh\n${slow}\n`, { mode: 0o755 });
    const script = 'for port in 3128 1080; do socat -u /dev/null TCP:127.0.0.1:$port || exit; done';

    const result = await run(script, { home, env: { PATH: `${home}/bin:${process.env['PATH']}` } });

    expect(result).toMatchObject({ code: 0, stderr: '' });
  });

  it.runIf(process.platform === 'linux')('starts although a socket that it was to hide has gone', async () => {
    const folder = createFolder();
    writeFiles(folder, { token: 'plum' });
    const { bwrapPath = '' } = await createLauncher(folder);
    const covers = ['gone', 'token'].flatMap((name) => ['--ro-bind', '/dev/null', path.join(folder, name)]);

    const printed = execFileSync(bwrapPath, ['--ro-bind', '/', '/', ...covers, 'cat', path.join(folder, 'token')]);

    expect(printed.toString()).toBe('');
  });

  it('gets NODE_OPTIONS, which do not apply outside', async () => {
    const script = `echo 'console.log("loaded")' > first.cjs; '${process.execPath}' --eval 0`;

    expect(await run(script, { env: { NODE_OPTIONS: '--require ./first.cjs' } })).toMatchObject({
      code: 0,
      lines: ['loaded'],
    });
  });

  it('has not succeeded if SIGTERM ends it', async () => {
    const { code } = await run('touch started; sleep 600', {
      async meanwhile(folder, groupId) {
        await until('the start', () => existsSync(path.join(folder, 'started')));
        process.kill(-groupId, 'SIGTERM');
      },
    });

    expect(code).not.toBe(0);
  });
});
