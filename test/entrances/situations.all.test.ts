import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ENTRANCES, type Entrance, type EntranceName } from './entrances.ts';
import { Story, type Result } from './story.ts';
import { startWorld, type World } from './world.ts';

interface Situation {
  readonly play: (story: Story) => Promise<void>;
  readonly result: Result;
  /** The entrances that differ on purpose. */
  readonly except?: Partial<Record<EntranceName, Result & { readonly because: string }>>;
}

const ANSWER_ARRIVED = "MCP can't mark a retry, and a client that has its answer has no need for one";
const HOOKS_ARE_BLIND = 'a hook never learns the outcome, and coding agents repeat calls such as `npm test` on purpose';

// A refund of 40 is allowed, and one of 250 needs approval.
const SITUATIONS: Record<string, Situation> = {
  'an identical retry': {
    async play(story) {
      await story.refund(40, 'wet box');
      await story.refund(40, 'wet box');
    },
    result: { paid: [40] },
    except: {
      plugin: { paid: [40], asks: 'with a warning', because: 'each scheduled activity is an action of its own' },
      mcp: { paid: [40, 40], because: ANSWER_ARRIVED },
      hook: { paid: [40, 40], because: HOOKS_ARE_BLIND },
    },
  },

  'a reworded retry': {
    async play(story) {
      await story.refund(40, 'wet box');
      await story.refund(40, 'damaged items');
    },
    result: { paid: [40], asks: 'with a warning' },
    except: {
      mcp: { paid: [40, 40], because: ANSWER_ARRIVED },
      hook: { paid: [40, 40], because: HOOKS_ARE_BLIND },
    },
  },

  'an identical retry after an unknown outcome': {
    async play(story) {
      await story.refundWithTimeout(40, 'wet box');
      await story.refund(40, 'wet box');
    },
    result: { paid: [40] },
    except: {
      mcp: { paid: [40], asks: 'with a warning', because: 'the call is over, so one request replaces reconciling it' },
      hook: { paid: [40, 40], because: HOOKS_ARE_BLIND },
    },
  },

  'a reworded retry after an unknown outcome': {
    async play(story) {
      await story.refundWithTimeout(40, 'wet box');
      await story.refund(40, 'damaged items');
    },
    result: { paid: [40], asks: 'with a warning' },
    except: {
      hook: { paid: [40, 40], because: HOOKS_ARE_BLIND },
    },
  },

  'an identical retry after a rejection': {
    async play(story) {
      await story.refund(250, 'wet box');
      await story.reject();
      await story.finish();
      await story.refund(250, 'wet box');
    },
    result: { paid: [] },
  },

  'a reworded retry after a rejection': {
    async play(story) {
      await story.refund(250, 'wet box');
      await story.reject();
      await story.finish();
      await story.refund(250, 'damaged items');
    },
    result: { paid: [], asks: 'with a warning' },
    except: {
      hook: { paid: [], asks: 'without a warning', because: 'a decision covers one exact call of a coding agent' },
      run: { paid: [], asks: 'without a warning', because: 'reviewers reject a proposal to get a revised one' },
    },
  },

  'a rejection': {
    async play(story) {
      await story.refund(250, 'wet box');
      await story.reject('too much');
      expect(await story.finish()).toMatch(/too much.*another way/);
    },
    result: { paid: [] },
  },

  'a request for changes, and the corrected call': {
    async play(story) {
      await story.refund(250, 'wet box');
      await story.reject('Request changes: offer 120');
      expect(await story.finish()).toMatch(/A reviewer asked for changes: offer 120.*again now/);
      await story.refund(120, 'wet box');
      await story.approve(120);
      await story.finish();
    },
    result: { paid: [120] },
  },

  'an edit': {
    async play(story) {
      await story.refund(250, 'wet box');
      await story.approveOnly(120);
      await story.finish();
    },
    result: { paid: [120] },
    except: {
      hook: { paid: [], asks: 'without a warning', because: 'the client runs its own arguments, so edits are refused' },
    },
  },

  'a pause': {
    async play(story) {
      await story.whilePaused(async () => {
        await story.refund(40, 'wet box');
        expect(await story.readResult()).toEqual({ paid: [] });
      });
      await story.finish();
    },
    result: { paid: [40] },
  },

  'a revocation': {
    async play(story) {
      await story.refund(250, 'wet box');
      await story.whileRevoked(async () => {
        await story.finish();
        await story.refund(40, 'one mug');
      });
    },
    result: { paid: [] },
  },
};

const NAMES = Object.keys(ENTRANCES) as EntranceName[];

let world: World;
const entrances = {} as Record<EntranceName, Entrance>;
beforeAll(async () => {
  world = await startWorld();
  for (const name of NAMES) entrances[name] = await ENTRANCES[name](world);
});
afterAll(() => world.stop());

describe.each(Object.entries(SITUATIONS))('%s', (_title, { play, result, except }) => {
  it.concurrent.each(NAMES)('through %s', async (name) => {
    const { paid, asks } = except?.[name] ?? result;
    const story = new Story(world, entrances[name]);

    await play(story);

    expect(await story.readResult()).toEqual({ paid, asks });
  });
});

describe.concurrent.each([
  { name: 'govern', reason: 'damaged items', asks: 'with a warning' },
  { name: 'mcp', reason: 'damaged items', asks: 'with a warning' },
  { name: 'govern', reason: 'wet box', asks: undefined },
  // Each MCP call is an action of its own, so an identical one doesn't share the other's result.
  { name: 'mcp', reason: 'wet box', asks: 'with a warning' },
] as const)('an edit that makes two waiting calls alike, through $name, for $reason', ({ name, reason, asks }) => {
  async function editFirstOfTwo(secondAmount: number): Promise<Story> {
    const story = new Story(world, entrances[name]);
    await story.refund(250, 'wet box');
    await story.refund(secondAmount, reason);
    await story.approve(250, { amount: 120 });
    return story;
  }

  it('pays once if the edited call runs first', async () => {
    const story = await editFirstOfTwo(120);

    await story.refund(250, 'wet box');
    await story.approve(120);
    await story.refund(120, reason);

    expect(await story.readResult()).toEqual({ paid: [120], asks });
  });

  it('pays once if the edited call runs long after the other', async () => {
    const story = await editFirstOfTwo(120);

    await story.approve(120);
    await story.refund(120, reason);
    await story.forgetAnsweredCalls();
    await story.refund(250, 'wet box');

    expect(await story.readResult()).toEqual({ paid: [120], asks });
  });

  it('pays once if both are edited and run at once', async () => {
    const story = await editFirstOfTwo(300);

    await story.approve(300, { amount: 120 });
    await Promise.all([story.refund(250, 'wet box'), story.refund(300, reason)]);

    expect(await story.readResult()).toEqual({ paid: [120], asks });
  });
});

it('pays an edited MCP call once it is approved again with the duplicate warning', async () => {
  const story = new Story(world, entrances.mcp);
  await story.refund(250, 'wet box');
  await story.refund(40, 'one mug');
  await story.approveOnly(40);
  await story.refund(250, 'wet box');
  expect(await story.readResult()).toEqual({ paid: [40], asks: 'with a warning' });

  await story.approve(40);
  await story.finish();

  expect(await story.readResult()).toEqual({ paid: [40, 40] });
});
