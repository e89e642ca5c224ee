import { describe, expect, it } from 'vitest';
import { ModelSettings } from '../../../src/contract/agent/model.ts';
import { explainMissingPrice, findListPrice, priceModelCall } from '../../../src/integrations/models/prices.ts';

const THEN = new Date('2025-11-01T00:00:00Z');
const uncached = (input: number, output = 0) => ({ input, cacheRead: 0, cacheWrite: 0, output });

describe('list prices', () => {
  const tokens = { input: 100_000, cacheRead: 80_000, cacheWrite: 10_000, output: 1_000 };

  it.each([
    ['anthropic', 'claude-sonnet-4-20250514', 0.03 + 0.024 + 0.0375 + 0.015],
    ['bedrock', 'global.anthropic.claude-sonnet-4-5-20250929-v1:0', 0.03 + 0.024 + 0.0375 + 0.015],
    ['openai', 'gpt-4o-2024-08-06', 0.05 + 0.1 + 0.01],
    ['google', 'gemini-2.5-pro', 0.025 + 0.01 + 0.01],
  ] as const)('give cached tokens their own rates at %s', async (provider, name, usd) => {
    expect(await findListPrice(provider, name, tokens, THEN)).toBeCloseTo(usd, 8);
  });

  it("depend on a call's size and date", async () => {
    expect(await findListPrice('google', 'gemini-2.5-pro', uncached(100_000), THEN)).toBeCloseTo(0.125);
    expect(await findListPrice('google', 'gemini-2.5-pro', uncached(400_000), THEN)).toBeCloseTo(1);
    expect(await findListPrice('openai', 'o3', uncached(1e6), new Date('2025-05-01'))).toBeCloseTo(10);
    expect(await findListPrice('openai', 'o3', uncached(1e6), THEN)).toBeCloseTo(2);
  });

  it.each([
    ['anthropic', 'a-model-of-tomorrow'],
    ['openai', 'claude-sonnet-4-20250514'],
    // It's in the list, but without a price.
    ['google', 'gemma-3'],
  ] as const)('are unknown at %s for %s', async (provider, name) => {
    expect(await findListPrice(provider, name, tokens, THEN)).toBeUndefined();
  });
});

describe('a configured model', () => {
  const own = { provider: 'anthropic', name: 'claude-sonnet-4-20250514', url: 'http://127.0.0.1:1/v1' };
  const tokens = { input: 1e6, cacheRead: 600_000, cacheWrite: 100_000, output: 10_000 };

  it.each([own, { module: './model.mjs' }])('has no list price as %j', async (written) => {
    const settings = ModelSettings.parse(written);

    expect(await priceModelCall(settings, tokens, own.name)).toBeUndefined();
    expect(await explainMissingPrice(settings)).toContain(`set the model's "price"`);
  });

  it.each([
    [{ input: 2, output: 10, cacheRead: 0.5, cacheWrite: 4 }, 0.6 + 0.3 + 0.4 + 0.1],
    [{ input: 2, output: 10 }, 2 + 0.1],
    [{ input: 0, output: 0 }, 0],
  ])('costs its own price %j', async (price, usd) => {
    const settings = ModelSettings.parse({ ...own, price });

    expect(await priceModelCall(settings, tokens)).toBeCloseTo(usd, 8);
    expect(await explainMissingPrice(settings)).toBeUndefined();
  });
});
