import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createHandlers, createPlugInHandler } from '../../src/agent-runtime/enforcement/handlers.ts';
import type { Recommendation } from '../../src/contract/enforcement.ts';
import { casesOf } from './cases.ts';
import { ladderOf, type LadderFields } from './ladders.ts';

interface HandlerCase extends LadderFields {
  readonly decision: Recommendation;
  readonly handler: {
    readonly builtin?: string;
    readonly registeredAs: string;
    /** Modules have no getters; an own name is an additional export. */
    readonly ownName?: string;
    readonly behaviour: object;
  };
  readonly limitMs?: number;
  readonly expect: {
    readonly faultNamed: boolean;
    readonly overreachNamed: boolean;
    readonly hasSubstitute: boolean;
    readonly reasonHas?: readonly string[];
    readonly note?: string;
    readonly substitute?: object;
  };
}

const NEVER_MS = 3_600_000;
const FAULT =
  / failed: | returned an invalid answer: | returned an? \w+ with the intervention \w+, which executes the action; /;
const OVERREACH = / returned the intervention \w+; allowed: \w+ or a milder one/;

test.concurrent.each(casesOf('handlers') as readonly [string, HandlerCase][])('%s', async (_name, each) => {
  const { decision, handler, limitMs, expect: wanted, ...fields } = each;
  const { builtin, registeredAs, ownName, behaviour } = handler;
  const module = new URL('fixtures/handler.mjs', import.meta.url);
  // On any machine, a late handler misses its time limit, and the others meet theirs.
  const isLate = limitMs !== undefined && wanted.faultNamed;
  const delay = isLate && { afterMs: NEVER_MS, forMs: NEVER_MS };
  module.searchParams.set('behaviour', JSON.stringify({ ownName, ...behaviour, ...delay }));
  const handle =
    builtin === undefined
      ? createPlugInHandler({ name: registeredAs, module: module.href }, isLate ? limitMs : NEVER_MS)
      : await createHandlers([], () => undefined).requireHandler(builtin);

  const result = await handle(decision, ladderOf(fields));

  const { faultNamed, overreachNamed, hasSubstitute, reasonHas = [], substitute, ...same } = wanted;
  expect(result).toMatchObject(same);
  expect(FAULT.test(result.reason)).toBe(faultNamed);
  expect(OVERREACH.test(result.reason)).toBe(overreachNamed);
  for (const text of reasonHas) expect(result.reason).toContain(text);
  expect(result.reason).not.toMatch(/\n/);
  const marked = expect.objectContaining({ ...substitute, mandateBlocked: true });
  expect(result.substitute).toEqual(hasSubstitute ? marked : undefined);
  expectFrozen(result);
  const before = structuredClone(result);
  await sleep(20);
  expect(result).toEqual(before);
});

function expectFrozen(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  expect(Object.isFrozen(value)).toBe(true);
  for (const key of Reflect.ownKeys(value)) expectFrozen(Reflect.get(value, key));
}
