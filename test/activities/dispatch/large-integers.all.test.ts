import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { loadKind } from '../../../src/kinds/load-kind.ts';
import { replaceConfiguredKinds } from '../../../src/kinds/table.ts';
import { validateRunRequest } from '../../../src/policy/run/admission.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { anAgentStage, aRunRequest } from '../../support/pipelines.ts';
import { openOn } from '../../support/requests.ts';

const ID = '9007199254740993';
const ROUNDED = Number(ID);

let desk: Desk;
beforeAll(async () => {
  desk = await openDesk({});
  const definition = {
    target: z.object({}),
    payload: z.object({ number: z.coerce.number().optional(), big: z.coerce.bigint().optional() }),
    undo: 'yes',
    summarize: () => 'Pay',
    execute: async ({ payload }: { payload: { big?: bigint } }) => ({ happened: { paid: String(payload.big) } }),
  };
  replaceConfiguredKinds([await loadKind({ name: 'pay', module: '', definition })]);
});
afterAll(async () => {
  replaceConfiguredKinds([]);
  await desk.close();
});

const pay = (payload: JsonObject) => ({ kind: 'pay', target: {}, payload });
const unasked = (payload: JsonObject) => aDispatch('', { action: pay(payload), approval: 'none' });

describe('an integer above 2^53 from any Temporal client', () => {
  it.each<[JsonObject, object]>([
    [{ big: ID }, { status: 'completed', receipt: { paid: ID } }],
    [{ big: ROUNDED }, { status: 'rejected', error: expect.stringContaining('send it as a string') }],
    [{ number: ID }, { status: 'rejected', error: expect.stringContaining('Its schema') }],
  ])('only reaches a module with all its digits: %j', async (payload, outcome) => {
    expect(await desk.follow(unasked(payload))).toMatchObject(outcome);
  });

  it("doesn't run in an action that an earlier version has admitted", async () => {
    const request = unasked({ number: 1 });
    await desk.propose(request);
    const edited = pay({ number: ROUNDED });
    await desk.store.requests.updateRequest({ id: request.draftId, call: 'old', nowMs: Date.now() }, (stored) => ({
      state: { ...stored!.state, draft: { ...stored!.state.draft!, edited, digests: [digestOf(edited)] } },
      createCallerAnswer: () => null,
    }));

    expect(await desk.goOn(request.draftId)).toMatchObject({
      status: 'verify_failed',
      error: expect.stringContaining('too large'),
    });
  });

  it("is refused in another program's request, and in an edit of one", async () => {
    const ask = (id: number) =>
      openOn(desk.store, { action: { kind: 'own', target: {}, payload: { id } }, editable: ['id'] });

    await expect(ask(ROUNDED)).rejects.toThrow('action.payload.id');
    const answer = await (await ask(1)).decide({ by: 'ana', verdict: 'approve', edits: { id: ROUNDED } });
    expect(answer).toMatchObject({ status: 'pending', message: expect.stringContaining('too large') });
  });

  it('is refused as the value of an expression', () => {
    const request = aRunRequest([anAgentStage()], { variables: { account: { cel: ID } } });

    expect(JSON.stringify(validateRunRequest(request, 'run'))).toContain(`${ID}, which would lose digits`);
  });
});
