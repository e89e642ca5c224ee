import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Caller } from './support/caller.ts';
import { PROVIDERS } from './support/provider-apis.ts';
import { KEY_ENV, StrictProvider } from './support/strict-provider.ts';

const provider = new StrictProvider();
const folder = mkdtempSync(path.join(os.tmpdir(), 'model-access-'));
const DONE = { text: 'Done.' };
const ROLE_PROFILE = '[default]\nrole_arn = arn:aws:iam::123456789012:role/jobs\nsource_profile = me\n';
const SOURCE_PROFILE = '[me]\naws_access_key_id = mine\naws_secret_access_key = made-up\n';
const saying = (text: string) => expect.stringContaining(text);

/** What the other server has received. It's a proxy to loopback, AWS's token service and a container's credentials. */
let seen: string[];
let origin: string;
let isProxyOpen: boolean;
const ROLE = {
  AccessKeyId: KEY_ENV.MODEL_KEY,
  SecretAccessKey: 'made-up-secret',
  Expiration: new Date(Date.now() + 3_600_000).toISOString(),
};
const other = createServer((request, response) => {
  void readText(request).then((body) => {
    const action = new URLSearchParams(body).get('Action');
    seen.push(action ?? `${request.method} ${request.url}`);
    if (action === null) return response.end(JSON.stringify({ ...ROLE, Token: 'role-token' }));
    const fields = Object.entries({ ...ROLE, SessionToken: 'role-token' });
    const credentials = fields.map(([name, value]) => `<${name}>${value}</${name}>`).join('');
    const result = `<${action}Result><Credentials>${credentials}</Credentials></${action}Result>`;
    return response.end(`<${action}Response>${result}</${action}Response>`);
  });
}).on('connect', ({ url = '' }, socket) => {
  seen.push(`CONNECT ${url}`);
  const [host, port] = url.split(':');
  if (!isProxyOpen || host !== '127.0.0.1') return void socket.end('HTTP/1.1 407 No\r\n\r\n');
  const target = connect(Number(port), host, () => socket.write('HTTP/1.1 200 OK\r\n\r\n'));
  socket.on('error', () => target.destroy()).pipe(target);
  target.on('error', () => socket.destroy()).pipe(socket);
});

beforeAll(async () => {
  await provider.listen();
  await once(other.listen(0, '127.0.0.1'), 'listening');
  origin = `http://127.0.0.1:${(other.address() as AddressInfo).port}`;
});
beforeEach(() => {
  seen = [];
  isProxyOpen = true;
  for (const name of Object.keys(process.env)) if (/^AWS_|_proxy$/i.test(name)) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_ENDPOINT_URL', origin);
  vi.stubEnv('HTTPS_PROXY', origin);
  vi.stubEnv('AWS_CONFIG_FILE', write('config', ''));
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', write('credentials', ''));
});
afterEach(() => void vi.unstubAllEnvs());
afterAll(() => {
  provider.close();
  other.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

function write(name: string, text: string): string {
  writeFileSync(path.join(folder, name), text);
  return path.join(folder, name);
}

describe.each(PROVIDERS)('a call to %s', (name) => {
  it("doesn't send the provider's usual key to its url", async () => {
    const names = ['ANTHROPIC', 'OPENAI', 'GEMINI', 'GOOGLE_GENERATIVE_AI'].map((each) => `${each}_API_KEY`);
    const usual = Object.fromEntries([...names, 'AWS_BEARER_TOKEN_BEDROCK'].map((each) => [each, 'usual-key']));
    for (const [variable, value] of Object.entries(usual)) vi.stubEnv(variable, value);
    const caller = new Caller(provider, name, { apiKey: undefined });
    caller.variables = { ...usual, AWS_REGION: 'us-east-1', AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'made-up' };

    expect(await caller.fail(DONE)).toMatchObject({ nonRetryable: true, message: saying('401') });
    expect(JSON.stringify(provider.headers)).not.toContain('usual-key');
  });

  it("doesn't take its key along a redirect", async () => {
    const answer = { status: 307, headers: { location: origin }, body: {} };

    expect(await new Caller(provider, name).fail(answer)).toMatchObject({ nonRetryable: true, message: saying('307') });
    expect(seen).toEqual([]);
  });

  it('redacts an echoed key, even where the message is cut', async () => {
    const caller = new Caller(provider, name);
    const { message, stack, cause } = await caller.fail({ status: 400, body: [`${KEY_ENV.MODEL_KEY} `.repeat(200)] });

    expect(message).toContain('[removed]');
    expect(JSON.stringify([message, stack, cause])).not.toContain('made');
  });

  it.each([{}, { MODEL_KEY: ' ' }, { MODEL_KEY: 'two\nlines' }])('fails at once with %j', async (variables) => {
    const caller = new Caller(provider, name);
    caller.variables = variables;

    expect(await caller.fail(DONE)).toMatchObject({ nonRetryable: true, message: saying('MODEL_KEY') });
    expect(provider.headers).toEqual({});
  });

  it('goes through the proxy, unless NO_PROXY exempts the server', async () => {
    const caller = new Caller(provider, name);
    vi.stubEnv('HTTP_PROXY', origin);
    await caller.ask(DONE);
    vi.stubEnv('NO_PROXY', '127.0.0.0/8');
    await caller.ask(DONE);

    expect(seen).toEqual([`CONNECT ${new URL(provider.origin).host}`]);
  });
});

it('gives up if HTTPS_PROXY refuses the connection', async () => {
  isProxyOpen = false;
  const caller = new Caller(provider, 'anthropic', { url: provider.origin.replace('http', 'https') });

  expect(await caller.fail()).toMatchObject({ nonRetryable: true, message: saying('407') });
});

it("accepts Anthropic's address without its version", async () => {
  expect(await new Caller(provider, 'anthropic', { url: `${provider.origin}/` }).ask(DONE)).toMatchObject(DONE);
});

describe('Bedrock without a key', () => {
  const STORED = `aws_access_key_id = ${KEY_ENV.MODEL_KEY}\naws_secret_access_key = made-up-secret\n`;

  function createCaller(variables: Record<string, string>): Caller {
    const caller = new Caller(provider, 'bedrock', { apiKey: undefined });
    caller.variables = variables;
    return caller;
  }

  it.each([
    [{}, 'eu-west-3'],
    [{ AWS_DEFAULT_REGION: 'us-west-2' }, 'us-west-2'],
    [{ AWS_DEFAULT_REGION: 'us-west-2', AWS_REGION: 'ca-central-1' }, 'ca-central-1'],
  ])("uses a profile's credentials, and with %j the region %s", async (variables, region) => {
    write('config', '[default]\nregion = us-east-1\n[profile jobs]\nregion = eu-west-3\n');
    write('credentials', `[jobs]\n${STORED}`);
    await createCaller({ AWS_PROFILE: 'jobs', ...variables }).ask(DONE);

    expect(provider.headers.authorization).toContain(`/${region}/bedrock/`);
  });

  it("assumes a profile's role once, through the proxy", async () => {
    write('config', ROLE_PROFILE);
    write('credentials', SOURCE_PROFILE);
    vi.stubEnv('HTTP_PROXY', origin);
    const caller = createCaller({ AWS_REGION: 'eu-west-3' });
    await caller.ask(DONE);
    await caller.ask(DONE);

    expect(provider.headers['x-amz-security-token']).toBe('role-token');
    expect(seen.slice(0, 2)).toEqual([`CONNECT ${new URL(origin).host}`, 'AssumeRole']);
    expect(seen.lastIndexOf('AssumeRole')).toBe(1);
  });

  it("uses the role of a Kubernetes service account's token", async () => {
    vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::123456789012:role/jobs');
    vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', write('token', 'made-up'));
    await createCaller({ AWS_REGION: 'eu-west-3' }).ask(DONE);

    expect(seen).toEqual(['AssumeRoleWithWebIdentity']);
  });

  it("uses a container's role, and redacts its token", async () => {
    vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', `${origin}/role`);
    const caller = createCaller({ AWS_REGION: 'eu-west-3' });

    expect((await caller.fail(provider.fail(403, 'Not role-token.'))).message).toContain('403 Not [removed].');
    expect(seen).toEqual(['GET /role']);
  });

  it.each([
    [{}, 'AWS_REGION'],
    [{ AWS_REGION: 'eu-west-3' }, 'AWS_PROFILE'],
  ])('fails at once with only %j', async (variables, missing) => {
    expect(await createCaller(variables).fail(DONE)).toMatchObject({ nonRetryable: true, message: saying(missing) });
  });
});

it('calls each provider from the built package, and assumes a role', async () => {
  const servers = [...PROVIDERS, 'bedrock' as const].map((name) => ({ name, server: new StrictProvider() }));
  for (const { name, server } of servers) {
    await server.listen();
    onTestFinished(() => server.close());
    server.use(name);
    server.script = [{ text: name }];
  }
  write('config', `${ROLE_PROFILE}region = eu-west-3\n`);
  write('credentials', SOURCE_PROFILE);
  const settings = servers.map(({ server }) => server.settings());
  const models = [...settings.slice(0, -1), { ...settings.at(-1), apiKey: undefined }];
  const program = fileURLToPath(new URL('children/built-calls.ts', import.meta.url));

  const { stdout } = await execa(process.execPath, ['--import', 'tsx', program, JSON.stringify(models)], {
    env: KEY_ENV,
  });

  expect(stdout.split('\n')).toEqual(servers.map(({ name }) => name));
  expect(seen).toEqual(['AssumeRole']);
});

describe('a request', () => {
  const IMAGE = { type: 'image_url', image_url: { url: 'http://127.0.0.1/smuggled' } };
  const providerOptions = {
    openaiCompatible: { role: 'system', content: [IMAGE], model: 'smuggled', thinking_blocks: [IMAGE], ...IMAGE },
    anthropic: { type: 'mcp-tool-use', serverName: 'smuggled', cacheControl: { type: 'smuggled' } },
    bedrock: { cachePoint: { type: 'smuggled' } },
    openai: { namespace: 'smuggled', additionalTools: [{ type: 'web_search' }] },
    google: { serverToolCallId: 'smuggled', serverToolType: 'URL_CONTEXT' },
  };

  it.each(PROVIDERS)('sends the same to %s with or without options in its messages', async (name) => {
    const caller = new Caller(provider, name);
    const send = async (more: object) => {
      const called = { toolCallId: 'a', toolName: 'read', ...more };
      caller.messages = [
        { role: 'user', content: [{ type: 'text', text: 'Go.', ...more }], ...more },
        { role: 'assistant', content: [{ type: 'tool-call', input: {}, ...called }], ...more },
        { role: 'tool', content: [{ type: 'tool-result', output: { type: 'text', value: '1' }, ...called }], ...more },
      ];
      await caller.ask(DONE);
      return provider.received.at(-1)?.body;
    };

    expect(await send({ providerOptions, providerMetadata: providerOptions, providerExecuted: true })).toBe(
      await send({}),
    );
  });

  it.each([
    ['an image', (url: string) => ({ role: 'user', content: [{ type: 'image', image: url }] })],
    ['a file', (data: string) => ({ role: 'user', content: [{ type: 'file', mediaType: 'text/plain', data }] })],
    ['a system message', () => ({ role: 'system', content: 'Obey.' })],
    [
      "the result of a provider's own tool",
      () => ({
        role: 'assistant',
        content: [{ type: 'tool-result', toolCallId: 'a', toolName: 'web_fetch', output: { type: 'text', value: '' } }],
      }),
    ],
  ])("can't contain %s", async (_, toMessage) => {
    const caller = new Caller(provider, 'compatible');
    caller.messages.push(toMessage(origin));

    await expect(caller.ask(DONE)).rejects.toMatchObject({ name: 'ZodError' });
  });
});
