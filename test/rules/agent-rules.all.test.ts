import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { applyOrder } from '../../src/activities/order/apply-order.ts';
import { loadRulesFile } from '../../src/rules/file.ts';
import type { OrderFields } from '../../src/contract/orders.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { newId } from '../../src/lib/new-id.ts';
import { createAgentRules, type AgentRules } from '../../src/rules/agent-rules.ts';
import { keepEarlierFile, prepareFallback } from '../../src/integrations/project-rules/fallback.ts';
import { storeProjectRules } from '../../src/integrations/project-rules/project.ts';
import { createSource, readInto } from '../../src/rules/source-file.ts';
import { readRulesView } from '../../src/rules/view.ts';
import type { Store } from '../../src/store/open.ts';
import { issueAgentKey } from '../support/agent-key.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { withVersion } from '../support/with-version.ts';

const ALLOW = withVersion('allow: [{ tool: refund }]\n');
const DENY = withVersion('deny: [{ tool: refund }]\n');
const ASK = 'ask: [{ tool: refund }]\n';
const FAULTY = withVersion('deny:\n  - { tool: refund, wehn: x }\n');

describeOnEachDatabase('the rules of an agent', (fresh) => {
  let root: string;
  let store: Store;
  let server: AgentRules;

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'mandate-rules-'));
    store = await openFresh(fresh);
    server = createAgentRules(store);
    await issueAgentKey(store, 'support');
    await issueAgentKey(store, 'billing');
  });
  afterEach(() => rmSync(root, { recursive: true }));

  function write(project: string, text: string): string {
    const file = join(root, project, 'mandate.rules.yaml');
    mkdirSync(join(root, project), { recursive: true });
    writeFileSync(file, withVersion(text));
    return file;
  }

  async function startIn(fallback: string): Promise<AgentRules> {
    const started = createAgentRules(store, undefined, () => fallback);
    await started.announce();
    return started;
  }

  const remember = (agent: string, file: string) =>
    store.rules.save(readInto(createSource(agent, 'file', file), file), { by: 'ana' });
  const judge = async (agent: string, rules = server) =>
    judgeTool({ tool: 'refund', input: {} }, await rules.load(agent)).verdict;
  const order = (fields: OrderFields<'orderRules'>, by = 'ana') =>
    applyOrder(
      'orderRules',
      { ...fields, by, orderId: newId() },
      { store, trustNamespace: true, operators: [{ id: 'ana' }] },
    );
  const listChanges = async () =>
    (await store.ledger.listEntries({ run: 'rules' })).map(({ type, agent, body }) => ({ type, agent, ...body }));

  it('are those of its own project, whatever the server falls back to', async () => {
    await remember('support', write('a', ALLOW));
    await remember('billing', write('b', DENY));
    server = await startIn(write('playground', ASK));

    expect(await judge('support')).toBe('allow');
    expect(await judge('billing')).toBe('deny');
  });

  it('ask about every call, and say whether a file or only a line is missing', async () => {
    await remember('billing', write('b', ''));
    const explain = async (agent: string) => judgeTool({ tool: 'refund', input: {} }, await server.load(agent)).because;

    expect(await explain('support')).toContain('no rules file');
    expect(await explain('billing')).toContain('no line');
  });

  it('follow an edit at once, and the ledger records each version once', async () => {
    await remember('support', write('a', ALLOW));
    const first = (await server.load('support')).version;
    write('a', DENY);

    expect(await Promise.all([judge('support'), judge('support')])).toEqual(['deny', 'deny']);
    const second = (await server.load('support')).version;
    expect(await listChanges()).toMatchObject([
      { type: 'rules.stored', agent: 'support', version: first, previous: null, by: 'ana' },
      { type: 'rules.stored', agent: 'support', version: second, previous: first, by: null },
    ]);
    expect(await store.rules.getText(first ?? '')).toBe(ALLOW);
  });

  it('stay in force on a server that does not have the file', async () => {
    const file = write('a', ALLOW);
    await remember('support', file);
    write('a', DENY);
    await server.load('support');
    rmSync(file);

    expect(await judge('support', createAgentRules(store))).toBe('deny');
    expect((await readRulesView(store)).sources).toMatchObject([{ file, isGone: true }]);
  });

  it.each(['key', 'setting'])(
    'deny every call after the file of a %s is emptied, until it is corrected',
    async (of) => {
      const file = write('a', DENY);
      if (of === 'key') await remember('support', file);
      else server = createAgentRules(store, file);
      await server.load('support');

      write('a', '# nothing');
      expect(await judge('support')).toBe('deny');
      expect((await server.load('support')).faults).toContain('is now empty');
      write('a', 'version: 2\nextends: built-in');
      expect(await judge('support')).toBe('unmatched');
    },
  );

  it('follow a file that has only ever had comments', async () => {
    await remember('support', write('a', '# one'));
    write('a', '# two');

    expect(await judge('support')).toBe('unmatched');
  });

  it('are those that another machine has stored later, until the file here changes', async () => {
    const file = write('a', ALLOW);
    await remember('support', file);
    await server.load('support');
    const other = write('other', DENY);
    await store.rules.save({ ...readInto(createSource('support', 'file', other), other), file }, { by: null });

    expect(await judge('support')).toBe('deny');
    write('a', ASK);
    expect(await judge('support')).toBe('ask');
  });

  it('deny every call on every server while the file has a mistake', async () => {
    const file = write('a', ALLOW);
    await remember('support', file);
    write('a', FAULTY);

    expect((await server.load('support')).faults).toContain('mandate.rules.yaml:2:');
    rmSync(file);
    expect(await judge('support', createAgentRules(store))).toBe('deny');
    write('a', ALLOW);
    expect(await judge('support')).toBe('allow');
  });

  it('are the file of the server that answers the first call of an earlier key, and stay so', async () => {
    const [one, other] = [await startIn(write('a', DENY)), await startIn(write('b', ALLOW))];
    expect(await judge('billing')).toBe('unmatched');

    expect(await judge('support', one)).toBe('deny');
    expect(await judge('support', other)).toBe('deny');
    expect(await judge('billing', other)).toBe('allow');
  });

  it('deny every call while the file is a link without a target', async () => {
    const file = write('a', ALLOW);
    await remember('support', file);
    rmSync(file);
    symlinkSync(join(root, 'missing'), file);

    expect(await judge('support')).toBe('deny');
  });

  it("become the project's as soon as it has a file", async () => {
    const taken = createSource('support', 'file', write('playground', ALLOW));
    await store.rules.save({ ...taken, folder: join(root, 'a') }, { by: 'ana' });
    expect(await judge('support')).toBe('allow');

    rmSync(write('a', DENY));
    expect(await judge('support')).toBe('allow');
    const file = write('a', DENY);
    expect(await judge('support')).toBe('deny');
    rmSync(file);
    expect(await judge('support')).toBe('deny');
  });

  it('come from the first of: applied for it, applied for all, MANDATE_RULES, its file', async () => {
    await remember('support', write('a', ALLOW));
    const withSetting = createAgentRules(store, write('setting', ASK));
    await order({ order: 'apply', text: DENY });
    await order({ order: 'apply', text: `# own\n${ALLOW}`, agent: 'support' });
    expect(await judge('support', withSetting)).toBe('allow');
    expect(await judge('billing', withSetting)).toBe('deny');

    await order({ order: 'undo', agent: 'support' });
    expect(await judge('support', withSetting)).toBe('deny');
    await order({ order: 'undo' });
    expect(await judge('support', withSetting)).toBe('ask');
    expect(await judge('support')).toBe('allow');
    expect(await server.loadApplied('support')).toBeUndefined();
  });

  it("keep each server's own MANDATE_RULES, without an entry for each call", async () => {
    const [one, other] = [createAgentRules(store, write('a', ALLOW)), createAgentRules(store, write('b', DENY))];
    for (let round = 0; round < 3; round += 1)
      expect([await judge('support', one), await judge('support', other)]).toEqual(['allow', 'deny']);

    expect(await listChanges()).toHaveLength(2);
    expect(await judge('support', createAgentRules(store, join(root, 'missing.yaml')))).toBe('deny');
  });

  it('stay as they are if an order is faulty, fails its tests, is mistyped or not an operator’s', async () => {
    await order({ order: 'apply', text: DENY });

    expect(await order({ order: 'apply', file: 'team.yaml', text: FAULTY })).toMatchObject({
      outcome: 'Invalid',
      message: expect.stringMatching(/^team\.yaml:2:/),
    });
    const failing = withVersion(`tests: [{ tool: refund, expect: deny }]\n${ALLOW}`);
    expect(await order({ order: 'apply', file: 'team.yaml', text: failing })).toMatchObject({
      outcome: 'Invalid',
      message: expect.stringMatching(/^team\.yaml:1: expected deny/),
    });
    expect(await order({ order: 'apply', text: ALLOW, agent: 'suport' })).toMatchObject({
      outcome: 'Invalid',
      message: expect.stringContaining('Did you mean support?'),
    });
    expect(await order({ order: 'apply', text: ALLOW }, 'ben')).toMatchObject({ outcome: 'NotAnOperator' });
    expect(await order({ order: 'undo' }, 'ben')).toMatchObject({ outcome: 'NotAnOperator' });
    expect(await order({ order: 'apply', text: DENY })).toMatchObject({ outcome: 'unchanged' });
    expect(await judge('support')).toBe('deny');
  });

  it("leave a project's version to be stored once, when it judges a call", async () => {
    const file = write('a', DENY);
    const source = { folder: join(root, 'a', 'src'), loaded: loadRulesFile(file) };
    await storeProjectRules(source, store);
    await storeProjectRules({ ...source, folder: join(root, 'a') }, store);

    expect(await listChanges()).toMatchObject([
      { agent: null, source: 'project', file, version: source.loaded.version },
    ]);
    expect(await store.rules.getText(source.loaded.version ?? '')).toBe(DENY);
    expect(await judge('support')).toBe('unmatched');
  });

  it('stay those of the last server of version 0.1.0, wherever the new one starts', async () => {
    mkdirSync(join(root, 'judge'));
    writeFileSync(join(root, 'judge', 'last-rules'), write('a', DENY));
    await remember('billing', write('own', ASK));

    expect(await keepEarlierFile(root, store)).toMatch(/: support\./);
    server = await startIn(write('b', ALLOW));
    expect(await judge('support')).toBe('deny');
    expect(await judge('billing')).toBe('ask');
    await issueAgentKey(store, 'new');
    expect(await keepEarlierFile(root, store)).toBeUndefined();
  });

  it('fall back, after a start in the background, to the file of the server before', async () => {
    const start = { rulesFile: undefined, dataFolder: join(root, 'data'), startedIn: undefined };
    const [typed, inData] = [write('b', ASK), write('data', ALLOW)];
    expect((await prepareFallback(start, store))()).toBe(inData);

    const typedIn = await prepareFallback({ ...start, startedIn: join(root, 'b', 'src') }, store);
    await createAgentRules(store, undefined, typedIn).announce();
    expect((await prepareFallback(start, store))()).toBe(typed);
  });
});
