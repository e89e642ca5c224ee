import { randomUUID } from 'node:crypto';
import { Ajv } from 'ajv';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { TierRules } from '../../../src/policy/agent/tier.ts';
import { toInboxItem } from '../../../src/policy/approval/inbox-item.ts';
import { readAdjustmentsField } from '../../../src/policy/dispatch/adjustments.ts';
import { toRowArguments } from '../../../src/policy/request-arguments.ts';
import { emptyRequest } from '../../../src/policy/erasure/request.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aScaling, deployScaleKind as deploy } from '../../support/scale-kind.ts';

let desk: Desk;
beforeAll(async () => {
  desk = await openDesk();
});
afterAll(() => desk.close());

const count = z.number();
const id = z.string().default(() => randomUUID());
const sized = (size: string) => z.object({ count, size: z.string().default(size) });
const priced = (price: number) =>
  z
    .strictObject({ count, price: z.number().default(price) })
    .transform((each) => ({ ...each, total: each.count * each.price }));

const inMinorUnits = (currency: string) =>
  sized(currency).transform((each) => ({ count: each.count * (each.size === 'JPY' ? 1 : 100), currency: each.size }));
const toInstance = (fields: object) => Object.assign(Object.create({ isOrder: true }), fields);

async function propose(payload: JsonObject = { count: 2 }) {
  const request = aScaling(payload);
  const { draftId } = request;
  await desk.propose(request);
  const readState = async () => (await desk.store.requests.get(draftId))!.state;
  const readItem = () => readState().then((state) => toInboxItem(state, state.question!));
  async function approve(edits?: JsonObject) {
    await desk.tell(draftId, 'approve', { by: 'ben', ...(edits && { edits }) });
    return desk.goOn(draftId);
  }
  const shown = readAdjustmentsField((await readItem()).context);
  return { request, approve, readState, readItem, shown, added: shown.added['payload'] as Record<string, string> };
}

describe("what a kind's schema adds or drops", () => {
  it('is shown and recorded, without changing the digest', async () => {
    const received = deploy(sized('gpu-xlarge'));
    const { request, shown, approve, readState } = await propose({ count: 2, note: 'soon' });

    expect(shown).toMatchObject({ added: { payload: { size: 'gpu-xlarge' } }, dropped: [['payload', 'note']] });
    expect(await approve()).toMatchObject({ status: 'completed', digest: digestOf(request.action) });
    expect(received).toEqual([{ count: 2, size: 'gpu-xlarge' }]);
    const [created] = await desk.store.ledger.listEntries({ run: request.run });
    expect(created).toMatchObject({ type: 'draft.created', body: { adjustments: shown } });
    expect(toRowArguments(await readState())).toMatchObject({ arguments: { schemaAdjustments: shown } });
  });

  it('is generated only once, and reused when the request reopens, runs or is looked up', async () => {
    const received = deploy(z.object({ id, losesAnswer: z.boolean() }));
    const { request, added, approve } = await propose({ losesAnswer: true });

    await desk.propose(request);
    await approve();

    expect(received.map((payload) => payload['id'])).toEqual([added['id'], added['id']]);
  });

  const withAjv = (n: number) => {
    const validate = new Ajv({ useDefaults: true }).compile({ type: 'object', properties: { n: { default: n } } });
    return { safeParse: (data: unknown) => ({ success: validate(data) as true, data: data as JsonObject }) };
  };
  const withField = (field: (n: number) => z.ZodType) => (n: number) => z.object({ n: field(n) });

  it.each([
    ['a default', withField((n) => count.default(n)), {}],
    ['a default for null', withField((n) => count.nullable().transform((given) => given ?? n)), { n: null }],
    ['a converted default', withField((n) => count.default(n).transform((euros) => euros * 100)), {}],
    ['a date', withField((n) => z.date().default(new Date(n))), {}],
    ['a bigint', withField((n) => z.bigint().default(BigInt(n))), {}],
    [
      'an instance',
      withField((n) =>
        z
          .string()
          .default(`https://example.org/${n}`)
          .transform((url) => new URL(url)),
      ),
      {},
    ],
    ['a list', withField((n) => z.array(count).default(Array.from({ length: n }, () => n))), {}],
    ['a frozen record', withField((n) => z.object({ a: count, b: count }).default({ a: 0, b: n }).readonly()), {}],
    ["a list's entries", withField((n) => z.array(z.object({ a: count.default(n) }))), { n: [{ a: 7 }, {}] }],
    ['a filtered list', withField((n) => z.array(count).transform((all) => all.slice(n))), { n: [1, 2, 3] }],
    ['a shorthand', withField((n) => count.transform((a) => ({ a, b: n }))), { n: 7 }],
    ['a serialized record', withField((n) => priced(n).transform((each) => JSON.stringify(each))), { n: { count: 2 } }],
    ['a file', (n: number) => priced(n).transform((each) => ({ ...each, file: Buffer.alloc(300_000) })), { count: 2 }],
    ['a computed value', priced, { count: 2 }],
    [
      'a given value that depends on a default',
      (n: number) => priced(n).transform((each) => ({ ...each, count: each.total })),
      { count: 2 },
    ],
    ['a validator that changes its input', withAjv, {}],
  ])('runs as shown after a deploy, with %s', async (_, createSchema, payload) => {
    const expected = createSchema(1).safeParse(structuredClone(payload)).data;
    deploy(createSchema(1));
    const { approve } = await propose(payload);

    const received = deploy(createSchema(2));

    expect(await approve()).toMatchObject({ status: 'completed' });
    expect(received).toEqual([expected]);
  });

  it.each([
    ['now fills in payload.size', z.object({ count }), sized('gpu-xlarge')],
    ['no longer fills in payload.size', sized('small'), z.object({ count })],
    ['now drops payload.count', z.object({ count: count.optional() }), z.object({ servers: count.optional() })],
    ['no longer drops payload.count', z.object({}), z.object({ count })],
    ["can't be restored", inMinorUnits('JPY'), inMinorUnits('USD')],
    ['now drops payload.count', z.object({ count }).transform(toInstance), z.object({}).transform(toInstance)],
    ['no longer accepts', sized('gpu-xlarge'), z.object({ count, size: z.enum(['small']).default('small') })],
  ])("doesn't run after a deploy: %s", async (cause, before, after) => {
    deploy(before);
    const { approve } = await propose();

    const received = deploy(after);

    expect(await approve()).toMatchObject({ status: 'verify_failed', error: expect.stringContaining(cause) });
    expect(received).toEqual([]);
  });

  it.each([
    ["can't be restored", z.any().default(() => new Set([randomUUID()]))],
    ['at most 262144', z.string().default('x'.repeat(300_000))],
  ])('is refused before anyone is asked: %s', async (cause, field) => {
    deploy(z.object({ field }));

    expect(await desk.follow(aScaling({}))).toMatchObject({
      status: 'rejected',
      error: expect.stringContaining(cause),
    });
  });

  it('comes from the current schema if 0.6.0 stored the action', async () => {
    deploy(z.object({ count }));
    const { request, approve, readState } = await propose();
    const state = await readState();
    const { adjustments: _adjustments, ...draft } = state.draft!;
    await desk.store.requests.updateRequest({ id: request.draftId, call: 'old', nowMs: Date.now() }, () => ({
      state: { ...state, draft },
      createCallerAnswer: () => null,
    }));

    const received = deploy(sized('small'));
    await approve();

    expect(received).toEqual([{ count: 2, size: 'small' }]);
  });

  it("can't take a target outside the agent's tier", async () => {
    const received = deploy(z.object({ count }), z.object({ cluster: z.string().default('live') }));
    const { draftId } = (await propose()).request;
    await desk.tell(draftId, 'approve', 'ben');

    await desk.carryOut(draftId, {
      deps: { tierRules: TierRules.parse({ environments: { production: [{ cluster: 'live' }] } }) },
    });

    expect(await desk.outcome(draftId)).toMatchObject({ status: 'verify_failed' });
    expect(received).toEqual([]);
  });

  it('is redacted in the ledger and erased from the request, like the payload', async () => {
    deploy(z.object({ count, password: z.string().default('correct-horse') }));
    const { request, approve, readState } = await propose();

    expect(await approve({ count: 3 })).toMatchObject({ status: 'completed' });

    const kept = [await desk.store.ledger.listEntries({ run: request.run }), emptyRequest(await readState())];
    expect(JSON.stringify(kept)).not.toContain('correct-horse');
  });

  it("doesn't record a secret that a transform renames, but executes it", async () => {
    const received = deploy(
      z.object({ id, password: z.string() }).transform((each) => ({ ref: each.id, login: `ben/${each.password}` })),
    );
    const { request, added, approve } = await propose({ password: 'correct-horse' });

    await approve();

    expect(received).toEqual([{ ref: added['ref'], login: 'ben/correct-horse' }]);
    expect(JSON.stringify(await desk.store.ledger.listEntries({ run: request.run }))).not.toContain('correct-horse');
  });
});

describe('an edit of an action with defaults', () => {
  it('keeps the shown default and computes with it, also after a deploy', async () => {
    deploy(priced(10));
    const { approve, readItem } = await propose();
    const received = deploy(priced(99));

    await approve({ count: 3 });

    expect(received).toEqual([{ count: 3, price: 10, total: 30 }]);
    expect(readAdjustmentsField((await readItem()).context).added).toEqual({ payload: { price: 10, total: 30 } });
  });

  it('keeps a generated default, also in the title', async () => {
    const received = deploy(z.object({ count, size: id }));
    const { approve, added, readItem } = await propose();

    await approve({ count: 3 });

    expect(received).toEqual([{ count: 3, ...added }]);
    expect(await readItem()).toMatchObject({ title: `Add 3 ${added['size']} (edited)` });
  });

  it('can replace a default', async () => {
    const received = deploy(sized('gpu-xlarge'));
    const { approve, readItem } = await propose();

    await approve({ size: 'small' });

    expect(received).toEqual([{ count: 2, size: 'small' }]);
    expect((await readItem()).context).not.toHaveProperty('schemaAdjustments');
  });

  it("keeps each row's stored defaults when rows are removed and a cell is edited", async () => {
    const line = (size: string) => sized(size).extend({ id, name: z.string() });
    const row = fc.record({ count: fc.nat(2), isKept: fc.boolean() });
    const property = fc.asyncProperty(fc.array(row, { minLength: 2 }), fc.nat(), async (rows, place) => {
      deploy(z.object({ lines: z.array(line('small')) }));
      const lines = rows.map((each, index) => ({ count: each.count, name: `server ${index}` }));
      const { approve, added } = await propose({ lines });
      const received = deploy(z.object({ lines: z.array(line('gpu-xlarge')) }));
      const edited = lines.map((each, index) => (index === place % lines.length ? { ...each, count: 1 } : each));
      const isKept = (_: unknown, index: number) => rows[index]?.isKept;

      await approve({ lines: edited.filter(isKept) });

      const expected = edited.map((each, index) => Object.assign({}, each, added['lines']?.[index]));
      expect(received).toEqual([{ lines: expected.filter(isKept) }]);
    });
    await fc.assert(property, { numRuns: 25 });
  });

  it('gives a new entry of a list the shown default', async () => {
    deploy(z.object({ lines: z.array(sized('small')) }));
    const { approve } = await propose({ lines: [{ count: 1 }] });
    const received = deploy(z.object({ lines: z.array(sized('gpu-xlarge')) }));

    await approve({ lines: [{ count: 1 }, { count: 2 }] });

    expect(received).toMatchObject([{ lines: [{ size: 'small' }, { size: 'small' }] }]);
  });

  it.each([
    ['clear a field', z.object({ size: z.string().transform((size) => size || undefined) }), { size: '' }, {}],
    [
      'add a field that is renamed',
      z.object({ note: z.string().optional() }).transform(({ note }) => ({ memo: note })),
      { note: 'soon' },
      { memo: 'soon' },
    ],
    [
      'change a computed value',
      z.object({ size: z.string() }).transform(({ size }) => ({ length: size.length })),
      { size: 'xl' },
      { length: 2 },
    ],
  ])('can %s', async (_, schema, edits, expected) => {
    const received = deploy(schema);

    await (await propose({ size: 'small' })).approve(edits);

    expect(received).toEqual([expected]);
  });

  it('is refused if it selects another default', async () => {
    deploy(z.union([sized('small').extend({ count: z.literal(2) }), sized('gpu-xlarge')]));
    const { approve, readItem } = await propose();

    expect(await approve({ count: 3 })).toMatchObject({ status: 'pending' });
    expect((await readItem()).lastRefusal).toContain('payload.size would be filled in');
  });

  const withDisk = z.object({ count, disk: sized('huge').optional() });

  it.each([
    ['payload.disk.size would be filled in', withDisk, { disk: { count: 1 } }],
    ['payload.note would be left out', withDisk, { note: 'only at night' }],
    ['now fills in payload.size', sized('gpu-xlarge'), { count: 3 }],
  ])('is refused: %s', async (cause, schema, edits) => {
    deploy(withDisk);
    const { approve, readItem } = await propose();
    deploy(schema);

    expect(await approve(edits)).toMatchObject({ status: 'pending' });
    expect((await readItem()).lastRefusal).toContain(cause);
  });
});
