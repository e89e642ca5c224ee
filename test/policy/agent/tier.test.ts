import { describe, expect, it } from 'vitest';
import type { Tier } from '../../../src/contract/run/pipeline.ts';
import { pickLowerTier, findScopeViolation, TierRules } from '../../../src/policy/agent/tier.ts';

const webhook = (url: string) => ({ kind: 'webhook', target: { url }, payload: {} });
const PRODUCTION = { environments: { production: [{ url: 'https://api.example.com/**' }] } };

function violationOf(rules: Parameters<typeof TierRules.parse>[0], tier: Tier, action: ReturnType<typeof webhook>) {
  return findScopeViolation(TierRules.parse(rules), tier, undefined, action)?.[0];
}

describe('a tier', () => {
  it('allows everything by default, except T0, which only observes', () => {
    const of = (tier: Tier) => violationOf({}, tier, webhook('https://api.example.com/'));

    expect(of('T0')).toBe('FORBIDDEN_ACTION');
    expect(of('T1')).toBeUndefined();
    expect(of('T4')).toBeUndefined();
  });

  it('allows production from T4 if production is configured', () => {
    const of = (tier: Tier, url: string) => violationOf(PRODUCTION, tier, webhook(url));

    expect(of('T3', 'https://api.example.com/deploy')).toBe('UNAUTHORIZED_PROD');
    expect(of('T4', 'https://api.example.com/deploy')).toBeUndefined();
    expect(of('T1', 'https://test.example.com/deploy')).toBeUndefined();
  });

  it.each([
    'HTTPS://API.example.com/deploy',
    'https://api.example.com',
    'https://me@api.example.com/deploy',
    'https://api.example.com:443/a/../deploy',
  ])('cannot be avoided by another spelling of an address: %s', (url) => {
    expect(violationOf(PRODUCTION, 'T1', webhook(url))).toBe('UNAUTHORIZED_PROD');
  });

  it('allows everything that lower tiers allow', () => {
    const rules = {
      pools: { docs: [{ repo: 'acme/docs' }], shop: [{ repo: 'acme/shop' }] },
      tiers: {
        T1: { pools: ['docs'], environments: ['*'], kinds: ['ledger_done' as const], effects: ['reversible' as const] },
        T2: { kinds: ['github_comment' as const] },
        T3: { effects: ['irreversible' as const] },
        T4: { pools: ['shop'] },
      },
    };
    const comment = (repo: string) => ({ kind: 'github_comment', target: { repo }, payload: {} });
    const of = (tier: Tier, repo: string) => findScopeViolation(TierRules.parse(rules), tier, undefined, comment(repo));

    expect(of('T1', 'acme/docs')).toEqual(['FORBIDDEN_ACTION', expect.stringContaining('kind "github_comment"')]);
    expect(of('T2', 'acme/docs')).toEqual(['FORBIDDEN_ACTION', expect.stringContaining('irreversible')]);
    expect(of('T3', 'acme/docs')).toBeUndefined();
    expect(of('T3', 'acme/shop')).toEqual(['UNAUTHORIZED_POOL', expect.stringContaining('"shop"')]);
    expect(of('T4', 'acme/shop')).toBeUndefined();
    expect(of('T4', 'acme/else')).toEqual(['UNAUTHORIZED_POOL', expect.stringContaining('"other"')]);
  });

  it("of a stage can only lower the agent's tier", () => {
    expect(pickLowerTier('T3', 'T1')).toBe('T1');
    expect(pickLowerTier('T1', 'T3')).toBe('T1');
    expect(pickLowerTier('T2')).toBe('T2');
  });
});

describe('the scope of a stage', () => {
  it('limits its agent to the named targets', () => {
    const scope = [{ url: 'https://docs.example.com/**' }];
    const of = (url: string) => findScopeViolation(TierRules.parse({}), 'T1', scope, webhook(url))?.[0];

    expect(of('https://docs.example.com/new')).toBeUndefined();
    expect(of('https://shop.example.com/new')).toBe('SCOPE_VIOLATION');
  });
});
