import { beforeEach, describe, expect, it, vi } from 'vitest';
import { actionTools, type Turn } from '../../../packages/tools/turn/index.ts';
import type { JsonObject } from '../../../packages/tools/turn/types.ts';

const sent = vi.hoisted(() => [] as Record<string, unknown>[]);
vi.mock('@temporalio/workflow', () => ({
  executeChild: async (_: string, { args }: { args: Record<string, unknown>[] }) => {
    sent.push(...args);
    return { outcome: 'planned' };
  },
}));
beforeEach(() => void sent.splice(0));

const NOTE = 'Moves the checkout bug to 1.5.';
const CLOSED = {
  type: 'object',
  properties: { id: { type: 'string' } },
  required: ['id'],
  additionalProperties: false,
};
const PARTS = { type: 'object', properties: { target: CLOSED, payload: { type: 'object' } } };

/** Without a schema, the action isn't an MCP tool. */
function createTools(payloadSchema?: JsonObject) {
  const turn = {
    phase: 'EXECUTE',
    prompt: 'Prepare the release.',
    actions: [{ kind: 'update', description: '', needsApproval: true, schema: PARTS, payloadSchema }],
    reads: [{ tool: 'git/list', name: 'list', description: '', schema: CLOSED }],
  } as unknown as Turn;
  const { update, list } = actionTools(turn);
  return { tool: update!, schema: update!.inputSchema['~standard'].jsonSchema.input(), list: list! };
}

async function call(schema: JsonObject | undefined, input: unknown): Promise<Record<string, unknown>> {
  await createTools(schema).tool.execute(input as JsonObject);
  return sent.at(-1)!;
}

describe("an action's tool", () => {
  it.each([false, true, { type: 'number' }])(
    'asks for an optional note, and sends it as the reason, if additionalProperties is %j',
    async (additionalProperties) => {
      const own = { ...CLOSED, additionalProperties };

      expect(createTools(own).schema).toEqual({
        ...own,
        properties: { ...own.properties, note_for_approver: { type: 'string', description: expect.any(String) } },
      });
      const { action, reason } = await call(own, { id: 'a', note_for_approver: NOTE });
      expect(action).toEqual({ kind: 'update', target: {}, payload: { id: 'a' } });
      expect(reason).toBe(NOTE);
    },
  );

  it.each([
    { target: { id: 'a' }, payload: { reason: 'own' }, note_for_approver: NOTE },
    { target: { id: 'a' }, payload: { reason: 'own', note_for_approver: NOTE } },
    { target: { id: 'a', note_for_approver: NOTE }, payload: { reason: 'own' } },
  ])('keeps the note out of a target and a payload: %#', async (input) => {
    const { action, reason } = await call(undefined, input);

    expect(action).toEqual({ kind: 'update', target: { id: 'a' }, payload: { reason: 'own' } });
    expect(reason).toBe(NOTE);
  });

  it.each(['note_for_approver', 'Note_For_Approver'])('leaves its own argument %s alone', async (name) => {
    const own = { type: 'object', properties: { [name]: { type: 'number' } } };

    expect(createTools(own).schema['properties']).toMatchObject({ ...own.properties, note_for_approver_2: {} });
    expect(await call(own, { [name]: 7, note_for_approver_2: NOTE })).toMatchObject({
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
  ])('asks for no note, and takes no argument away, if its schema has %j', async (part) => {
    const own = { type: 'object', ...part };

    expect(createTools(own).schema).toEqual(own);
    const event = await call(own, { note_for_approver: 'own' });
    expect(event).toMatchObject({ action: { payload: { note_for_approver: 'own' } } });
    expect(event).not.toHaveProperty('reason');
  });

  it('has room for the note beside other patterns, and a limit on its arguments', () => {
    const { schema } = createTools({ type: 'object', patternProperties: { '^x-': {} }, maxProperties: 1 });

    expect(schema).toMatchObject({ properties: { note_for_approver: {} }, maxProperties: 2 });
  });

  it.each([null, 7, ['a'], { text: 'a' }, '', ' \n', 'x'.repeat(600_000)].map((note) => ({ note })))(
    'proposes its action without a reason if the note is unusable: %#',
    async ({ note }) => {
      const event = await call(CLOSED, { id: 'a', note_for_approver: note });

      expect(event['action']).toEqual({ kind: 'update', target: {}, payload: { id: 'a' } });
      expect(event).not.toHaveProperty('reason');
    },
  );

  it('shortens a long note between words, to one valid line', async () => {
    const { reason } = await call(CLOSED, { note_for_approver: `Pays\n\0\ud800 ${'1234567.50 '.repeat(99_000)}` });

    expect(reason).toBe(`Pays${' 1234567.50'.repeat(35)}…`);
  });

  it.each([{ id: 'a' }, null, 'text', ['a']].map((input) => ({ input })))(
    'sends $input as it did before there were notes',
    async ({ input }) => {
      expect(await call(CLOSED, input)).toStrictEqual({
        type: 'proposal',
        id: expect.any(String),
        action: { kind: 'update', target: {}, payload: input },
        seen: [],
      });
    },
  );

  it("doesn't count an ID in a note as seen", async () => {
    const input = { id: 'ord-4711', note_for_approver: 'Closes ord-4711.' };
    const messages = [{ role: 'assistant', content: [{ type: 'tool-call', toolName: 'update', input }] }];

    await createTools(CLOSED).tool.execute(input, { messages });

    expect(sent).toMatchObject([{ seen: [] }]);
  });
});

it("a read's tool asks for no note", () => {
  expect(createTools(CLOSED).list.inputSchema['~standard'].jsonSchema.input()).toEqual(CLOSED);
});
