import { randomUUID } from 'node:crypto';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { RelayStep } from '../../../src/integrations/mcp/gate.ts';
import { toErred } from '../../../src/integrations/mcp/outcome.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { describeOnSharedDatabases } from '../../support/databases.ts';
import { findColumns, pruneContent } from '../../support/erasure.ts';
import { hardening } from '../../support/hardening.ts';
import { McpCalls } from '../../support/mcp-calls.ts';
import { until } from '../../support/until.ts';

const RULES = `approvers: [ana]
allow:
  - { tool: bank/pay }
  - { tool: bank/note, irreversible: false }
  - { tool: bank/mail, irreversible: false, budget: { max: 1, per: 1h } }`;
const DAY = 86_400_000;
const DECLINED = toErred('Declined', false);

const read = (step: RelayStep): string => (step.do === 'answer' ? JSON.stringify(step.result.content) : step.do);

describeOnSharedDatabases("a relayed tool's ordinary error", (useDatabase) => {
  let world: CallWorld;
  let config: Awaited<ReturnType<typeof hardening>>;
  beforeAll(async () => {
    config = await hardening({ breaker: { threshold: 3 } });
    world = await CallWorld.start({ env: { ...(await useDatabase()), ...config.env } });
  });
  afterEach(() => void vi.useRealTimers());
  afterAll(async () => {
    await world.stop();
    await config.remove();
  });

  /** Each one is like a restart of Mandate. */
  const start = (): McpCalls => new McpCalls(world, RULES);
  const anInput = (): JsonObject => ({ to: randomUUID(), amount: 40 });

  async function fail(input: JsonObject, outcome = DECLINED, tool = 'pay'): Promise<string> {
    const mcp = start();
    return mcp.end(await mcp.ask(tool, input), outcome, true);
  }

  async function findRequest(step: RelayStep) {
    expect(read(step)).toContain('Waiting');
    return until('the request', async () =>
      (await world.client.inbox()).find(({ requestId }) => read(step).includes(requestId)),
    );
  }

  async function approve(step: RelayStep): Promise<void> {
    await castVote(world.client, (await findRequest(step)).requestId, { by: 'ana', verdict: 'approve' });
  }

  it('is recorded as unknown', async () => {
    const id = await fail(anInput());

    expect(await world.client.draft(id)).toMatchObject({ status: 'needs_reconciliation', error: 'Declined' });
    expect(await world.mandate.verifyLedger()).toMatchObject({ ok: true });
  });

  it('makes an identical retry need approval, in another session after a restart', async () => {
    const input = anInput();
    await fail(input);

    expect(await findRequest(await start().ask('pay', input, { id: 'two' }))).toMatchObject({ warningCode: 'erred' });
  });

  it('makes a reworded retry need approval', async () => {
    const input = anInput();
    await fail({ ...input, reason: 'wet box' });

    const retry = await start().ask('pay', { ...input, reason: 'damaged' });
    expect(await findRequest(retry)).toMatchObject({ warningCode: 'possible_duplicate' });
  });

  it('no longer counts once an approved retry has succeeded', async () => {
    const [mcp, input] = [start(), anInput()];
    await fail(input);
    await approve(await mcp.ask('pay', input));
    await mcp.end(await mcp.ask('pay', input), { outcome: 'happened' });

    expect(read(await mcp.ask('pay', input))).toBe('run');
  });

  it.each([
    [6, {}, 'Waiting'],
    [8, {}, 'run'],
    [8, { reason: 'again' }, 'run'],
  ])('after %i days, leaves a retry with %j to: %s', async (days, remarks, expected) => {
    const input = anInput();
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() - days * DAY, shouldAdvanceTime: true });
    const mcp = start();
    await mcp.end(await mcp.ask('pay', input), DECLINED, true);
    vi.useRealTimers();
    // Without this, the row would be gone, and its age wouldn't be tested.
    vi.spyOn(mcp.shared.openCalls, 'tidy').mockResolvedValue();

    expect(read(await mcp.ask('pay', { ...input, ...remarks }))).toContain(expected);
  });

  it("doesn't hold back corrected calls, or open a circuit breaker", async () => {
    const input = anInput();
    for (const amount of [1, 2, 3, 4]) await fail({ ...input, amount });

    expect(read(await start().ask('pay', input))).toBe('run');
  });

  it('lets a tool with irreversible: false be repeated at once, and opens no circuit breaker', async () => {
    const input = anInput();
    const ids = [];
    for (const _ of [1, 2, 3, 4]) ids.push(await fail(input, toErred('Not found', true), 'note'));

    expect(await world.client.draft(ids[3] ?? '')).toMatchObject({ status: 'completed_with_error' });
  });

  it('keeps its budget spent', async () => {
    await fail(anInput(), toErred('Not found', true), 'mail');

    expect(read(await start().ask('mail', anInput()))).toContain('Waiting');
  });

  it("alerts nobody, and isn't listed for reconciliation", async () => {
    const error = `No order ${randomUUID()}`;
    await fail(anInput(), toErred(error, false));

    expect(await world.client.unknowns()).toEqual([]);
    expect((await findColumns(world.mandate, error)).filter((column) => column.startsWith('notices'))).toEqual([]);
  });

  it("ends an approved call's workflow, and refuses a reconciliation", async () => {
    const [mcp, input] = [start(), anInput()];
    await approve(await mcp.ask('wire', input));
    const id = await mcp.end(await mcp.ask('wire', input), DECLINED, true);

    expect(await world.mandate.client.workflow.getHandle(`action/${id}`).result()).toMatchObject({ hasErred: true });
    expect(await world.client.reconcile(id, { by: 'ana', outcome: 'happened' })).toMatchObject({
      message: expect.stringContaining('needs no reconciliation'),
    });
  });

  it('takes a call off the list if it arrives late', async () => {
    const mcp = start();
    const step = await mcp.ask('pay', anInput());
    const id = await mcp.end(step, { outcome: 'unknown', error: 'The call was cancelled.' });
    expect(await world.client.unknowns()).toMatchObject([{ draftId: id }]);

    await mcp.end(step, DECLINED, false);

    expect(await world.client.unknowns()).toEqual([]);
  });

  it('is what a model reads when it checks on the request', async () => {
    const [mcp, input] = [start(), anInput()];
    const step = await mcp.ask('pay', input);
    await mcp.end(step, DECLINED, true);

    const checked = await mcp.ask('pay', input, { key: step.do === 'run' ? step.permit.key : '' });
    expect(read(checked)).toContain('may have taken effect anyway: Declined.');
  });

  it('is erased by retention, and still holds back a retry within its week', async () => {
    const [input, error] = [anInput(), `No order ${randomUUID()}`];
    await fail(input, toErred(error, false));
    await pruneContent(world.mandate);

    expect(await findColumns(world.mandate, error)).toEqual([]);
    expect(await findColumns(world.mandate, input['to'] as string)).toEqual([]);
    expect(await findRequest(await start().ask('pay', input))).toMatchObject({ warningCode: 'erred' });
  });
});
