import { describe, expect, it } from 'vitest';
import type { McpEntry } from '../../../src/integrations/adapters/shared/mcp.ts';
import { CLIENT_FORMATS, wrapEntry, type ClientFormat } from '../../../src/cli/mcp/clients.ts';
import { listReadyLines } from '../../../src/cli/mcp/ready-lines.ts';
import { readEntries, writeEntry } from '../../../src/cli/mcp/settings-file.ts';
import { resolveServer } from '../../../src/config/mcp/wrapped.ts';
import type { Launch } from '../../../src/contract/mcp.ts';
import { explainNoSignIn } from '../../../src/integrations/mcp/oauth/stored-auth.ts';
import { Upstream } from '../../../src/integrations/mcp/upstream.ts';

const URL = 'https://shop.example/mcp';
const [JSON_URL, TOML_URL] = [`"url": "${URL}"`, `url = "${URL}"\n`];

/** Reads the fields of a server from the text of a client's file, because parsed objects differ from literals. */
function translate(client: string, fields: string): { launch: Launch; wrapped: McpEntry } {
  const format = CLIENT_FORMATS.find((each) => each.client === client) as ClientFormat;
  const {
    files: [file = ''],
    field,
  } = format;
  const text = file.endsWith('.toml') ? `[${field}.shop]\n${fields}` : `{ "${field}": { "shop": { ${fields} } } }`;
  const entry = readEntries({ file, field }, text).get('shop') ?? {};
  const launch = format.read(entry);
  return { launch, wrapped: wrapEntry(format, entry, launch, { words: ['mandate', 'mcp'], env: {} }) };
}

describe('the entry of a server', () => {
  it.each([
    ['claude', `${JSON_URL}, "oauth": { "scopes": "read" }`, { scope: 'read' }],
    [
      'claude',
      `${JSON_URL}, "oauth": { "clientId": "a", "callbackPort": 8080 }`,
      { clientId: 'a', redirectUrl: 'http://localhost:8080/callback' },
    ],
    ['claude', `${JSON_URL}, "oauth": {}`, undefined],
    [
      'codex',
      `${TOML_URL}scopes = ["read", "list"]\noauth_resource = "api://shop"`,
      { scope: 'read list', resource: 'api://shop' },
    ],
    [
      'codex',
      `${TOML_URL}[mcp_servers.shop.oauth]\nclient_id = "a"\nclient_secret = "b"\ncallback_port = 81`,
      { clientId: 'a', clientSecret: 'b', redirectUrl: 'http://127.0.0.1:81/callback' },
    ],
    [
      'gemini',
      `"httpUrl": "${URL}", "oauth": { "enabled": true, "clientId": "$ID", "scopes": ["read"] }`,
      { clientId: '${ID}', scope: 'read', redirectUrl: 'http://localhost:0/oauth/callback' },
    ],
    ['gemini', `${JSON_URL}, "oauth": { "enabled": false }`, false],
    [
      'opencode',
      `${JSON_URL}, "oauth": { "clientId": "{env:ID}", "scope": "read" }`,
      { clientId: '${ID:-}', scope: 'read', redirectUrl: 'http://127.0.0.1:19876/mcp/oauth/callback' },
    ],
    [
      'opencode',
      `${JSON_URL}, "oauth": { "client_id": "a", "redirect_uri": "http://localhost:81/x" }`,
      { clientId: 'a', redirectUrl: 'http://localhost:81/x' },
    ],
    ['opencode', `${JSON_URL}, "oauth": false`, false],
    ['cursor', `${JSON_URL}, "auth": { "scopes": ["read"] }`, { scope: 'read' }],
    ['vscode', `${JSON_URL}, "oauth": { "clientId": "a" }`, { clientId: 'a', redirectUrl: 'http://127.0.0.1:33418/' }],
  ])('of %s with %s keeps its sign-in', (client, fields, oauth) => {
    const { launch, wrapped } = translate(client, fields);

    expect(launch).toEqual({ url: URL, headers: {}, isSse: false, oauth });
    expect(Object.keys(wrapped).filter((field) => /auth|scopes|url/i.test(field))).toEqual([]);
    expect(explainNoSignIn({ id: '', name: 'shop', launch, baseEnv: {} }) === undefined).toBe(oauth !== false);
  });

  it.each([
    ['claude', `${JSON_URL}, "headersHelper": "./token.sh"`, 'headersHelper'],
    ['claude', `${JSON_URL}, "oauth": { "authServerMetadataUrl": "${URL}" }`, 'oauth.authServerMetadataUrl'],
    ['claude', `${JSON_URL}, "type": "ws"`, 'type'],
    ['claude', `${JSON_URL}, "headers": { "X-Key": "\${ANTHROPIC_API_KEY}" }`, 'headers has ANTHROPIC_API_KEY'],
    ['claude', '"command": "x", "fieldOfTomorrow": 1, "oauth": { "scopes": "read" }', 'fields fieldOfTomorrow, oauth'],
    ['codex', `${TOML_URL}auth = "chatgpt"`, 'auth'],
    ['codex', `${TOML_URL}scopes = []`, 'scopes'],
    ['codex', `${TOML_URL}oauth = { callback_url = "https://box.example/back" }`, 'oauth.callback_url'],
    ['codex', 'command = "x"\nenvironment_id = "cloud"', 'environment_id'],
    ['codex', 'command = "x"\nenv_vars = [{ name = "A", source = "remote" }]', 'env_vars'],
    ['gemini', `${JSON_URL}, "authProviderType": "google_credentials"`, 'authProviderType'],
    ['gemini', `${JSON_URL}, "oauth": { "tokenUrl": "${URL}", "audiences": ["a"] }`, 'oauth.tokenUrl, oauth.audiences'],
    ['opencode', `${JSON_URL}, "oauth": { "auth_server_metadata_url": "${URL}" }`, 'oauth.auth_server_metadata_url'],
    ['opencode', `${JSON_URL}, "headers": { "X-Key": "{file:key.txt}" }`, 'headers'],
    ['cursor', `${JSON_URL}, "auth": { "CLIENT_ID": "a" }`, 'auth.CLIENT_ID'],
    ['vscode', '"url": "unix:///tmp/shop.sock"', 'url'],
    ['vscode', '"command": "x", "sandboxEnabled": true', 'sandboxEnabled'],
    ['vscode', '"command": "x", "dev": { "debug": { "type": "node" } }', 'dev.debug'],
  ])('of %s with %s is refused because of %s', (client, fields, named) => {
    expect(() => translate(client, fields)).toThrow(named);
  });

  it.each([
    [
      'claude',
      '"command": "x", "type": "stdio", "alwaysLoad": true, "tools": ["a"]',
      { alwaysLoad: true, tools: ['a'] },
    ],
    ['claude', `${JSON_URL}, "env": {}, "description": "Ours"`, { description: 'Ours' }],
    [
      'codex',
      'command = "x"\nenabled_tools = []\ntools.pay.approval_mode = "prompt"\nrequired = false',
      { enabled_tools: [], tools: { pay: { approval_mode: 'prompt' } }, required: false },
    ],
    ['codex', 'command = "x"\nenv_vars = ["A", { name = "B" }]', { env_vars: ['A', 'B'] }],
    ['codex', TOML_URL, { env_vars: expect.arrayContaining(['HTTPS_PROXY', 'no_proxy', 'NODE_EXTRA_CA_CERTS']) }],
    ['gemini', `${JSON_URL}, "excludeTools": ["a"]`, { excludeTools: ['a'], env: { HTTPS_PROXY: '${HTTPS_PROXY}' } }],
    ['opencode', '"type": "local", "command": ["x"], "codemode": false', { codemode: false }],
    ['vscode', '"command": "x", "env": { "A": null }, "dev": { "watch": "*.ts" }', { dev: { watch: '*.ts' } }],
  ])('of %s with %s leaves to the client what it applies itself', (client, fields, kept) => {
    expect(translate(client, fields).wrapped).toMatchObject(kept);
  });

  it.each([
    ['claude', '"command": "x", "timeout": 30000', 45, 30],
    ['codex', 'command = "x"\nstartup_timeout_sec = 120\ntool_timeout_sec = 90', 120, 90],
    ['codex', `${TOML_URL}startup_timeout_ms = 120000`, 120, undefined],
    ['gemini', '"command": "x", "timeout": 120000', 120, 120],
    ['opencode', '"command": ["x"], "timeout": 120000', 120, undefined],
    ['opencode', '"command": ["x"], "timeout": { "startup": 120000, "catalog": 1 }', 120, undefined],
  ])('of %s with %s may start for %i seconds', (client, fields, startSeconds, callSeconds) => {
    const server = resolveServer({ name: 'shop', ...translate(client, fields) }, '/shop', {});
    const upstream = new Upstream({ server, folder: '', dataFolder: '', onPacket: () => undefined });

    expect(upstream.startSeconds).toEqual(startSeconds);
    expect(server.launch.callSeconds).toEqual(callSeconds);
  });

  it.each([
    ['codex', 'command = "sh"\nargs = ["${A:-none}"]', '${A:-none}'],
    ['opencode', '"command": ["sh", "${A} {env:A}"]', '${A} set'],
    ['claude', '"command": "sh", "args": ["${A:-none}"]', 'set'],
  ])('of %s with %s gets the variables that its client would insert', (client, fields, argument) => {
    const { launch } = resolveServer({ name: 'shop', ...translate(client, fields) }, '/shop', { A: 'set' });

    expect(launch).toMatchObject({ args: [argument] });
  });

  it('is found and replaced in the settings of opencode 2, beside one of version 1', () => {
    const place = { file: 'opencode.json', field: 'mcp' };
    const [old, shop, changed] = ['old', 'shop', 'changed'].map((name) => ({ type: 'local', command: [name] }));
    const text = JSON.stringify({ mcp: { old, timeout: { startup: 1 }, servers: { shop } } });

    expect(Object.fromEntries(readEntries(place, text))).toEqual({ old, shop });
    expect(
      JSON.parse(['old', 'shop', 'added'].reduce((rest, name) => writeEntry(place, rest, name, changed), text)),
    ).toEqual({
      mcp: { old: changed, timeout: { startup: 1 }, servers: { shop: changed, added: changed } },
    });
  });
});

describe('ready-made lines', () => {
  it.each([
    [
      'npx @playwright/mcp@latest',
      'browser_navigate browser_click browser_evaluate',
      ['browser_navigate', 'browser_click'],
    ],
    ['uvx mcp-server-git --repository .', 'git_add git_commit git_reset git_checkout', ['git_add git_commit']],
    ['docker run -i mcp/memory', 'create_entities delete_entities', ['create_entities']],
    ['uvx mcp-server-sqlite', 'read_query write_query', ['read_query']],
    ['uvx postgres-mcp --access-mode=unrestricted', 'list_schemas execute_sql', ['list_schemas']],
    ['uvx postgres-mcp --access-mode restricted', 'execute_sql', ['execute_sql']],
    ['npx @modelcontextprotocol/server-postgres', 'query', []],
    ['npx our-mcp-server-github', 'git_commit', []],
  ])('for %s with the tools %s are %j', (command, tools, lines) => {
    const [program = '', ...args] = command.split(' ');

    expect(
      listReadyLines({ command: program, args, env: {} }, tools.split(' ')).map((line) => line.tools.join(' ')),
    ).toEqual(lines);
  });
});
