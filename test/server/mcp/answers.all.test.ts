import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { findRequestId, McpWorld } from '../../integrations/mcp/support/mcp-world.ts';

const TILL = fileURLToPath(new URL('../../integrations/mcp/fixtures/till.mjs', import.meta.url));
const FOR_TILL = ['--for', `'${process.execPath}' '${TILL}'`];
const IRREVERSIBLE = 'wait: 1s\nallow: [{ tool: till/pay, irreversible: true }]';
const ALLOWED = 'wait: 1s\nallow: [{ tool: till/pay }]';

let world: McpWorld;
beforeAll(async () => {
  world = await McpWorld.open();
  await world.start();
});
afterEach(() => world.removeProjects());
afterAll(() => world.remove());

describe('the retry of an irreversible call needs approval', () => {
  it('after a proxy has lost the answer', async () => {
    const project = world.addProject(IRREVERSIBLE);
    project.write('.mcp.json', JSON.stringify({ mcpServers: { till: { command: process.execPath, args: [TILL] } } }));
    await project.run(['mcp', 'wrap', '--yes']);
    const key = await project.createKey('support');
    let losesAnswers = false;
    const transport = new StreamableHTTPClientTransport(new URL('/mcp/till', world.page), {
      requestInit: { headers: { Authorization: `Bearer ${key}` } },
      async fetch(url, init) {
        const response = await fetch(url, init);
        if (!losesAnswers || init?.method !== 'POST') return response;
        await response.text();
        return new Response('Bad Gateway', { status: 502 });
      },
    });
    const client = new Client({ name: 'shop', version: '1' });
    onTestFinished(() => client.close());
    await client.connect(transport);
    const call = { name: 'pay', arguments: { to: 'lost' } };

    losesAnswers = true;
    await expect(client.callTool(call)).rejects.toThrow('Bad Gateway');
    losesAnswers = false;
    await client.callTool(call);

    expect(project.calls()).toEqual(['lost']);
    await world.findRequest('lost');
    expect(await world.listRequests('lost')).toMatchObject([{ warningCode: 'already_ran' }]);
  });

  it('after its server has acted and then reported an error', async () => {
    const project = world.addProject(IRREVERSIBLE);
    const session = await project.connect(FOR_TILL);
    const input = { to: 'erred', answer: 'error' };

    expect(await session.call('pay', input)).toMatchObject({ isError: true });
    await session.call('pay', input);

    expect(project.calls()).toEqual(['erred']);
    await world.findRequest('erred');
    expect(await world.listRequests('erred')).toMatchObject([{ warningCode: 'erred' }]);
  });
});

it.each(['half an emoji', 'a long text with half an emoji', 'NUL', '200 levels', '20,000 levels'])(
  'records a success whose result has %s',
  async (answer) => {
    const project = world.addProject(ALLOWED);
    const session = await project.connect(FOR_TILL);
    const input = { to: randomUUID(), answer };

    // The second call only runs if the outcome of the first is known.
    for (const _ of [1, 2]) expect((await session.call('pay', input)).text).toMatch(/^Paid/);

    expect(project.calls()).toHaveLength(2);
  },
);

it('says that an edited call ran, even if its result is too deep for the note about the edit', async () => {
  const project = world.addProject('ask: [{ tool: till/pay, editable: [to] }]');
  const session = await project.connect(FOR_TILL);

  const [{ text }] = await Promise.all([
    session.call('pay', { to: 'unedited', answer: '20,000 levels' }),
    world.decide('unedited', 'approve', '--edit', 'to=ana'),
  ]);

  expect(text).toMatch(/^The tool ran.*"to":"ana"/s);
  expect(project.calls()).toEqual(['ana']);
});

it("refuses an edit that the tool's schema doesn't accept, and keeps the request open", async () => {
  const project = world.addProject('ask: [{ tool: bank/pay, editable: [amount] }]');
  const inputSchema = { type: 'object', properties: { to: {}, amount: { type: 'integer', minimum: 1 } } };
  project.write('tools.json', JSON.stringify([{ name: 'pay', inputSchema }]));
  const paid = (await project.connect()).call('pay', { to: 'edith', amount: 90 });

  const refused = await world.cli.run(['approve', await world.findRequest('edith'), '--edit', 'amount=0']);
  await world.decide('edith', 'approve', '--edit', 'amount=9');
  await paid;

  expect(refused.stdout + refused.stderr).toContain("the tool doesn't accept this change (amount: must be >= 1)");
  expect(project.calls()).toEqual(['pay edith 9']);
});

describe("a call that has run isn't reported as a failure", () => {
  it('while its server is down', async () => {
    const project = world.addProject(ALLOWED);
    const session = await project.connect(FOR_TILL);
    const input = { to: 'crashed', answer: 'crash' };
    project.write('broken', '');
    const request_id = findRequestId(await session.call('pay', input));

    expect((await session.call('pay', input)).text).toMatch(/^Not done this time: .* may have run/s);
    expect((await session.call('mandate_check_request', { request_id })).text).toMatch(/^Status unavailable/);
  });

  it('while Mandate is down', async () => {
    const project = world.addProject(ALLOWED);
    await (await project.connect(FOR_TILL)).call('pay', { to: 'ben' });
    await world.stop();

    const { text } = await (await project.connect(FOR_TILL)).call('pay', { to: 'ben' });

    expect(text).toMatch(/^Not done this time/);
  });
});
