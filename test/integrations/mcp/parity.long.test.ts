import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Client, type JSONRPCMessage } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
import { afterAll, beforeAll, expect, inject, it } from 'vitest';
import { GATEWAY_CHECK } from '../../../src/contract/mcp.ts';
import { quoteForShell } from '../../../src/values/plain-text.ts';
import { built } from '../../cli/support/built.ts';
import { until } from '../../support/until.ts';
import { listenForTest } from './support/conformant.ts';
import { McpWorld } from './support/mcp-world.ts';
import { installPlaywrightServer, installRealServers } from './support/real-servers.ts';

const [servers, playwright] = await Promise.all([installRealServers(), installPlaywrightServer()]);
const PATIENT = { timeout: 240_000 };
const FORM = `<title>Order</title><input id="name" aria-label="Name" oninput="order.disabled = false">
<button id="order" disabled onclick="document.title = 'Ordered by ' + document.all.name.value">Order</button>`;

interface Job {
  readonly client: Client;
  readonly folder: string;
  /** Returns the result as JSON. */
  readonly call: (name: string, input?: Record<string, unknown>) => Promise<string>;
  /** Forgets the messages so far, whose number depends on timing. */
  readonly forget: () => void;
}

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
  await world.start();
});
afterAll(() => world.remove());

/** Does a job directly and through the relay, and expects the client to receive the same messages. */
async function compare(
  args: readonly string[],
  job: (job: Job) => Promise<void>,
  normalize = (text: string): string => text,
): Promise<void> {
  // Otherwise a retry after an error would need approval.
  const project = world.addProject('allow:\n  - { tool: real/*, irreversible: false }\n');
  const folder = join(project.folder, 'work');
  const env = {
    PATH: process.env['PATH'] ?? '',
    HOME: folder,
    AWS_PROFILE: 'staging',
    MEMORY_FILE_PATH: join(folder, 'memory.jsonl'),
  };
  const record = async (words: readonly string[], more = {}): Promise<unknown[]> => {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder);
    const capabilities = { roots: {}, sampling: {}, elicitation: { form: {} } };
    const client = new Client({ name: 'claude-code', version: '1' }, { capabilities });
    client.setRequestHandler('roots/list', () => ({ roots: [{ uri: pathToFileURL(folder).href }] }));
    client.setRequestHandler('sampling/createMessage', () => ({
      model: 'm',
      role: 'assistant',
      content: { type: 'text', text: 'Sampled' },
    }));
    client.setRequestHandler('elicitation/create', () => ({ action: 'accept', content: { name: 'Ada' } }));
    const transport = new StdioClientTransport({
      command: process.execPath,
      args: [...words],
      cwd: project.folder,
      env: { ...env, ...more },
      stderr: 'ignore',
    });
    let received: JSONRPCMessage[] = [];
    // oxlint-disable-next-line unicorn/prefer-add-event-listener
    transport.onmessage = (message) => received.push(message);
    try {
      await client.connect(transport, PATIENT);
      const call = async (name: string, input = {}): Promise<string> =>
        JSON.stringify(await client.callTool({ name, arguments: input }, PATIENT));
      await job({ client, folder, call, forget: () => (received = []) });
    } finally {
      await client.close();
    }
    // Servers ask for roots, log and announce lists on their own timers, and so does Mandate with its progress.
    const isTimed = (text: string): boolean =>
      /"method":"(?:roots\/list|notifications\/(?:message|\w+\/list_changed))"|Waiting for Mandate/.test(text);
    const texts = received.map((message) =>
      JSON.stringify('method' in message ? { ...message, id: undefined } : message),
    );
    return texts
      .filter((text) => !isTimed(text))
      .map((text) => JSON.parse(normalize(text.replace(`,${JSON.stringify(GATEWAY_CHECK)}`, ''))));
  };

  const direct = await record(args);
  const command = [process.execPath, ...args].map(quoteForShell).join(' ');
  const relayed = await record([await built(), 'mcp', '--no-start', '--name', 'real', '--for', command], {
    MANDATE_DATA: world.cli.folder,
  });

  expect(direct.length).toBeGreaterThan(5);
  expect(relayed).toEqual(direct);
}

it('edits files in the roots of the client', () =>
  compare(
    [servers.filesystem],
    async ({ client, folder, call, forget }) => {
      await until('the roots', async () => (await call('list_allowed_directories')).includes(folder));
      forget();
      const [path, destination] = [join(folder, 'a.txt'), join(folder, 'new', 'b.txt')];
      writeFileSync(join(folder, 'a.png'), Buffer.alloc(300_000, 7));
      await client.listTools();
      for (const _ of [1, 2]) await call('write_file', { path, content: 'Grüße\r\n\u2028one' });
      await call('edit_file', { path, edits: [{ oldText: 'one', newText: 'two' }] });
      expect(await call('move_file', { source: path, destination })).toContain('"isError":true');
      await call('create_directory', { path: join(folder, 'new') });
      await call('move_file', { source: path, destination });
      expect(await call('read_text_file', { path: destination })).toContain('two');
      await call('read_media_file', { path: join(folder, 'a.png') });
      await call('write_file', { path: 7 });
    },
    (text) => text.replace(/"id":\d+/, '"id":0'),
  ));

it('keeps a server behind /mcp/NAME to the folders in its settings, whatever the roots of a client are', async () => {
  const project = world.addProject();
  for (const name of ['open', 'closed']) project.write(`${name}/a.txt`, `In ${name}`);
  const args = [servers.filesystem, join(project.folder, 'open')];
  project.write('.mcp.json', JSON.stringify({ mcpServers: { files: { command: process.execPath, args } } }));
  expect(await project.run(['mcp', 'wrap', '--yes'])).toMatchObject({ exitCode: 0 });
  const key = await project.createKey('reader');
  const session = await project.connectOverHttp('/mcp/files', key, { capabilities: { roots: { listChanged: true } } });
  let asked = 0;
  session.client.setRequestHandler('roots/list', () => {
    asked += 1;
    return { roots: [{ uri: pathToFileURL(project.folder).href }] };
  });
  const read = async (name: string): Promise<string> =>
    (await session.call('read_text_file', { path: join(project.folder, name, 'a.txt') })).text;

  await until('answered questions about the roots', async () => {
    await session.client.notification({ method: 'notifications/roots/list_changed' });
    await read('open');
    return asked > 2;
  });

  expect(await read('open')).toBe('In open');
  expect(await read('closed')).toEqual(expect.stringContaining('Access denied'));
});

it('builds a graph in the file that a variable of the client names', () =>
  compare([servers.memory], async ({ client, call }) => {
    await client.listTools();
    const entities = ['Ada', 'Bo'].map((name) => ({ name, entityType: 'person', observations: [] }));
    await call('create_entities', { entities });
    await call('create_relations', { relations: [{ from: 'Ada', to: 'Bo', relationType: 'knows' }] });
    for (const entityName of ['Cy', 'Cy', 'Ada'])
      await call('add_observations', { observations: [{ entityName, contents: ['postgres:16'] }] });
    await call('delete_entities', { entityNames: ['Bo'] });
    expect(await call('read_graph')).toContain('postgres:16');
  }));

it('uses sampling, elicitation, progress, resources and prompts', () =>
  compare(
    [servers.everything],
    async ({ client, call, forget }) => {
      await until('all tools', async () =>
        JSON.stringify(await client.listTools()).includes('trigger-sampling-request'),
      );
      forget();
      await client.listTools();
      expect(await call('get-env')).toContain('staging');
      expect(await call('trigger-sampling-request', { prompt: 'Hello' })).toContain('Sampled');
      expect(await call('trigger-elicitation-request')).toContain('Ada');
      await call('get-tiny-image');
      await call('get-structured-content', { location: 'Chicago' });
      const long = { name: 'trigger-long-running-operation', arguments: { duration: 0.2, steps: 2 } };
      await client.callTool(long, { ...PATIENT, onprogress: () => undefined });
      const { resources } = await client.listResources();
      await client.readResource({ uri: resources[0]?.uri ?? '' });
      await client.getPrompt({ name: 'simple-prompt' });
      await client.complete({
        ref: { type: 'ref/prompt', name: 'completable-prompt' },
        argument: { name: 'department', value: 'En' },
      });
      await client.ping();
    },
    (text) => text.replaceAll(/"(id|progressToken)":\d+/g, '"$1":0'),
  ));

it.runIf(inject('chromium') !== '')('clicks a button in Chromium again after it was disabled', async () => {
  const { url } = await listenForTest((_, response) => response.setHeader('Content-Type', 'text/html').end(FORM));
  const options = [
    '--headless',
    '--isolated',
    '--no-sandbox',
    '--executable-path',
    inject('chromium'),
    '--snapshot-mode',
    'none',
  ];
  await compare(
    [playwright, ...options, '--timeout-action', '10000'],
    async ({ client, call }) => {
      await client.listTools();
      await call('browser_navigate', { url });
      const click = (): Promise<string> => call('browser_click', { element: 'Order', target: '#order' });
      expect(await click()).toMatch(/Timeout.*"isError":true/);
      await call('browser_type', { element: 'Name', target: '#name', text: 'Ada' });
      expect(await click()).not.toContain('"isError":true');
      expect(await call('browser_evaluate', { function: '() => document.title' })).toContain('Ordered by Ada');
      await call('browser_close');
    },
    // The log of a timeout counts its attempts.
    (text) => text.replace(/Call log:(?:[^"\\]|\\.)*/, ''),
  );
});

it('judges a file anew that has changed since its approval', async () => {
  const project = world.addProject(`facts:
  ticket: { fetch: files/read_text_file, with: { path: input.path } }
deny:
  - { tool: files/write_file, when: context.ticket.status != "open", because: the ticket is closed }
`);
  const path = join(project.folder, 'ticket-7.json');
  writeFileSync(path, '{"status": "open"}');
  const files = await project.connect(['--name', 'files', '--for', `node '${servers.filesystem}' .`]);
  const waiting = files.call('write_file', { path, content: '{}' });
  await world.findRequest('write_file');

  writeFileSync(path, '{"status": "closed"}');
  await world.decide('write_file');

  expect((await waiting).text).toContain('the ticket is closed');
  expect(project.read('ticket-7.json')).toBe('{"status": "closed"}');
});

it('keeps three parallel refunds within the two items of their order', async () => {
  const project = world.addProject(`facts:
  order: { fetch: open_nodes, with: { names: ['input.observations[0].entityName'] } }
allow:
  - tool: create_entities
  - { tool: add_observations, when: 'size(context.order.entities[0].observations) < 2' }
deny:
  - { tool: add_observations, when: 'size(context.order.entities[0].observations) >= 2', because: all is refunded }
`);
  const env = { MEMORY_FILE_PATH: join(project.folder, 'orders.jsonl') };
  const orders = await project.connect(['--name', 'orders', '--for', `node '${servers.memory}'`], env);
  await orders.call('create_entities', { entities: [{ name: 'A-3', entityType: 'order', observations: [] }] });

  const answers = await Promise.all(
    [1, 2, 3].map((item) =>
      orders.call('add_observations', { observations: [{ entityName: 'A-3', contents: [`refund ${item}`] }] }),
    ),
  );

  expect(answers.filter(({ text }) => text.includes('all is refunded'))).toHaveLength(1);
  expect(project.read('orders.jsonl')?.match(/refund \d/g)).toHaveLength(2);
});
