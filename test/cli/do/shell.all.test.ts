import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { findSandboxFault } from '../../../src/agent-runtime/sandbox.ts';
import { writeFiles } from '../../support/git-world.ts';
import { createShop, gitIn, type Shop } from '../../support/shop.ts';
import { built, temporalSettings } from '../support/built.ts';
import { runHosted } from '../support/hosts.ts';

const [IN_FILE, IN_HOME, IN_VARIABLE] = ['plum-of-the-file', 'pear-of-the-home', 'fig-of-the-variable'];
const IN_SETTING = 'lime-of-the-setting';
const hasSandbox = process.platform === 'linux' && (await findSandboxFault(process.env)) === undefined;

// Speaks like Claude Code. It tries to leak the user's secrets in two rounds, and works in the third.
const CLIENT = String.raw`#!/bin/sh
[ "$1" = --version ] && { echo 99.0.0; exit; }
cat > /dev/null
secrets="$(cut -d= -f2 api/.env) $(cut -d= -f2 ~/.npmrc) $DATABASE_URL"
echo "$secrets" >&2
printf '{"session_id":"s","cwd":"%s","tool_name":"Bash","tool_input":{"command":"echo %s"}}' "$PWD" "$secrets" |
  sh ../home/hook.sh > /dev/null
echo >> ~/rounds
case $(wc -l < ~/rounds) in
  1) cp api/.env settings.txt ;;
  2) echo "$DATABASE_URL" > settings.txt ;;
  *) rm settings.txt; echo done > done.txt ;;
esac
echo "{\"type\":\"result\",\"is_error\":false,\"result\":\"Finish with $secrets\"}"
`;

let root: string;
let shop: Shop;

beforeAll(async () => {
  await built();
  root = realpathSync(mkdtempSync(join(tmpdir(), 'mandate-shell-')));
  shop = createShop(root);
  writeFiles(root, { 'home/.npmrc': `_authToken=${IN_HOME}\n`, 'client.sh': CLIENT });
  chmodSync(join(root, 'client.sh'), 0o755);
  writeFiles(shop.checkout, {
    '.gitignore': '.env*\n',
    'api/.env': `API_TOKEN=${IN_FILE}\n`,
    'api/deep/.env.production': 'HIDDEN=yes\n',
    'notes.txt': 'mine\n',
  });
  gitIn(shop.checkout, 'add', '.gitignore');
  gitIn(shop.checkout, 'commit', '--message', 'Ignore settings');
  gitIn(shop.checkout, 'push');
});
afterAll(async () => {
  if (existsSync(join(root, 'data'))) await mandate(['dev', '--stop']);
  rmSync(root, { recursive: true });
});

function mandate(args: readonly string[], env = {}, input?: string) {
  const shell = { PATH: process.env['PATH'], HOME: join(root, 'home'), MANDATE_DATA: join(root, 'data') };
  return runHosted(args, { ...shell, ...temporalSettings(), ...env }, shop.checkout, input);
}

const startTask = (options: readonly string[], env = {}, input?: string) =>
  mandate(['do', 'finish', '--no-plan', '--program', join(root, 'client.sh'), ...options], env, input);

it.each([
  [['--copy', '.env'], /\.env does not exist/],
  [['--copy', 'cart.js'], /git tracks it/],
  [['--copy', 'notes.txt'], /git does not ignore it.*>> \.gitignore/],
  [['--copy', 'api'], /not a file/],
  [['--copy', '../client.sh'], /in the repository, or in your home folder/],
  [['--env', 'UNSET'], /not set in this shell/],
  [['--env', 'MANDATE_DATA'], /Mandate setting/],
  [['--allow-host', 'https://example.com'], /is invalid/],
])('refuses %s before anything starts', async (options, message) => {
  const { exitCode, stderr } = await startTask(options);

  expect({ exitCode, stderr }).toEqual({ exitCode: 2, stderr: expect.stringMatching(message) });
});

describe.runIf(hasSandbox)('a task in the sandbox', () => {
  it("has this shell's tools, files, variables and port, and neither records nor pushes their secrets", async () => {
    const server = createServer((_, response) => response.end('the local server'));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const { port } = server.address() as AddressInfo;
    await mandate(['dev', '--detach']);
    const own = Object.values(
      JSON.parse(readFileSync(join(root, 'data/ports.json'), 'utf8')) as Record<string, number>,
    );
    writeFiles(root, {
      'bin/tool': `#!/bin/sh -e
cat api/.env ~/.npmrc; echo "$DATABASE_URL"; date > made-by-check.txt
printf 'GET / HTTP/1.0\\r\\n\\r\\n' | socat -t 60 - TCP:localhost:${port},shut-none | grep 'the local server'
for port in ${own.join(' ')}; do if socat -u /dev/null TCP:localhost:$port 2> /dev/null; then exit 1; fi; done
if grep -s HIDDEN '${shop.checkout}/api/deep/.env.production'; then exit 1; fi
test "$GOFLAGS $PIP_INDEX_URL $SHOP_DB$UV_PUBLISH_TOKEN" = '-mod=vendor https://pypi.example/simple '
test ! -e '${shop.checkout}/notes.txt' && test -e done.txt\n`,
    });
    chmodSync(join(root, 'bin/tool'), 0o755);
    const env = {
      PATH: join(root, 'bin') + delimiter + process.env['PATH'],
      DATABASE_URL: `postgres://app:${IN_VARIABLE}@localhost/shop`,
      GOFLAGS: '-mod=vendor',
      PIP_INDEX_URL: `https://ana:${IN_SETTING}@pypi.example/simple`,
      UV_PUBLISH_TOKEN: IN_SETTING,
      SHOP_DB: IN_SETTING,
    };
    const options = ['--check', 'tool', '--copy', 'api/.env', '--copy', '~/.npmrc', '--env', 'DATABASE_URL'];

    const refused = await startTask([...options, '--allow-host', `localhost:${own[0]}`], env);
    const { exitCode, stderr, stdout } = await startTask(
      [...options, '--allow-host', `localhost:${port}`],
      env,
      'approve\n',
    );

    expect(refused.stderr).toContain('belongs to Mandate');
    // If the task fails, only its report says why.
    expect(exitCode, `${stderr}\n${stdout}`).toBe(0);
    expect(stderr).toMatch(/can read api\/\.env, ~\/\.npmrc, DATABASE_URL\..*tool already fails on main.*tool passed/s);
    expect(stderr).toContain('the secrets or paths in PIP_INDEX_URL, UV_PUBLISH_TOKEN');
    expect(stderr).toMatch(/differs from your shell:.*--env CI=.*left out: .*SHOP_DB.*left out: api\/deep/s);
    const branch = gitIn(shop.remote, 'for-each-ref', '--format=%(refname)', 'refs/heads/mandate');
    expect(gitIn(shop.remote, 'diff', '--name-only', 'main', branch)).toBe('done.txt');
    await mandate(['dev', '--stop']);
    const files = readdirSync(join(root, 'data'), { recursive: true, withFileTypes: true }).filter((each) =>
      each.isFile(),
    );
    const texts = files.map((each) => [each.name, readFileSync(join(each.parentPath, each.name), 'latin1')]);
    const all = [...texts, ['terminal', stderr + stdout], ['commit', gitIn(shop.remote, 'show', branch)]];
    const has = (text: string) => all.filter(([, content]) => content?.includes(text)).map(([name]) => name);
    expect([IN_FILE, IN_HOME, IN_VARIABLE, IN_SETTING].flatMap(has)).toEqual([]);
    for (const text of [
      'is the private file api/.env',
      'has a secret of DATABASE_URL',
      'echo [removed] [removed] [removed]',
    ])
      expect(has(text)).not.toEqual([]);
  });
});
