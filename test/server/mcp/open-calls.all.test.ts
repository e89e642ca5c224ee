import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { sql } from 'kysely';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { convertDataFolder } from '../../../src/cli/setup/convert-data-folder.ts';
import { getStoreLocation } from '../../../src/config/config.ts';
import { getMcpPath, saveJson } from '../../../src/config/mcp/files.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { RelayStep, RunOutcome } from '../../../src/integrations/mcp/gate.ts';
import { recordRun } from '../../../src/server/mcp/governed.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { findFiles } from '../../support/erasure.ts';
import { leaveUnnoticed } from '../../support/leave-unnoticed.ts';
import { McpCalls } from '../../support/mcp-calls.ts';
import { until } from '../../support/until.ts';

const RULES = 'approvers: [ana]\nallow: [{ tool: bank/pay }, { tool: bank/note, irreversible: false }]';
const HAPPENED: RunOutcome = { outcome: 'happened', result: { content: [] } };
const TIMED_OUT = { outcome: 'unknown', error: 'timed out' } as const;

const read = (step: RelayStep): string => (step.do === 'answer' ? JSON.stringify(step.result.content) : step.do);

describeOnSharedDatabases('the calls of MCP clients', (useDatabase) => {
  let world: CallWorld;
  beforeAll(async () => void (world = await CallWorld.start({ env: await useDatabase() })));
  afterAll(() => world.stop());

  const start = (): McpCalls => new McpCalls(world, RULES);
  const anInput = (): JsonObject => ({ to: randomUUID() });

  async function backdate(id: string, days: number): Promise<void> {
    const time = new Date(Date.now() - days * 86_400_000).toISOString();
    const database = await openDatabase(getStoreLocation(world.mandate.config));
    await database.write(async (tx) => {
      const identity = sql`(select identity from tool_calls where id = ${id})`;
      await sql`update mcp_calls set changed_at = ${time} where identity = ${identity}`.execute(tx);
      await sql`update effect_claims set settled_at = ${time} where draft_id = ${id}`.execute(tx);
    });
    await database.close();
  }

  /** Returns the request for which a call waits. */
  async function findRequest(step: RelayStep) {
    expect(read(step)).toContain('Waiting');
    return until('the request', async () =>
      (await world.client.inbox()).find(({ requestId }) => read(step).includes(requestId)),
    );
  }

  /** Writes the file of a call as 0.2.0 did. */
  function saveEarlierCall(key: string, input: JsonObject, more: object): void {
    const [scope, tool] = ['["mcp","bank"]', 'bank/pay'];
    const call = { key, scope, digest: digestOf([scope, tool, input]), session: 'old', tool, input, definition: '' };
    const file = getMcpPath(world.mandate.folder, 'calls', `${key}.json`);
    saveJson(file, { ...call, message: randomUUID(), changedMs: Date.now(), ...more });
  }

  it('gives back the claim of an attempt whose permit was lost in a restart', async () => {
    const [input, attempt] = [anInput(), randomUUID()];
    await start().ask('pay', input, { attempt });
    await start().giveBack(attempt);

    const mcp = start();
    const step = await mcp.ask('pay', input);
    expect(step.do).toBe('run');
    await mcp.end(step, HAPPENED);
  });

  it("doesn't repeat a call whose client has timed out while the server stalled", async () => {
    const [mcp, input] = [start(), anInput()];
    const { permit } = (await mcp.ask('pay', input)) as Extract<RelayStep, { do: 'run' }>;

    await recordRun({ ...HAPPENED, permit, isDelivered: true }, mcp.shared, leaveUnnoticed());
    await mcp.shared.openCalls.flush();
    expect(await mcp.ask('pay', input, { signal: leaveUnnoticed() })).toMatchObject({ do: 'answer' });
    await mcp.shared.openCalls.flush();

    expect(await mcp.ask('pay', input)).toMatchObject({ do: 'answer', result: { content: expect.any(Array) } });
  });

  it('keeps the claim of a call that was sent before a restore', async () => {
    const [input, attempt] = [anInput(), randomUUID()];
    const digest = digestOf(['["mcp","bank"]', 'bank/pay', input]);
    start().shared.openCalls.sent.save({ key: randomUUID(), digest, id: 'lost', holder: 'old', sentMs: Date.now() });
    await start().ask('pay', input, { attempt });
    await start().giveBack(attempt);

    expect(read(await start().ask('pay', input))).toContain('Outcome unknown');
  });

  it('sends a payment that equals one which a person settled a month ago', async () => {
    const [mcp, input] = [start(), anInput()];
    const id = await mcp.end(await mcp.ask('pay', input), TIMED_OUT);
    expect(read(await mcp.ask('pay', input, { id: 'two' }))).toContain('Outcome unknown');
    await world.client.reconcile(id, { by: 'ana', outcome: 'happened', reason: 'checked' });
    await backdate(id, 30);

    expect(await mcp.ask('pay', input, { id: 'three' })).toMatchObject({ do: 'run' });
  });

  it('asks once about a call that equals one whose result another session missed yesterday', async () => {
    const [mcp, input] = [start(), anInput()];
    const id = await mcp.end(await mcp.ask('pay', input), HAPPENED, false);
    await backdate(id, 1);

    expect(read(await mcp.ask('pay', input, { id: 'two' }))).toContain('Waiting');
    const asked = (await world.client.inbox()).find(({ warning }) => warning?.includes(id));
    await castVote(world.client, asked?.requestId ?? '', { by: 'ana', verdict: 'approve' });
    await mcp.end(await mcp.ask('pay', input, { id: 'two' }), HAPPENED);
    expect(await mcp.ask('pay', input, { id: 'two' })).toMatchObject({ do: 'run' });
  });

  it('asks about a change that overlaps an equal one, and does not give it the result of the other', async () => {
    const [mcp, input] = [start(), anInput()];
    const steps = await Promise.all([mcp.ask('pay', input), mcp.ask('pay', input)]);

    expect(steps.map(read)).toEqual(['run', expect.stringContaining('Waiting')]);
    await mcp.end(steps[0], HAPPENED);
    expect(read(await mcp.ask('pay', input))).toContain('Waiting');
  });

  it('runs duplicate calls that follow each other, and reversible ones that overlap', async () => {
    const [mcp, input] = [start(), anInput()];
    for (const _ of [1, 2]) await mcp.end(await mcp.ask('pay', input), HAPPENED);

    expect((await Promise.all([mcp.ask('note', input), mcp.ask('note', input)])).map(read)).toEqual(['run', 'run']);
  });

  it('does not send a call again that was running when Mandate died, and keeps no arguments in files', async () => {
    const input = anInput();
    await start().ask('pay', input);

    expect(read(await start().ask('pay', input, { id: 'two' }))).toContain('Outcome unknown');
    expect(findFiles(getMcpPath(world.mandate.folder), input['to'] as string)).toEqual([]);
  });

  it('does not send a call again of which only the data folder knows', async () => {
    const [mcp, input] = [start(), anInput()];
    const digest = digestOf(['["mcp","bank"]', 'bank/pay', input]);
    mcp.shared.openCalls.sent.save({ key: randomUUID(), digest, id: 'lost', holder: '', sentMs: 0 });

    expect(read(await mcp.ask('pay', input))).toContain('the record of it is lost');
    expect(read(await start().ask('pay', input))).toContain('Outcome unknown');
  });

  describe('with a rule that says irreversible: true', () => {
    const MINUTE = 1 / (24 * 60);
    const APPROVAL = { by: 'ana', verdict: 'approve', reason: 'checked' } as const;
    const startMarked = (): McpCalls =>
      new McpCalls(
        world,
        `version: 2
approvers: [ana]
allow: [{ tool: bank/pay, irreversible: true }]
ask: [{ tool: bank/pay, when: input.amount > 100, editable: [amount], irreversible: true }]`,
      );
    const aPayment = (amount = 40): JsonObject => ({ ...anInput(), amount });

    it('needs one approval for each repeat, also in another session after a restart', async () => {
      const [before, mcp, input] = [startMarked(), startMarked(), aPayment()];
      await backdate(await before.end(await before.ask('pay', input, { id: 'old' }), HAPPENED), 10 * MINUTE);

      const { requestId, warningCode } = await findRequest(await mcp.ask('pay', input));
      expect(warningCode).toBe('already_ran');
      await castVote(world.client, requestId, APPROVAL);
      await mcp.end(await mcp.ask('pay', input), HAPPENED);

      expect((await findRequest(await mcp.ask('pay', input))).requestId).not.toBe(requestId);
    });

    it('keeps a repeat waiting after the 15 minutes, and tells the model that the first call ran', async () => {
      const [mcp, input] = [startMarked(), aPayment()];
      const id = await mcp.end(await mcp.ask('pay', input), HAPPENED);
      const { requestId } = await findRequest(await mcp.ask('pay', input));
      await backdate(id, 1);

      expect(read(await mcp.ask('pay', input))).toContain('Waiting. Already ran');
      await castVote(world.client, requestId, { ...APPROVAL, verdict: 'reject' });
      expect(read(await mcp.ask('pay', input))).toContain('The earlier one has run');
    });

    it.each([900, 40])('warns of a call for %i after an approver has lowered 900 to 40', async (amount) => {
      const [mcp, input] = [startMarked(), aPayment(900)];
      const { requestId } = await findRequest(await mcp.ask('pay', input));
      await castVote(world.client, requestId, { ...APPROVAL, edits: { amount: 40 } });
      await mcp.end(await mcp.ask('pay', input), HAPPENED);

      expect(await findRequest(await mcp.ask('pay', { ...input, amount }))).toMatchObject({
        warningCode: 'already_ran',
      });
    });

    it('runs after 15 minutes, after a refusal, or with other arguments', async () => {
      const [mcp, input] = [startMarked(), aPayment()];
      await backdate(await mcp.end(await mcp.ask('pay', input), HAPPENED), 16 * MINUTE);
      await mcp.end(await mcp.ask('pay', input), { outcome: 'failed', error: 'invalid arguments' });
      await mcp.end(await mcp.ask('pay', input), HAPPENED);

      expect(read(await mcp.ask('pay', { ...input, amount: 41 }))).toBe('run');
    });
  });

  describe('with a reworded reason', () => {
    const FAILED = { outcome: 'failed', error: 'declined' } as const;

    function word(): Record<'bare' | 'wet' | 'damaged', JsonObject> {
      const bare = { to: randomUUID(), amount: 40 };
      return { bare, wet: { ...bare, reason: 'wet box' }, damaged: { ...bare, reason: 'damaged items' } };
    }

    it.each<[string, RunOutcome | undefined, boolean]>([
      ['has timed out', TIMED_OUT, true],
      ['has ended with an unclear error', { ...TIMED_OUT, hasEnded: true }, true],
      ['has succeeded, but its answer was lost', HAPPENED, false],
      ['is still running', undefined, false],
    ])('needs approval in any session if the first call %s', async (_, outcome, isDelivered) => {
      const [mcp, { bare, wet, damaged }] = [start(), word()];
      const first = await mcp.ask('pay', wet);
      if (outcome !== undefined) await mcp.end(first, outcome, isDelivered);

      const { requestId, warningCode } = await findRequest(await mcp.ask('pay', damaged, { id: 'two' }));
      expect(warningCode).toBe('possible_duplicate');
      expect(read(await mcp.ask('pay', bare))).toContain('Waiting');
      await castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });
      expect(read(await mcp.ask('pay', damaged, { id: 'two' }))).toBe('run');
    });

    it('runs if the first call was answered, can be undone, or had another amount', async () => {
      const [mcp, { wet, damaged }] = [start(), word()];
      await mcp.end(await mcp.ask('pay', wet), HAPPENED);
      await mcp.end(await mcp.ask('pay', { ...wet, amount: 41 }), TIMED_OUT);
      await mcp.end(await mcp.ask('note', wet), TIMED_OUT);

      expect([await mcp.ask('pay', damaged), await mcp.ask('note', damaged)].map(read)).toEqual(['run', 'run']);
    });

    it('runs after a failure, and then holds back a retry of the failed call', async () => {
      const [mcp, { wet, damaged }] = [start(), word()];
      await mcp.end(await mcp.ask('pay', wet), FAILED, false);
      await mcp.end(await mcp.ask('pay', damaged), TIMED_OUT);

      expect(read(await mcp.ask('pay', wet))).toContain('Waiting');
    });

    it("takes the place of a call that didn't happen, so that checking on that one runs nothing", async () => {
      const [mcp, { wet, damaged }] = [start(), word()];
      const first = await mcp.ask('pay', wet);
      await world.client.reconcile(await mcp.end(first, TIMED_OUT), { by: 'ana', outcome: 'did_not_happen' });
      await mcp.end(await mcp.ask('pay', damaged), HAPPENED);

      expect(read(await mcp.ask('pay', wet, { key: first.do === 'run' ? first.permit.key : '' }))).toContain(
        'Not done',
      );
    });

    it("doesn't tell another session that its call is done, and forgets a missed result after a week", async () => {
      const [mcp, recent, old] = [start(), word(), word()];
      await mcp.end(await mcp.ask('pay', recent.wet), HAPPENED, false);
      await backdate(await mcp.end(await mcp.ask('pay', old.wet), HAPPENED, false), 8);
      await findRequest(await mcp.ask('pay', recent.damaged, { id: 'two' }));

      expect(read(await mcp.ask('pay', recent.damaged, { id: 'two' }))).toContain('Pending review');
      expect(read(await mcp.ask('pay', old.damaged))).toBe('run');
    });

    it('asks again if an edit makes it resemble a call that may have run', async () => {
      const { wet, damaged } = word();
      const mcp = new McpCalls(
        world,
        `version: 2\n${RULES}\nask: [{ tool: bank/pay, when: input.amount > 100, editable: [amount] }]`,
      );
      const large = { ...damaged, amount: 900 };
      const { requestId } = await findRequest(await mcp.ask('pay', large));
      const id = await mcp.end(await mcp.ask('pay', wet), TIMED_OUT);
      await castVote(world.client, requestId, { by: 'ana', verdict: 'approve', edits: { amount: 40 } });

      const renewed = await findRequest(await mcp.ask('pay', large));
      expect((await world.client.request(renewed.requestId)).context['concern']).toContain(id);
      await castVote(world.client, renewed.requestId, { by: 'ana', verdict: 'approve' });
      expect(await mcp.ask('pay', large)).toMatchObject({ do: 'run', edits: { amount: 40 } });
    });

    it('replaces an open request that offers the session once its copy has run', async () => {
      const [mcp, { wet, damaged }] = [new McpCalls(world, 'approvers: [ana]\nextends: none'), word()];
      const first = await findRequest(await mcp.ask('pay', wet));
      const copy = await findRequest(await mcp.ask('pay', damaged));
      await castVote(world.client, copy.requestId, { by: 'ana', verdict: 'approve' });
      await mcp.end(await mcp.ask('pay', damaged), HAPPENED);

      expect(await findRequest(await mcp.ask('pay', wet))).toMatchObject({ warningCode: 'possible_duplicate' });
      expect((await world.client.draft(first.requestId)).error).toContain('possible duplicate');
    });

    it('runs only one of two calls that arrive together', async () => {
      const [mcp, { wet, damaged }] = [start(), word()];
      const steps = await Promise.all([mcp.ask('pay', wet), mcp.ask('pay', damaged)]);

      expect(steps.filter((step) => step.do === 'run')).toHaveLength(1);
    });

    it('needs approval if only the data folder knows of the first call', async () => {
      const [mcp, { wet, damaged }] = [start(), word()];
      const id = await mcp.end(await mcp.ask('pay', wet), TIMED_OUT);
      const database = await openDatabase(getStoreLocation(world.mandate.config));
      await database.write((tx) =>
        sql`delete from mcp_calls where identity = (select identity from tool_calls where id = ${id})`.execute(tx),
      );
      await database.close();

      expect(await findRequest(await start().ask('pay', damaged))).toMatchObject({ warningCode: 'similar_action' });
    });

    it.each(['damaged', 'wet'] as const)(
      "asks again if a colleague's approval has paid the copy that says %s",
      async (wording) => {
        const [mcp, words] = [new McpCalls(world, 'ask: [{ tool: bank/pay, approvers: [ana, ben] }]'), word()];
        const steps = await Promise.all([mcp.ask('pay', words.wet), mcp.ask('pay', words[wording])]);
        const [first, copy] = [await findRequest(steps[0]), await findRequest(steps[1])];
        await castVote(world.client, copy.requestId, { by: 'ben', verdict: 'approve' });
        const { key = '' } = (await world.mandate.store.mcpCalls.findByAction('["mcp","bank"]', copy.requestId)) ?? {};
        await mcp.end(await mcp.ask('pay', words[wording], { key }), HAPPENED);
        await castVote(world.client, first.requestId, { by: 'ana', verdict: 'approve' });

        const renewed = await findRequest(await mcp.ask('pay', words.wet));
        expect(renewed.warning).toContain(copy.requestId);
        await castVote(world.client, renewed.requestId, { by: 'ana', verdict: 'approve' });
        expect(read(await mcp.ask('pay', words.wet))).toBe('run');
      },
    );
  });

  it("doesn't send an invalid edit of a request that was stored without its tool's schema", async () => {
    const mcp = new McpCalls(world, 'ask: [{ tool: bank/pay, approvers: [ana], editable: [amount] }]');
    const input = { ...anInput(), amount: 90 };
    const { requestId } = await findRequest(await mcp.ask('pay', input));
    await castVote(world.client, requestId, { by: 'ana', verdict: 'approve', edits: { amount: -9 } });

    const step = await mcp.ask('pay', input, { inputSchema: { properties: { to: {}, amount: { minimum: 1 } } } });

    expect(read(step)).toMatch(/Not done.*amount: must be >= 1/);
  });

  it('takes over the open calls of 0.2.0, and deletes their files', async () => {
    const [unknown, lost, key, attempt] = [anInput(), anInput(), randomUUID(), randomUUID()];
    const call = { session: 'old', tool: 'bank/pay', input: unknown, key, callId: key, attempt };
    const given = { ...call, waitSeconds: 0, repeatable: false, store: true, timeoutSeconds: 900 };
    world.writeRules(RULES);
    const { id = '' } = await world.calls.govern('mcp', given);
    saveEarlierCall(key, unknown, { requestId: id, sent: [id], attempt });
    saveEarlierCall(randomUUID(), lost, { requestId: 'lost', sent: ['lost'], isUnknown: true });
    await convertDataFolder(world.mandate.folder, world.mandate.store);
    const mcp = start();

    expect(read(await mcp.ask('pay', unknown))).toMatch(new RegExp(`Outcome unknown.*${id}`));
    expect(read(await mcp.ask('pay', lost))).toContain('the record of it is lost');
    expect(existsSync(getMcpPath(world.mandate.folder, 'calls'))).toBe(false);
  });
});
