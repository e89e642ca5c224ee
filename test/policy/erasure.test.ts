import { expect, it } from 'vitest';
import { DispatchInput } from '../../src/contract/dispatch/dispatch.ts';
import { createDraft } from '../../src/policy/dispatch/draft-state.ts';
import { eraseFields, type Erasure } from '../../src/policy/erasure/fields.ts';
import { emptyRequest } from '../../src/policy/erasure/request.ts';

it("removes the title and the risk of an action's approval, and keeps its approvers", () => {
  const input = DispatchInput.parse({
    draftId: 'a'.repeat(24),
    action: { kind: 'pay', target: {}, payload: {} },
    agent: 'clerk',
    run: 'one',
    requester: 'gus',
    approval: { approvers: [{ id: 'ana' }], title: 'Pay Jonas', risk: 'Jonas is paid twice' },
  });

  const { draft } = emptyRequest({ requestId: '', workflowId: '', createdAtMs: 0, draft: createDraft(input, 0) });

  expect(JSON.stringify(draft)).not.toContain('Jonas');
  expect(draft?.request.approval).toMatchObject({ approvers: [{ id: 'ana' }] });
});

it('applies a table, and keeps the fields of earlier versions unless told otherwise', () => {
  type Row = { id: string; text: string; note?: string };
  const table: Erasure<Row> = { id: 'keep', text: () => '', note: 'drop' };
  // @ts-expect-error A table has to list an optional field too.
  ({ id: 'keep', text: 'keep' }) satisfies Erasure<Row>;
  // @ts-expect-error A required field can't be dropped.
  ({ id: 'keep', text: 'drop', note: 'drop' }) satisfies Erasure<Row>;
  const row = { id: '1', text: 'secret', note: 'secret', old: 7 };

  expect(eraseFields<Row>(row, table)).toEqual({ id: '1', text: '', old: 7 });
  expect(eraseFields<Row>(row, table, 'drop')).toEqual({ id: '1', text: '' });
});
