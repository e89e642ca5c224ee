import { describe, expect, it } from 'vitest';
import { addApproverNote } from '../../../packages/tools/turn/approver-note.ts';
import { actionTools } from '../../../packages/tools/turn/index.ts';
import type { AllowedAction, JsonObject, Turn } from '../../../packages/tools/turn/types.ts';

const NOTE = 'Moves the checkout bug to 1.5.';
const CLOSED = {
  type: 'object',
  properties: { id: { type: 'string' } },
  required: ['id'],
  additionalProperties: false,
};
const PARTS = { type: 'object', properties: { target: CLOSED, payload: { type: 'object' } } };

/** Without a schema, the action isn't an MCP tool. */
function allow(payloadSchema?: JsonObject): AllowedAction {
  return { kind: 'update', description: '', needsApproval: true, schema: PARTS, payloadSchema };
}

function showSchema(payloadSchema: JsonObject, tool = 'update'): JsonObject | undefined {
  const reads = [{ tool: 'git/list', name: 'list', description: '', schema: CLOSED }];
  const turn = { phase: 'EXECUTE', actions: [allow(payloadSchema)], reads } as unknown as Turn;
  return actionTools(turn)[tool]?.inputSchema['~standard'].jsonSchema.input();
}

const call = (schema: JsonObject | undefined, input: unknown) => addApproverNote(allow(schema)).toProposal(input);

describe("an action's tool", () => {
  it.each([false, true, { type: 'number' }])(
    'asks for an optional note, and sends it as the reason, if additionalProperties is %j',
    (additionalProperties) => {
      const own = { ...CLOSED, additionalProperties };

      expect(showSchema(own)).toEqual({
        ...own,
        properties: { ...own.properties, note_for_approver: { type: 'string', description: expect.any(String) } },
      });
      const { action, reason } = call(own, { id: 'a', note_for_approver: NOTE });
      expect(action).toEqual({ kind: 'update', target: {}, payload: { id: 'a' } });
      expect(reason).toBe(NOTE);
    },
  );

  it.each([
    { target: { id: 'a' }, payload: { reason: 'own' }, note_for_approver: NOTE },
    { target: { id: 'a' }, payload: { reason: 'own', note_for_approver: NOTE } },
    { target: { id: 'a', note_for_approver: NOTE }, payload: { reason: 'own' } },
  ])('keeps the note out of a target and a payload: %#', (input) => {
    const { action, reason } = call(undefined, input);

    expect(action).toEqual({ kind: 'update', target: { id: 'a' }, payload: { reason: 'own' } });
    expect(reason).toBe(NOTE);
  });

  it.each(['note_for_approver', 'Note_For_Approver'])('leaves its own argument %s alone', (name) => {
    const own = { type: 'object', properties: { [name]: { type: 'number' } } };

    expect(showSchema(own)?.['properties']).toMatchObject({ ...own.properties, note_for_approver_2: {} });
    expect(call(own, { [name]: 7, note_for_approver_2: NOTE })).toMatchObject({
      action: { payload: { [name]: 7 } },
      reason: NOTE,
    });
  });

  it.each<JsonObject>([
    { patternProperties: { '^[a-z_]+$': { type: 'string' } } },
    { patternProperties: { '(': {} } },
    { anyOf: [CLOSED] },
    { oneOf: [CLOSED] },
    { $ref: '#/definitions/own', definitions: { own: CLOSED } },
    { properties: { child: { $ref: '#' } } },
  ])('asks for no note, and takes no argument away, if its schema has %j', (part) => {
    const own = { type: 'object', ...part };

    expect(showSchema(own)).toEqual(own);
    const event = call(own, { note_for_approver: 'own' });
    expect(event).toMatchObject({ action: { payload: { note_for_approver: 'own' } } });
    expect(event).not.toHaveProperty('reason');
  });

  it('has room for the note beside other patterns, and a limit on its arguments', () => {
    const schema = showSchema({ type: 'object', patternProperties: { '^x-': {} }, maxProperties: 1 });

    expect(schema).toMatchObject({ properties: { note_for_approver: {} }, maxProperties: 2 });
  });

  it.each([null, 7, ['a'], { text: 'a' }, '', ' \n', 'x'.repeat(600_000)].map((note) => ({ note })))(
    'proposes its action without a reason if the note is unusable: %#',
    ({ note }) => {
      const event = call(CLOSED, { id: 'a', note_for_approver: note });

      expect(event.action).toEqual({ kind: 'update', target: {}, payload: { id: 'a' } });
      expect(event).not.toHaveProperty('reason');
    },
  );

  it('shortens a long note between words, to one valid line', () => {
    const { reason } = call(CLOSED, { note_for_approver: `Pays\n\0\ud800 ${'1234567.50 '.repeat(99_000)}` });

    expect(reason).toBe(`Pays${' 1234567.50'.repeat(35)}…`);
  });

  it.each([{ id: 'a' }, null, 'text', ['a']].map((input) => ({ input })))(
    'sends $input as it did before there were notes',
    ({ input }) => {
      expect(call(CLOSED, input)).toStrictEqual({
        action: { kind: 'update', target: {}, payload: input },
      });
    },
  );
});

it("a read's tool asks for no note", () => {
  expect(showSchema(CLOSED, 'list')).toEqual(CLOSED);
});
