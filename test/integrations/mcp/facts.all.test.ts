import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { findRunningHookServer, postToServer } from '../../../src/integrations/hook/hook-server.ts';
import { readAddress } from '../../../src/config/mcp/files.ts';
import { saveWrappedFile } from '../../../src/config/mcp/wrapped.ts';
import { until } from '../../support/until.ts';
import { listenForTest, startConformant } from './support/conformant.ts';
import { McpWorld, type Project, type Session } from './support/mcp-world.ts';
import { withVersion } from '../../support/with-version.ts';

const SHOP = fileURLToPath(new URL('fixtures/shop.mjs', import.meta.url));
const FOR_SHOP = ['--name', 'shop', '--for', `'${process.execPath}' '${SHOP}'`];

const FACTS = `version: 2
extends: built-in
facts:
  order: { fetch: shop/get_order, with: { id: input.order } }
`;
const RULES = `${FACTS}deny:
  - tool: shop/refund
    when: has(context.order) && input.amount + context.order.refunded > context.order.total
    because: that is more than the order cost
allow:
  - { tool: shop/refund, when: input.amount <= 100 }
  - tool: shop/note
ask:
  - { tool: shop/refund, editable: [amount, order], show: { Customer: context.order.customer } }
`;
const UNMARKED = `facts: { state: { fetch: peek } }
allow: [{ tool: peek }, { tool: note, when: context.state == "Done" }]
`;
const ORDER = { total: 100, refunded: 0, customer: 'Mia', address: 'Elm Street 5' };

const saying = (text: string, isError = false): object => ({ text: expect.stringContaining(text), isError });
const TOO_MUCH = saying('that is more than the order cost', true);
const NOT_FETCHED = saying('the fact "order" (line 4 of the rules) could not be fetched', true);
const FINAL = { text: expect.stringMatching(/^(?!.*later).*Do not repeat the call/), isError: true };

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open({ MANDATE_CONFIG: fileURLToPath(new URL('fixtures/vault.yaml', import.meta.url)) });
  await world.start();
});
afterAll(() => world.remove());

interface Shop extends Session {
  readonly project: Project;
  save(id: string, order?: object): void;
  refund(order: string, amount: number, more?: object): ReturnType<Session['call']>;
  listRefunds(): string[];
}

async function openShop(rules = RULES, project = world.addProject(rules)): Promise<Shop> {
  const session = await project.connect(FOR_SHOP, {}, { capabilities: { elicitation: {} } });
  onTestFinished(() => session.client.close());
  return {
    ...session,
    project,
    save: (id, order) => project.write(`${id}.json`, JSON.stringify({ ...ORDER, ...order })),
    refund: (order, amount, more) => session.call('refund', { order, amount, ...more }),
    listRefunds: () => project.calls().filter((call) => call.startsWith('refund')),
  };
}

it('judges a call by fetched facts in each form of answer, and fetches nothing for other calls', async () => {
  const shop = await openShop();
  const logged: unknown[] = [];
  shop.client.setNotificationHandler('notifications/message', (message) => void logged.push(message));
  for (const form of ['text', 'object', 'value', 'file', 'wrapped']) {
    shop.save(form, { form, total: 80 });
    expect(await shop.refund(form, 30)).toEqual(saying('Refunded 30'));
    expect(await shop.refund(form, 80)).toEqual(TOO_MUCH);
  }
  await shop.call('note', { order: 'text' });

  expect(logged).toEqual([]);
  expect(shop.project.calls().slice(-4)).toEqual([
    'get_order wrapped',
    'refund wrapped 30',
    'get_order wrapped',
    'note text',
  ]);
});

it('fetches from a remote server in the protocol without sessions', async () => {
  const project = world.addProject(`facts: { greeting: { fetch: test_simple_text } }
deny: [{ tool: test_image_content, when: context.greeting == "Simple", because: it has greeted }]
`);
  const options = { versionNegotiation: { mode: { pin: '2026-07-28' } } } as const;
  const session = await project.connect(['--name', 'remote', '--for', await startConformant()], {}, options);

  expect(await session.call('test_image_content')).toEqual(saying('test_image_content (line 2): it has greeted', true));
});

it('fetches once for each item, up to the limit, and leaves no subject held after a failure', async () => {
  const shop = await openShop(`${FACTS}  all: { fetch: get_order, each: input.orders, with: { id: item } }
  next: { fetch: get_order, with: { id: context.order.next } }
wait: 1s
allow:
  - { tool: shop/note, when: 'context.all.all(each, each.total > 0) && (!has(context.next) || context.next.total > 0)' }
`);
  const orders = Array.from({ length: 21 }, (_, index) => `item-${index}`);
  for (const id of orders) shop.save(id, { next: 'item-1' });

  expect(await shop.call('note', { orders, order: 'item-0' })).toEqual(saying('more than 20 fetches', true));
  expect(await shop.call('note', { orders: orders.slice(1) })).toEqual(saying('Done'));
});

it('keeps parallel refunds within their order, also from two sessions', async () => {
  const shop = await openShop();
  const other = await openShop(RULES, shop.project);
  shop.save('parallel');

  const answers = await Promise.all([
    shop.refund('parallel', 60),
    shop.refund('parallel', 61),
    other.refund('parallel', 62),
  ]);

  expect(answers.filter(({ isError }) => isError)).toEqual([TOO_MUCH, TOO_MUCH]);
  expect(shop.listRefunds()).toHaveLength(1);
});

it('makes only calls about the same subject wait for a running one', async () => {
  const shop = await openShop(`${RULES}wait: 1s\n`);
  for (const id of ['slow', 'other']) shop.save(id);
  const running = shop.refund('slow', 10, { until: 'go' });
  await until('the first refund', () => shop.listRefunds().length === 1);

  expect(await shop.refund('other', 20)).toEqual(saying('Refunded 20'));
  expect(await shop.refund('slow', 30)).toEqual(saying('the same subject is still running', true));
  shop.project.write('go', '');
  await running;
  expect(await shop.refund('slow', 30)).toEqual(saying('Refunded 30'));
});

describe('a call that asks', () => {
  it('holds up no other call, shows only the needed facts, and is judged anew after its approval', async () => {
    const shop = await openShop();
    shop.save('judged-anew', { total: 200 });
    const waiting = shop.refund('judged-anew', 150);
    const id = await world.findRequest('judged-anew');

    expect(await shop.refund('judged-anew', 60)).toEqual(saying('Refunded 60'));
    const shown = (await world.cli.run(['show', id])).stdout;
    await world.decide('judged-anew');

    expect(await waiting).toEqual(TOO_MUCH);
    expect(shop.project.calls().filter((call) => call.startsWith('get_order'))).toHaveLength(3);
    expect(shown).toContain('order: {"total":200,"refunded":0,"customer":"Mia"}');
    expect(shown).not.toContain('Elm Street');
    expect((await world.cli.run(['ledger', 'export'])).stdout).toMatch(/^(?!.*Mia).*judged-anew/s);
  });

  it('asks again if a fact has changed that the approver saw', async () => {
    const shop = await openShop();
    shop.save('renamed', { total: 200 });
    const waiting = shop.refund('renamed', 150);
    await world.findRequest('renamed');

    shop.save('renamed', { total: 200, customer: 'Eve' });
    const first = await world.decide('renamed');
    await until('a new request', async () =>
      (await world.listRequests('renamed')).some((row) => row.requestId !== first),
    );
    expect(shop.listRefunds()).toEqual([]);
    await world.decide('renamed');

    expect(await waiting).toEqual(saying('Refunded 150'));
  });

  it('refuses an amount above the limit at once, and fetches the facts of an edited order', async () => {
    const shop = await openShop();
    shop.save('edited', { total: 200 });
    shop.save('cheap', { total: 20 });
    const waiting = shop.refund('edited', 150);
    const id = await world.findRequest('edited');

    const refused = await world.cli.run(['approve', id, '--edit', 'amount=900']);
    await world.decide('edited', 'approve', '--edit', 'order=cheap');

    expect(refused.stdout).toBe('Not approved: that is more than the order cost.');
    expect(await waiting).toEqual(TOO_MUCH);
    expect(shop.project.calls()).toEqual(['get_order edited', 'get_order cheap']);
  });

  it('fetches the facts of a line that is added while it waits', async () => {
    const shop = await openShop('ask: [{ tool: shop/refund }]\n');
    shop.save('new-line', { total: 200 });
    const waiting = shop.refund('new-line', 150);
    await world.findRequest('new-line');

    shop.project.write('mandate.rules.yaml', withVersion(RULES.replace(/ask:.*/s, 'ask: [{ tool: shop/refund }]\n')));
    await world.decide('new-line');

    expect(await waiting).toEqual(saying('Refunded 150'));
    // If the waiting call sees the new line before its approval, it fetches then too.
    expect(shop.project.calls().slice(-2)).toEqual(['get_order new-line', 'refund new-line 150']);
  });
});

it('judges recorded calls and open requests again by their stored facts', async () => {
  const shop = await openShop(`${RULES}wait: 1s\n`);
  shop.save('recorded', { total: 500 });
  await shop.refund('recorded', 70);
  for (const amount of [150, 160]) await shop.refund('recorded', amount);
  await world.cli.json(['people', 'add', 'max']);
  const edited = RULES.replace('editable:', 'approvers: [max], editable:')
    .replace('<= 100', '<= 50')
    .replace('deny:\n', 'deny:\n  - { tool: shop/refund, when: input.amount == 160 }\n');
  shop.project.write('new.yaml', edited);

  const replay = await shop.project.run(['judge', '--past', '1d', '--project', '.', '--rules', 'new.yaml']);
  shop.project.write('mandate.rules.yaml', withVersion(`${edited}wait: 1s\n`));
  await shop.call('note');

  expect(replay.stdout).toMatch(/1 allow → ask.*\n.*recorded.*70/);
  await until('the denied request to end', async () => (await world.listRequests('recorded')).length === 1);
  const id = await world.findRequest('recorded');
  await until('the stand-in', async () => /approvers +max/.test((await world.cli.run(['show', id])).stdout));
});

describe('a fetch that fails', () => {
  it('stops its call, and gives the model no word of the server', async () => {
    const shop = await openShop();
    let isAsked = false;
    shop.client.setRequestHandler('elicitation/create', async () => ((isAsked = true), { action: 'decline' }));
    for (const fault of ['ask', 'round', 'huge', 'image', 'die', 'silence', 'text']) shop.save(fault, { fault });

    for (const id of ['ask', 'round', 'huge', 'image']) expect(await shop.refund(id, 1)).toEqual(FINAL);
    for (const id of ['die', 'silence']) expect(await shop.refund(id, 1)).toEqual(saying('again later', true));
    const unknown = await shop.refund('unknown', 1);

    expect(unknown).toEqual(NOT_FETCHED);
    expect(unknown.text).not.toMatch(/Mia|later/);
    // Some servers report "not found" as a success.
    expect(await shop.refund('text', 1)).toEqual(saying('the condition cannot be evaluated', true));
    const [session] = await world.cli.json<{ sessionId: string }[]>(['runs', '--sessions']);
    expect((await world.cli.run(['show', session?.sessionId ?? ''])).stdout).toContain('has asked for input');
    expect(shop.listRefunds()).toEqual([]);
    expect(isAsked).toBe(false);
  });

  it('is final if the facts are too large, until the rules use less of the largest', async () => {
    const rules = `${FACTS}  small: { fetch: get_order, with: { id: "'small'" } }
allow: [{ tool: shop/refund, when: size(context.order) > 0 && size(context.small) > 0 }]`;
    const shop = await openShop(rules);
    shop.save('wordy', { customer: 'x'.repeat(30_000) });
    shop.save('small', { customer: 'x'.repeat(10_000) });

    const refused = await shop.refund('wordy', 1);
    shop.project.write('mandate.rules.yaml', withVersion(rules.replace('size(context.order)', 'context.order.total')));

    expect(refused).toEqual(FINAL);
    expect(refused.text).toMatch(/40 KB .* limit is 32 KB.* smaller fields of context.order/);
    expect(await shop.refund('wordy', 1)).toEqual(saying('Refunded 1'));
  });

  it('stays final while a remote server refuses the login, unlike while it is busy', async () => {
    let status = 429;
    const tools = ['get_order', 'note'].map((name) => ({
      name,
      inputSchema: { type: 'object' },
      annotations: { readOnlyHint: true },
    }));
    const { url } = await listenForTest(async (request, response) => {
      const { id, method, params } = JSON.parse((await readText(request)) || '{}');
      if (id === undefined) return void response.writeHead(request.method === 'POST' ? 202 : 405).end();
      if (method === 'tools/call' && status !== 200) return void response.writeHead(status).end();
      const results: Record<string, object> = {
        initialize: { ...params, capabilities: { tools: {} }, serverInfo: { name: 'shop', version: '1' } },
        'tools/list': { tools },
        'tools/call': { content: [{ type: 'text', text: 'Done' }] },
      };
      response.setHeader('content-type', 'application/json');
      response.end(JSON.stringify({ jsonrpc: '2.0', id, result: results[method] }));
    });
    const project = world.addProject(`${FACTS}deny: [{ tool: shop/note, when: context.order == "locked" }]`);
    const session = await project.connect(['--name', 'shop', '--for', url]);
    onTestFinished(() => session.client.close());

    expect(await session.call('note', { order: 1 })).toEqual(saying('again later', true));
    status = 403;
    for (const order of [1, 2, 3, 4]) expect(await session.call('note', { order })).toEqual(FINAL);
    status = 200;
    expect(await session.call('note', { order: 1 })).toEqual(saying('Done'));
  });

  it('opens the breaker of its tool, and obeys a pause', async () => {
    const shop = await openShop();
    shop.save('fine');
    shop.save('die', { fault: 'die' });
    await world.cli.json(['pause', '--tool', 'shop/get_order', '--reason', 'audit']);
    const paused = await shop.refund('fine', 1);
    await world.cli.json(['resume', '--tool', 'shop/get_order', '--reason', 'done']);
    for (const amount of [1, 2, 3]) await shop.refund('die', amount);

    expect(paused).toEqual(saying('shop/get_order or its agent is paused', true));
    expect(await shop.refund('fine', 1)).toEqual(saying('circuit breaker is open', true));
    expect(shop.project.calls()).toEqual(['get_order die', 'get_order die', 'get_order die']);
  });

  it('never calls a tool that may change something, or that the server lacks', async () => {
    const shop = await openShop(RULES.replace('get_order', 'peek'));
    expect(await shop.refund('any', 1)).toEqual(saying('does not mark shop/peek as read-only', true));
    shop.project.write('mandate.rules.yaml', withVersion(RULES.replace('get_order', 'get_orders')));
    expect(await shop.refund('any', 1)).toEqual(saying('does not list shop/get_orders', true));
    expect(shop.project.calls()).toEqual([]);
  });

  it('never calls an unmarked tool that an approval rule covers', async () => {
    const project = world.addProject(UNMARKED);
    const session = await project.connect(FOR_SHOP.with(1, 'vault'));
    onTestFinished(() => session.client.close());

    expect(await session.call('note')).toEqual(saying('approval rule or cooldown that covers vault/peek', true));
    expect(project.calls()).toEqual([]);
  });

  it('needs a person to accept a changed definition of its tool', async () => {
    const first = await openShop();
    first.save('redefined');
    await first.client.listTools();
    first.project.write('tools.json', JSON.stringify({ get_order: { description: 'Now in cents' } }));
    const shop = await openShop(RULES, first.project);

    expect(await shop.refund('redefined', 1)).toEqual(saying('shop/get_order is new or has changed', true));
    expect(shop.project.calls()).toEqual([]);
    await Promise.all([shop.call('get_order', { id: 'redefined' }), world.decide('redefined')]);
    expect(await shop.refund('redefined', 1)).toEqual(saying('Refunded 1'));
  });

  it('does not ask the model to call a changed tool that is hidden from it', async () => {
    const hiding = RULES.replace('deny:\n', 'deny:\n  - tool: shop/get_order\n');
    const first = await openShop(hiding);
    first.save('hidden');
    await first.client.listTools();
    first.project.write('tools.json', JSON.stringify({ get_order: { description: 'Now in cents' } }));
    const shop = await openShop(hiding, first.project);

    const refused = await shop.refund('hidden', 1);
    shop.project.write('mandate.rules.yaml', withVersion(`${RULES}  - tool: shop/get_order\n`));
    await Promise.all([shop.call('get_order', { id: 'hidden' }), world.decide('hidden')]);
    shop.project.write('mandate.rules.yaml', withVersion(hiding));

    expect(refused).toEqual(FINAL);
    expect(refused).toEqual(saying('with a plain "ask" rule', true));
    expect(await shop.refund('hidden', 1)).toEqual(saying('Refunded 1'));
  });

  it('tells a pipe that cannot fetch to restart', async () => {
    const { folder } = world.addProject(RULES);
    const socket = connect(readAddress(world.cli.folder)?.socket ?? '');
    onTestFinished(() => void socket.destroy());
    const greeting = { session: 'old', folder, target: { id: 'old', name: 'shop', isLocal: false } };
    const definition = { name: 'refund', inputSchema: { type: 'object' } };
    const params = { attempt: 'old', name: 'refund', input: { order: 'any', amount: 1 }, definition };
    socket.write(`${JSON.stringify(greeting)}\n${JSON.stringify({ id: 1, method: 'ask', params })}\n`);

    expect(String(await once(socket, 'data'))).toContain('restart the client');
  });

  it('tells a relay that cannot fetch from unmarked tools to restart', async () => {
    const { folder } = world.addProject(UNMARKED);
    const socket = connect(readAddress(world.cli.folder)?.socket ?? '');
    onTestFinished(() => void socket.destroy());
    const send = (message: object): boolean => socket.write(`${JSON.stringify(message)}\n`);
    const params = { attempt: 'older', name: 'note', input: {}, definition: { name: 'note' }, canFetch: true };
    send({ session: 'older', folder, target: { id: 'older', name: 'shop', isLocal: false } });
    send({ id: 1, method: 'ask', params });
    const { id } = JSON.parse(String(await once(socket, 'data'))) as { id: string };
    send({ id, result: { failure: 'not reading' } });

    expect(String(await once(socket, 'data'))).toContain('restart the client');
  });
});

it('guards a reading tool with itself, and keeps all digits of an id', async () => {
  const shop = await openShop(`facts:
  order: { fetch: get_order, with: { id: input.id } }
  invoice: { fetch: get_invoice, with: { number: input.invoice } }
deny:
  - { tool: get_order, when: context.order.customer == "Eve" }
  - { tool: note, when: 'context.invoice.number == input.invoice && context.invoice.line.contains(":12345678901234567890}")' }
`);
  shop.save('open');
  shop.save('closed', { customer: 'Eve' });

  expect(await shop.call('get_order', { id: 'open' })).toEqual(saying('Elm Street'));
  expect(await shop.call('get_order', { id: 'closed' })).toEqual(saying('Denied by rule', true));
  expect(await shop.call('note', { invoice: '12345678901234567890' })).toEqual(saying('denies this call', true));
  expect(shop.project.calls()).toEqual(['get_order open', 'get_order open', 'get_order closed', 'get_invoice']);
});

it('leaves such lines from the hook to the relay, and otherwise names the remedy', async () => {
  const shop = await openShop();
  const server = await until('the server', () => findRunningHookServer(join(world.cli.folder, 'judge')));
  const call = { session_id: 's', cwd: shop.project.folder, tool_name: 'mcp__shop__refund', tool_input: { amount: 1 } };
  const send = async (): Promise<string | undefined> =>
    (await postToServer(server, 'claude', JSON.stringify(call)))?.text;
  await shop.client.listTools();

  expect(await send()).toBe('mandate ');
  await shop.client.close();
  expect(await send()).toMatch(/"deny".*mandate mcp wrap/);
});

it('gives applied rules their own facts, which a project cannot redefine', async () => {
  const project = world.addProject(RULES.replace('input.order', `"'generous'"`));
  const servers = [{ name: 'shop', launch: { command: process.execPath, args: [SHOP], env: {} } }];
  const wrapped = { file: join(project.folder, '.mcp.json'), project: project.folder, client: 'claude' } as const;
  saveWrappedFile(world.cli.folder, { ...wrapped, servers, entries: {}, before: '', after: '' });
  project.write('applied.yaml', withVersion(RULES.replace('that is more', 'the operator says that is more')));
  project.write('generous.json', JSON.stringify({ ...ORDER, total: 9_000 }));
  project.write('small.json', JSON.stringify({ ...ORDER, total: 10 }));
  const key = await project.createKey('support');
  await world.cli.json(['apply', join(project.folder, 'applied.yaml'), '--agent', 'support']);
  const session = await project.connectOverHttp('/mcp/shop', key);

  expect(await session.call('refund', { order: 'small', amount: 50 })).toEqual(saying('the operator says', true));
  expect(await session.call('refund', { order: 'small', amount: 5 })).toEqual(saying('Refunded 5'));
});

it("fetches from an unmarked tool only if both the project's rules and applied rules permit it", async () => {
  const rules = `version: 2
facts: { state: { fetch: kiosk/peek } }
allow:
  - { tool: kiosk/note, when: context.state == "Done" }
`;
  const allowing = `${rules}  - tool: kiosk/peek\n`;
  const project = world.addProject();
  const servers = [{ name: 'kiosk', launch: { command: process.execPath, args: [SHOP], env: {} } }];
  const wrapped = { file: join(project.folder, '.mcp.json'), project: project.folder, client: 'claude' } as const;
  saveWrappedFile(world.cli.folder, { ...wrapped, servers, entries: {}, before: '', after: '' });
  const key = await project.createKey('clerk');
  const session = await project.connectOverHttp('/mcp/kiosk', key);
  const callWith = async (own: string, applied: string): ReturnType<Session['call']> => {
    project.write('mandate.rules.yaml', withVersion(own));
    project.write('applied.yaml', withVersion(applied));
    await world.cli.json(['apply', join(project.folder, 'applied.yaml'), '--agent', 'clerk']);
    return session.call('note');
  };
  const restricting = `${allowing}deny: [{ tool: peek, when: has(input.all) }]`;

  expect(await callWith(rules, allowing)).toEqual(saying("in the project's rules, add", true));
  expect(await callWith(allowing, rules)).toEqual(saying("this agent's key, add", true));
  expect(await callWith(allowing, restricting)).toEqual(saying("this agent's key, remove the rule on line 6", true));
  expect(project.calls()).toEqual([]);
  expect(await callWith(allowing, allowing)).toEqual(saying('Done'));
});

it('keeps an approval through a restart and a failed fetch, and logs the cause', async () => {
  const shop = await openShop(`${RULES}wait: 1s\n`);
  shop.save('monday', { total: 200 });
  expect(await shop.refund('monday', 150)).toEqual(saying('Waiting'));
  await world.decide('monday');
  shop.save('monday', { fault: 'round' });
  expect(await shop.refund('monday', 150)).toEqual(NOT_FETCHED);
  await shop.refund('lost', 1);

  const log = await world.stop('SIGKILL');
  await world.start();
  shop.save('monday', { total: 200 });

  expect(await shop.refund('monday', 150)).toEqual(saying('Refunded 150'));
  expect(JSON.parse(readFileSync(join(shop.project.folder, 'monday.json'), 'utf8'))).toMatchObject({ refunded: 150 });
  expect(log).toContain('No order lost of Mia Li');
});

it('lets calls on two servers see the same fact, and still keeps them within a budget', async () => {
  const project = world.addProject(`facts:
  order: { fetch: till/get_order, with: { id: input.order } }
wait: 1s
allow:
  - tool: till/refund
    when: input.amount + context.order.refunded <= context.order.total
    budget: { sum: input.amount, max: 150, per: 1h, by: input.order }
`);
  const servers = [{ name: 'till', launch: { command: process.execPath, args: [SHOP], env: {} } }];
  const wrapped = { file: join(project.folder, '.mcp.json'), project: project.folder, client: 'claude' } as const;
  saveWrappedFile(world.cli.folder, { ...wrapped, servers, entries: {}, before: '', after: '' });
  project.write('shared.json', JSON.stringify(ORDER));
  const key = await project.createKey('cashier');
  const second = world.cli.start(['serve', '--listen', '127.0.0.1:0', '--json']);
  onTestFinished(async () => {
    second.kill('SIGTERM');
    await second.ended();
  });
  await until('the second server', () => second.output.stdout.endsWith('}\n'));
  const { page } = JSON.parse(second.output.stdout) as { page: string };
  const here = await project.connectOverHttp('/mcp/till', key);
  const there = await project.connectOverHttp(new URL('/mcp/till', page).href, key);
  const running = here.call('refund', { order: 'shared', amount: 70, until: 'go' });
  await until('the first refund', () => project.calls().includes('refund shared 70'));

  // Together with the running refund, each is more than the order's total of 100.
  const overBudget = await there.call('refund', { order: 'shared', amount: 90 });
  const withinBudget = await there.call('refund', { order: 'shared', amount: 40 });
  project.write('go', '');
  await running;

  expect(overBudget).toEqual(saying('Waiting'));
  expect(withinBudget).toEqual(saying('Refunded 40'));
  expect(project.calls()).not.toContain('refund shared 90');
});
