import { mkdirSync, readdirSync, rmSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { readJson, saveJson } from '../../../src/config/mcp/files.ts';
import { listWrappedFiles, saveWrappedFile } from '../../../src/config/mcp/wrapped.ts';
import { until } from '../../support/until.ts';
import { startHostedServer, startProxy, type Hosted } from './support/hosted.ts';
import { McpWorld, type Project, type RawPipe } from './support/mcp-world.ts';
import { runSignIn } from './support/sign-in.ts';

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
});
afterEach(() => rmSync(join(world.cli.folder, 'mcp', 'logins'), { recursive: true, force: true }));
afterAll(() => world.remove());

const listLogins = (): string[] => readdirSync(join(world.cli.folder, 'mcp', 'logins'));

const SIGNED_IN = 'For [redacted Authorization]';
const list = (pipe: RawPipe): Promise<string> => pipe.exchange('{"jsonrpc":"2.0","id":1,"method":"tools/list"}');

it("reports a server's own error, even if it names the command that signs in", async () => {
  const project = world.addProject();
  project.write(
    'shop.cjs',
    `process.stdin.on('data', (line) => {
    const error = { code: -32000, message: 'try mandate mcp login' };
    console.log(JSON.stringify({ jsonrpc: '2.0', id: JSON.parse(line).id, error }));
  });`,
  );
  project.write(
    '.mcp.json',
    JSON.stringify({ mcpServers: { shop: { command: process.execPath, args: ['shop.cjs'] } } }),
  );

  const { stdout, stderr } = await project.run(['mcp', 'wrap', '--yes']);

  expect(stdout + stderr).toContain('try mandate mcp login');
});

it('signs in while wrapping, renews once for two sessions, and names the command when the login has ended', async () => {
  const [hosted, project] = [await startHostedServer(), world.addProject()];
  project.write('.mcp.json', JSON.stringify({ mcpServers: { shop: { type: 'http', url: hosted.url } } }));

  expect(await runSignIn(world, project, ['wrap', '--yes'])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('These can make changes: order'),
  });
  const folder = join(world.cli.folder, 'mcp', 'logins');
  const file = join(folder, listLogins()[0] ?? '');
  expect(statSync(file).mode & 0o077).toBe(0);
  const start = (): Promise<RawPipe> => project.startPipe(['--for', 'shop', '--client', 'claude']);
  const pipes = [await start(), await start()] as const;
  const listInBoth = async (text: string): Promise<void> =>
    expect(await Promise.all(pipes.map(list))).toEqual(pipes.map(() => expect.stringContaining(text)));
  await listInBoth(SIGNED_IN);

  hosted.access = undefined;
  await listInBoth(SIGNED_IN);
  expect(hosted.renewals).toBe(1);

  // The token is due, and a killed session has left its lock.
  saveJson(file, { ...(readJson(file) as object), renewAtMs: 1 });
  mkdirSync(`${file}.lock`);
  utimesSync(`${file}.lock`, 0, 0);
  expect(await list(pipes[0])).toContain(SIGNED_IN);
  expect(hosted.renewals).toBe(2);

  [hosted.access, hosted.isDown] = [undefined, true];
  await listInBoth('could not be renewed');
  hosted.isDown = false;
  await listInBoth(SIGNED_IN);

  hosted.access = hosted.refresh = undefined;
  await listInBoth(`The login has expired. A person must run in ${project.folder}: mandate mcp login shop.`);
  expect(await runSignIn(world, project, ['login', 'shop'], { isPasted: true })).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/does not match this sign-in.*Signed in to shop/s),
  });
  await listInBoth(SIGNED_IN);
});

it('signs in to a server that is not wrapped, through the proxy, and reports a refusal', async () => {
  const [hosted, project] = [await startHostedServer(), world.addProject()];
  const proxy = await startProxy(hosted);
  const login = ['login', 'shop', '--url', hosted.url];
  const pipe = await project.startPipe(['--name', 'shop', '--for', hosted.url]);

  expect(await list(pipe)).toContain('mandate mcp login shop --url URL');
  expect(await project.run(['mcp', 'login', 'shop'])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('--url URL'),
  });
  hosted.isDeclined = true;
  expect(await runSignIn(world, project, login)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('refused (access_denied)'),
  });
  hosted.isDeclined = false;
  expect(await runSignIn(world, project, login, { env: { HTTP_PROXY: proxy.url } })).toMatchObject({ exitCode: 0 });
  expect(proxy.sent).toMatch(/GET \/about.*POST \/registration.*POST \/token/s);
  expect(await list(pipe)).toContain(SIGNED_IN);
});

const ORDER = '{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"order"}}';

function addShop(hosted: Hosted, fields: object = {}): Project {
  const project = world.addProject('allow:\n  - tool: shop/order\n');
  project.write('.mcp.json', JSON.stringify({ mcpServers: { shop: { type: 'http', url: hosted.url, ...fields } } }));
  return project;
}

it('keeps a login to the scopes of its entry, also beside a wider one, and deletes both with the wrapping', async () => {
  await world.start();
  const hosted = await startHostedServer();
  const project = addShop(hosted, { oauth: { scopes: 'read', clientId: 'ours' } });
  await runSignIn(world, project, ['wrap', '--yes']);
  project.write(
    '.codex/config.toml',
    `[mcp_servers.shop]\nurl = "${hosted.url}"\noauth_resource = "https://api.example"\n`,
  );
  await runSignIn(world, project, ['wrap', '--yes']);

  expect(hosted.consents).toMatchObject([
    { scope: 'read', client_id: 'ours', redirect_uri: expect.stringMatching(/^http:..localhost:\d+.callback$/) },
    { scope: 'read write', client_id: 'client', resource: 'https://api.example' },
  ]);
  const order = async (client: string): Promise<string> =>
    (await project.startPipe(['--for', 'shop', '--client', client])).exchange(ORDER);
  expect(await order('claude')).toMatch(/lacks the scope "write".*limit the scopes to "read".*Do not call it again/);
  expect(await project.run(['mcp', 'login', 'shop', '--client', 'claude', '--scope', 'write'])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('limit the scopes'),
  });
  expect(await order('codex')).toBe('Ordered');

  hosted.neededScope = 'admin';
  expect(await order('codex')).toContain("mandate mcp login shop --scope 'admin'.");
  await runSignIn(world, project, ['login', 'shop', '--scope', 'admin']);
  expect(hosted.consents.slice(2)).toMatchObject([{ scope: 'read write admin' }]);
  expect(await order('codex')).toBe('Ordered');

  expect(listLogins()).toHaveLength(2);
  await project.run(['mcp', 'wrap', '--undo']);
  expect(listLogins()).toEqual([]);
  await world.stop();
});

it('keeps the server of a release that dropped its scopes', async () => {
  const hosted = await startHostedServer();
  const project = addShop(hosted);
  await runSignIn(world, project, ['wrap', '--yes']);
  for (const each of listWrappedFiles(world.cli.folder).filter((file) => file.project === project.folder))
    saveWrappedFile(world.cli.folder, { ...each, entries: { shop: { url: hosted.url, oauth: { scopes: 'read' } } } });

  expect(await list(await project.startPipe(['--for', 'shop', '--client', 'claude']))).toContain(SIGNED_IN);
});

it.each<[Partial<Hosted>, string]>([
  [{ metadata: { issuer: 'https://other.example' } }, 'names the issuer https://other.example'],
  [{ isClosed: true }, 'registers only certain clients'],
  [
    { metadata: { registration_endpoint: undefined, client_id_metadata_document_supported: true } },
    'publish a metadata document',
  ],
])('says why it cannot sign in to a server with %j, and names the hooks', async (settings, cause) => {
  const project = addShop(Object.assign(await startHostedServer(), settings));
  const before = project.read('.mcp.json');

  const { exitCode, stdout, stderr } = await project.run(['mcp', 'wrap', '--yes']);

  expect(exitCode).toBe(1);
  expect(project.read('.mcp.json')).toEqual(before);
  expect(stderr).toContain(cause);
  expect(stderr).not.toContain('Try again');
  expect(stdout).toContain('mandate init');
});

it('keeps a new token although its client kills the pipe during the renewal', async () => {
  const hosted = await startHostedServer();
  const project = addShop(hosted);
  await runSignIn(world, project, ['wrap', '--yes']);
  const start = (): Promise<RawPipe> => project.startPipe(['--for', 'shop', '--client', 'claude']);
  const pipe = await start();
  hosted.beforeTokens = () => pipe.end('SIGKILL');
  hosted.access = undefined;

  void list(pipe);
  await until('the renewal', () => hosted.renewals === 1);

  expect(await list(await start())).toContain(SIGNED_IN);
  expect(hosted.renewals).toBe(1);
});
