import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Caller } from './support/caller.ts';
import { StrictProvider, type Answer } from './support/strict-provider.ts';

const provider = new StrictProvider();
const DONE = { text: 'Done.' };

beforeAll(() => provider.listen());
afterAll(() => provider.close());

const read = (count: number): Answer => ({ calls: Array.from({ length: count }, () => ['read', {}]) });
const hasCachePoint = ({ body }: { body: string }) => body.includes('cachePoint');

describe.each(['anthropic', 'bedrock'] as const)('Claude at %s', (name) => {
  it.each([1, 30])('reads the whole last request from its cache, with %i calls in a reply', async (count) => {
    const caller = new Caller(provider, name);
    caller.system = 'Pay what is due. '.repeat(300);
    for (let step = 0; step < 5; step++) await caller.ask(read(count));

    const bills = caller.outcomes.map(({ tokens }) => tokens);
    expect(bills).toEqual(provider.received.map(({ usage }) => usage));
    expect(bills.slice(1).map((each) => each?.cacheRead)).toEqual(bills.slice(0, -1).map((each) => each?.input));
  });

  it('reads the tools and the system message from its cache in the next turn', async () => {
    const caller = new Caller(provider, name);
    caller.system = 'Pay what is due. '.repeat(300);
    await caller.ask(DONE);
    caller.messages = [{ role: 'user', content: 'Go on.' }];
    await caller.ask(DONE);

    expect(caller.outcomes[1]?.tokens?.cacheRead).toBeGreaterThan(1_200);
  });

  it('gets no empty system message', async () => {
    const caller = new Caller(provider, name);
    caller.system = '';

    expect(await caller.ask(DONE)).toMatchObject(DONE);
  });

  it('continues without its thinking if what came before has changed', async () => {
    const caller = new Caller(provider, name);
    await caller.ask(read(1));
    caller.messages[0] = { role: 'user', content: 'Pay the other invoice.' };

    expect(await caller.ask(DONE)).toMatchObject(DONE);
    expect(provider.violations).toEqual(['The block is bound to a different conversation']);
    expect(provider.received.at(-1)?.messages[1]).toMatchObject({ calls: [{ name: 'read' }] });
  });
});

describe("Bedrock's cache points", () => {
  it.each([
    ['anthropic.claude-3-7-sonnet-20250219-v1:0', true],
    ['arn:aws:bedrock:eu-west-3:123456789012:inference-profile/eu.anthropic.claude-sonnet-5', true],
    ['anthropic.claude-3-haiku-20240307-v1:0', false],
    ['us.amazon.nova-pro-v1:0', false],
    ['meta.llama3-1-70b-instruct-v1:0', false],
  ])('are sent to %s: %s', async (name, isSent) => {
    await new Caller(provider, 'bedrock', { name }).ask(DONE);

    expect(provider.received.map(hasCachePoint)).toEqual([isSent]);
  });

  it("are tried once with an application's inference profile", async () => {
    const name = 'arn:aws:bedrock:eu-west-3:123456789012:application-inference-profile/abc';
    const caller = new Caller(provider, 'bedrock', { name });
    const refusal = provider.fail(
      403,
      'You invoked an unsupported model or your request did not allow prompt caching.',
    );
    provider.respond = (request) => (hasCachePoint(request) ? refusal : DONE);
    await caller.ask();
    await caller.ask();

    expect(provider.received.map(hasCachePoint)).toEqual([true, false, false]);
  });
});
