import { spawn } from 'node:child_process';
import { expect, it, onTestFinished } from 'vitest';
import { findFreePorts } from '../../../src/dev/temporal-server.ts';
import { until } from '../../support/until.ts';
import { McpWorld } from './support/mcp-world.ts';
import { installOAuthExample } from './support/real-servers.ts';
import { runSignIn } from './support/sign-in.ts';

// The example would listen on all addresses.
const ON_LOOPBACK = `import { Server } from 'node:net';
const { listen } = Server.prototype;
Server.prototype.listen = function (port, done) { return listen.call(this, Number(port), '127.0.0.1', done); };`;

it("signs in at the SDK's example authorization server, with a browser and without one", async () => {
  const script = await installOAuthExample();
  const world = await McpWorld.open();
  onTestFinished(() => world.remove());
  const [port, authPort] = await findFreePorts(2);
  const preload = `data:text/javascript,${encodeURIComponent(ON_LOOPBACK)}`;
  const example = spawn(process.execPath, ['--import', preload, script, '--oauth', '--oauth-strict'], {
    env: { MCP_PORT: String(port), MCP_AUTH_PORT: String(authPort) },
  });
  onTestFinished(() => void example.kill());
  let output = '';
  example.stdout.on('data', (part: Buffer) => (output += part.toString()));
  await until('both servers', () => output.match(/listening/g)?.length === 2);
  const project = world.addProject('allow:\n  - tool: demo/greet\n');
  project.write('.cursor/mcp.json', JSON.stringify({ mcpServers: { demo: { url: `http://localhost:${port}/mcp` } } }));

  expect(await runSignIn(world, project, ['wrap', '--yes'])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/Signed in to demo.*demo: \d+ of \d+ tools/s),
  });
  expect(await runSignIn(world, project, ['login', 'demo'], { isPasted: true })).toMatchObject({ exitCode: 0 });

  await world.start();
  const session = await project.connect(['--for', 'demo', '--client', 'cursor']);
  expect(await session.call('greet', { name: 'Ana' })).toEqual({ text: 'Hello, Ana!', isError: false });
});
