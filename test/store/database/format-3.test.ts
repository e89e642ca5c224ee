import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { createCall } from '../../../src/integrations/calls/call.ts';
import type { CallDeps } from '../../../src/integrations/calls/deps.ts';
import { createFrameworkEntrance } from '../../../src/integrations/calls/entrances/framework.ts';
import { readSituation } from '../../../src/integrations/calls/read-situation.ts';
import { nextCallStep } from '../../../src/integrations/calls/next.ts';
import { START } from '../../../src/integrations/calls/progress.ts';
import { readConfig } from '../../../src/config/config.ts';
import { ToolCall } from '../../../src/contract/call/call.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import { verifyLedger } from '../../../src/policy/verify-ledger.ts';
import { createAgentRules, type AgentRules } from '../../../src/rules/agent-rules.ts';
import { authenticateAgent } from '../../../src/server/api/agent-key.ts';
import { openStore, type Store } from '../../../src/store/open.ts';

// Written by version 0.1.0 under these rules: a refund of 90 was paid, one of 200 waits, and one of 300 is approved.
const RECORDED = new URL('./format-3.db.gz', import.meta.url);
const RECORDED_AT = '2026-12-26T17:51:00Z';
const RULES = `version: 2
approvers: [ana]
allow: [{ tool: refund, when: input.amount<=100, budget: { sum: input.amount, max: 150, per: 24h } }]`;
const HEAD = 'sha256:fce1a60d05aaf0914db58229b30f40a41f94b7a7bc77d726fac542880c28d23a';
const KEY = ['mdk', '4ec8cb3b25ee828a', 'Ucbv3Rs21vkqQzGnd3XfZuUrV54A8cGO0ESScUXONhM'].join('_');

describe('a database of version 0.1.0', () => {
  let folder: string;
  let store: Store;
  let rules: AgentRules;

  beforeAll(async () => {
    vi.useFakeTimers({ toFake: ['Date'], now: new Date(RECORDED_AT) });
    folder = await mkdtemp(join(tmpdir(), 'mandate-format-3-'));
    const [file, rulesFile] = [join(folder, 'mandate.db'), join(folder, 'mandate.rules.yaml')];
    await writeFile(file, gunzipSync(await readFile(RECORDED)));
    await writeFile(rulesFile, RULES);
    store = await openStore({ file });
    await store.migrate();
    rules = createAgentRules(store, undefined, () => rulesFile);
  });

  afterAll(async () => {
    vi.useRealTimers();
    await store.close();
    await rm(folder, { recursive: true });
  });

  it('keeps its whole ledger and its keys', async () => {
    expect(await verifyLedger(store.ledger.streamEntries(), { expectHead: HEAD })).toMatchObject({ ok: true });
    expect(await authenticateAgent(`Bearer ${KEY}`, store)).toMatchObject({ id: 'support' });
  });

  it.each([
    [60, true],
    [61, false],
  ])('has room for %d in the budget: %s', async (amount, fits) => {
    const { budget } = judgeTool({ tool: 'refund', input: { amount } }, await rules.load('support'));

    const charges = await store.budgets.toCharges([budget!].flat());
    expect((await store.budgets.findExceeded('support', charges)) === undefined).toBe(fits);
  });

  it.each([
    [90, 'answer outcome'],
    [200, 'wait'],
    [300, 'claim'],
  ])('answers the repeated refund of %d with the step "%s"', async (amount, step) => {
    const given = ToolCall.parse({ session: 'chat', tool: 'refund', input: { amount }, attempt: 'after-the-upgrade' });
    const entrance = createFrameworkEntrance(given, () => rules.load('support'));
    const call = createCall({ agent: 'support', given, entrance, connection: {} }, [{ id: 'ana' }]);
    const deps = { ...readConfig({ MANDATE_DATA: folder }), trustNamespace: true, store } as unknown as CallDeps;

    expect(nextCallStep(call, await readSituation(call, START, deps), Date.now()).do).toBe(step);
  });
});
