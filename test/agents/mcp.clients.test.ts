import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { getCacheFolder } from '../../src/config/cache-folder.ts';
import { startHostedServer, startProxy } from '../integrations/mcp/support/hosted.ts';
import { BANK } from '../integrations/mcp/support/mcp-world.ts';
import { runSignIn } from '../integrations/mcp/support/sign-in.ts';
import { HOOKED_AGENTS, installCodingAgent } from './support/coding-agents.ts';
import { listMcpClients, openMcpWorkplace, type McpWorkplace } from './support/mcp-clients.ts';
import { openWorkplace, type Step } from './support/workplace.ts';
import { withVersion } from '../support/with-version.ts';

/** A server whose login may only read, with the other fields that each client has for it. */
const READ_ONLY = {
  claude: (url: string) => ({ type: 'http', url, oauth: { clientId: 'ours', scopes: 'read' }, timeout: 90_000 }),
  codex: (url: string) => ({
    url,
    auth: 'oauth',
    scopes: ['read'],
    oauth_resource: url,
    oauth: { client_id: 'ours' },
    env_http_headers: { 'X-Region': 'REGION' },
    startup_timeout_sec: 60,
    disabled_tools: ['refund'],
  }),
  gemini: (httpUrl: string) => ({
    httpUrl,
    oauth: { enabled: true, clientId: 'ours', scopes: ['read'] },
    timeout: 90_000,
    excludeTools: ['refund'],
  }),
  opencode: (url: string) => ({ type: 'remote', url, oauth: { clientId: 'ours', scope: 'read' }, timeout: 60_000 }),
};

describe.each(await listMcpClients())('MCP with $agent.name', (client) => {
  let mcp: McpWorkplace;
  beforeAll(async () => {
    mcp = await openMcpWorkplace(client);
  });
  afterAll(() => mcp.workplace.remove());

  it('returns the result in the same call after Mandate was killed during the wait', async () => {
    const { workplace, attend, use, read, path, approve, findRequest } = mcp;
    const results = await attend(
      [use('files', 'move_file', { source: path('a.txt'), destination: path('c.txt') })],
      () =>
        findRequest('files/move_file')
          .then(() => workplace.killServer())
          .then(() => approve('files/move_file')),
    );

    expect(results).toEqual([expect.stringContaining('Successfully moved')]);
    expect(read('c.txt')).toBe('old text');
  });

  it('reads a wait, and cannot change its rules or undo the wrapping', async () => {
    const { workplace, use, read, path, approve } = mcp;
    const rules = 'wait: 1s\nextends: built-in\nallow:\n  - tool: files/move_file\n';
    writeFileSync(path('mandate.rules.yaml'), withVersion(rules));
    const write = use('files', 'write_file', { path: path('d.txt'), content: 'late' });

    const steps: Step[] = [
      write,
      () => approve('files/write_file'),
      write,
      use('files', 'move_file', { source: path('mandate.rules.yaml'), destination: path('e.txt') }),
      'mandate mcp wrap --undo',
    ];
    // Claude Code adds the input schema to each error of a tool that its model has not loaded.
    const results = await workplace.session(steps, { env: { ENABLE_TOOL_SEARCH: 'false' } });

    expect(results).toEqual(
      ['Waiting', 'Successfully wrote', 'change-guardrails', 'change-guardrails'].map((text) =>
        expect.stringContaining(text),
      ),
    );
    expect(results[0]).not.toMatch(/schema/i);
    expect(read('d.txt')).toBe('late');
    expect(read('mandate.rules.yaml')).toEqual(withVersion(rules));
  });

  it('reaches a wrapped server through its proxy, with a login that may still only read', async () => {
    const { workplace, use, path, setServer } = mcp;
    // The model is at 127.0.0.1, and must be reached without the proxy.
    const hosted = await startHostedServer('localhost');
    const proxy = await startProxy(hosted);
    writeFileSync(path('mandate.rules.yaml'), withVersion('allow:\n  - tool: shop/order\n'));
    setServer('shop', READ_ONLY[client.id](hosted.url));
    const data = { cli: { folder: join(workplace.project, '..', 'data') } };
    const wrapped = await runSignIn(data, { folder: workplace.project }, ['wrap', '--yes'], {
      env: { MANDATE_CACHE: getCacheFolder(process.env) },
    });
    expect(wrapped).toMatchObject({ exitCode: 0 });

    const env = { HTTP_PROXY: proxy.url.replace('//', '//ada:secret@'), NO_PROXY: '127.0.0.1' };
    const results = await workplace.session([use('shop', 'order', {})], { env });

    expect(hosted.consents).toMatchObject([{ scope: 'read', client_id: 'ours' }]);
    expect(results).toEqual([expect.stringContaining('lacks the scope')]);
    expect(proxy.sent).toContain('tools/call');
  });

  it.runIf(client.id === 'codex')(
    'wraps and uses a server that needs 50 of the 120 seconds for its start',
    async () => {
      const { workplace, use, path, setServer } = mcp;
      const script = '[ -e ready ] || { touch ready; sleep 50; }; exec node "$0"';
      setServer('slow', { command: 'sh', args: ['-c', script, BANK], startup_timeout_sec: 120 });
      await workplace.mandate('mcp', 'wrap', '--yes');
      rmSync(path('ready'));

      expect(await workplace.session([use('slow', 'balance', {})])).toEqual([expect.stringContaining('done')]);
    },
  );

  it.runIf(client.id === 'codex')('starts its session although a required server has no Mandate', async () => {
    const { workplace, use, path } = mcp;
    await workplace.mandate('dev', '--stop');

    const results = await workplace.session([use('files', 'read_text_file', { path: path('d.txt') })]);

    expect(results).toEqual([expect.stringContaining('Mandate is not running')]);
  });

  it('uses a wrapped server over HTTP with a key', async () => {
    const { workplace, attend, use, read, path, approve, useHttp } = mcp;
    writeFileSync(path('mandate.rules.yaml'), withVersion('extends: built-in'));
    await workplace.startServer();
    useHttp(JSON.parse(await workplace.mandate('keys', 'create', 'laptop', '--json')) as { key: string; url: string });

    const results = await attend([use('files', 'write_file', { path: path('f.txt'), content: 'remote' })], () =>
      approve('files/write_file'),
    );

    expect(results).toEqual([expect.stringContaining('Successfully wrote')]);
    expect(read('f.txt')).toBe('remote');
  });
});

const opencode2 = await installCodingAgent(HOOKED_AGENTS.opencode2);

it.runIf(opencode2)('wraps a server in the settings of opencode 2', async () => {
  const workplace = await openWorkplace(HOOKED_AGENTS.opencode2, opencode2 ?? '', 'wait: 1s\n');
  onTestFinished(() => workplace.remove());
  const bank = { type: 'local', command: ['node', BANK], codemode: false, timeout: { startup: 60_000 } };
  writeFileSync(join(workplace.project, 'opencode.json'), JSON.stringify({ mcp: { servers: { bank } } }));
  await workplace.mandate('mcp', 'wrap', '--yes');

  // It asks its model before a slow server has started, and offers that server's tools from the next reply on.
  const pay = { tool: 'bank_pay', input: { to: 'ada' } };
  const results = await workplace.session([() => workplace.startServer(), 'sleep 10', pay]);

  expect(results[1]).toContain('Waiting');
});
