import { afterEach, describe, expect, it } from 'vitest';
import { adjustNewAction } from '../../src/activities/dispatch/admission.ts';
import { parseWrittenConfig } from '../../src/config/file.ts';
import { loadConfiguredKinds } from '../../src/config/kinds.ts';
import { DispatchInput } from '../../src/contract/dispatch/dispatch.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import type { ReadyAction } from '../../src/kinds/action-parser.ts';
import { describeKindForModel, parseActionWithItsKind, replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { createTrialReader } from '../../src/kinds/trial-input.ts';
import { createEmptyChanges } from '../../src/policy/approval/request-state.ts';
import { DraftLifecycle } from '../../src/policy/dispatch/draft-lifecycle.ts';
import { createDraft } from '../../src/policy/dispatch/draft-state.ts';
import { awaitWorker } from '../../src/policy/dispatch/draft-delays.ts';
import { aDispatch } from '../support/dispatches.ts';

afterEach(() => replaceConfiguredKinds([]));

const load = async (settings: object) =>
  loadConfiguredKinds(
    parseWrittenConfig({ kinds: [{ name: 'pay', activity: 'Pay', taskQueue: 'bank', ...settings }] }, '/'),
  );
const toAction = (payload: JsonObject, target: JsonObject = {}) => ({ kind: 'pay', target, payload });
const parse = (payload: JsonObject) => parseActionWithItsKind(toAction(payload)) as ReadyAction;
const AMOUNT = { type: 'object', properties: { amount: { type: 'number', maximum: 50, multipleOf: 0.01 } } };

describe("an activity kind's settings", () => {
  it.for<[object, string]>([
    [{ taskQueue: undefined }, 'kinds[0].taskQueue: is missing'],
    [{ taskQueue: 'mandate-effects' }, "one of Mandate's task queues"],
    [{ input: ['tenant'] }, 'kinds[0].input: unknown field'],
    [{ module: './pay.ts' }, 'kinds[0].module: unknown field'],
    [{ undo: 'maybe' }, 'kinds[0].undo'],
    [{ context: 'Pay' }, 'runs without approval'],
    [{ payload: { amount: { type: 'number' } } }, 'under "properties"'],
    [{ payload: { properties: { amount: { maximun: 5 } } } }, 'maximun'],
    [{ payload: { properties: { amount: { maximum: 5 } } } }, 'missing type'],
    [{ payload: { ...AMOUNT, required: ['amuont'] } }, 'requires amuont'],
    [{ payload: { type: 'string' } }, 'use "args"'],
    [{ target: { additionalProperties: true } }, 'target must list'],
    [{ payload: AMOUNT, inputs: ['Amount'] }, 'only appear once'],
    [{ payload: AMOUNT, key: ['invoice'] }, 'names invoice'],
    [{ payload: AMOUNT, inputs: ['tenant'], args: ['amount'] }, "tenant wouldn't reach"],
    [{ payload: {}, args: ['amount'] }, 'payload must list'],
    [{ args: ['amount'], messageType: 'bank.Payment' }, 'remove "args"'],
    [{ messageType: '*bankpb.Payment' }, 'full name of a protobuf message'],
  ])('are refused with the cause: %j', async ([settings, cause]) => {
    await expect(load(settings)).rejects.toThrow(cause);
  });

  it.for<[object, JsonObject, string]>([
    [{ payload: AMOUNT }, { amount: 60 }, 'amount: must be <= 50'],
    [{ payload: { ...AMOUNT, additionalProperties: true } }, { Amount: 60 }, 'Amount: the run sets'],
    [
      { payload: { properties: { lines: { type: 'array', items: AMOUNT } } } },
      { lines: [{ Amount: 60 }] },
      'lines.0.Amount: unknown field',
    ],
    [{ payload: AMOUNT }, { amuont: 1 }, 'amuont: unknown field'],
    [{ payload: { properties: { on: { type: 'string', format: 'date' } } } }, { on: 'Friday' }, 'format'],
    [{ key: ['invoice'] }, {}, 'invoice'],
    [{ args: ['invoice'] }, {}, 'invoice'],
    [{ inputs: ['tenant_id'] }, { TenantID: 'other' }, 'TenantID: the run sets'],
    [{ target: { properties: { account: {} } } }, { account: 'other' }, 'account: the run sets'],
    [{}, { amount: 1, Amount: 9_000 }, 'Amount: the run sets'],
  ])('%j refuse the payload %j', async ([settings, payload, cause]) => {
    await load(settings);

    expect(parse(payload)).toEqual({ ok: false, reason: expect.stringContaining(cause) });
  });

  it('accept an amount in cents', async () => {
    await load({ payload: AMOUNT });

    expect(parse({ amount: 19.99 }).ok).toBe(true);
  });

  it("take a Pydantic model's schema, and hide the inputs from the model", async () => {
    const $defs = { Address: { type: 'object', title: 'Address', properties: { country: { default: 'DE' } } } };
    const properties = { to: { anyOf: [{ $ref: '#/$defs/Address' }, { type: 'null' }], default: null } };
    await load({ payload: { $defs, properties, title: 'Payment', type: 'object' }, inputs: ['tenant'] });

    expect(adjustNewAction(toAction({ to: {} }), { tenant: 'acme', other: 1 }).adjustments).toMatchObject({
      added: { payload: { to: { country: 'DE' } } },
      inputs: { tenant: 'acme' },
    });
    expect(JSON.stringify(describeKindForModel('pay'))).toMatch(/^(?!.*tenant).*country/);
  });
});

describe('an action of an activity kind', () => {
  it('has the same key for a number and its text, and keeps its fields apart', async () => {
    await load({ key: ['a', 'b'] });

    expect(parse({ a: 42, b: 'x' }).key).toBe(parse({ b: 'x', a: '42', note: 'again' }).key);
    expect(parse({ a: '1,2', b: '3' }).key).not.toBe(parse({ a: '1', b: '2,3' }).key);
  });

  it('has a title without secrets or partial values', async () => {
    await load({});

    const { summary } = parse({ text: 'x'.repeat(200), dueDate: '2030-01-31', password: 'hunter2hunter2' });

    expect(summary).toBe('Pay: due date 2030-01-31, password [removed], …');
  });

  it("doesn't run if its kind has gained an input during the wait", async () => {
    await load({});
    const action = toAction({});
    const { adjustments } = adjustNewAction(action);
    await load({ inputs: ['tenant'] });

    const ready = parseActionWithItsKind(action, adjustments) as ReadyAction;
    expect(await ready.check({ settings: {} } as never)).toContain('have changed');
  });

  it("has its inputs and defaults in a rule's test", async () => {
    await load({ inputs: ['tenant'], payload: { properties: { currency: { default: 'EUR' } } } });

    expect(createTrialReader({ ruled: ['pay'], unlisted: [] })('pay', { tenant: 'acme' })).toEqual({
      input: { tenant: 'acme', currency: 'EUR' },
    });
  });

  it('alerts operators once, after three minutes without a worker', () => {
    const changes = createEmptyChanges();
    const lifecycle = new DraftLifecycle(createDraft(DispatchInput.parse(aDispatch('')), 0), changes);
    const waitUntil = (endMs: number) => {
      for (let nowMs = lifecycle.draft.deferred?.untilMs ?? 0; nowMs < endMs; nowMs = lifecycle.draft.deferred!.untilMs)
        awaitWorker(lifecycle, 'No worker is polling.', nowMs);
      return changes.notices.map((notice) => notice.class);
    };

    expect([180_000, 200_000, 3_600_000].map(waitUntil)).toEqual([[], ['worker_missing'], ['worker_missing']]);
  });
});
