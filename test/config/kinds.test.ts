import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { createArtifactStore } from '../../src/store/artifact-store.ts';
import type { ExecutionContext } from '../../src/kinds/kind.ts';
import { parseActionWithItsKind, replaceConfiguredKinds } from '../../src/kinds/table.ts';
import { readConfig } from '../../src/config/config.ts';
import { loadConfiguredKinds, takeCredentials } from '../../src/config/kinds.ts';
import { isFullyReversible, listKindNames, getReversibility } from '../../src/contract/dispatch/kinds.ts';
import { errorMessage } from '../../src/contract/text.ts';
import { MinimumApprovalRules, minimumRuleFor } from '../../src/policy/approval/approval-rules.ts';

// Schemas without a library, as `safeParse` and as Standard Schema.
const KIND = `
const target = { safeParse: (data) => typeof data.order === 'string'
  ? { success: true, data } : { success: false, error: { issues: [{ path: ['order'], message: 'must be text' }] } } };
const payload = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } };
const kind = { target, payload, undo: 'partly: the fee is lost', summarize: ({ order }) => 'Refund ' + order,
  execute: async ({ payload }) => { if (payload.fail) throw new Error('no answer'); return payload.result; } };
`;

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'mandate-kinds-'));
});
afterEach(() => replaceConfiguredKinds([]));
afterAll(() => rm(folder, { recursive: true }));

let count = 0;
async function load(code: string, extension = 'mjs'): Promise<readonly string[]> {
  const file = `refund-${(count += 1)}.${extension}`;
  await writeFile(path.join(folder, file), code);
  return loadConfiguredKinds(await configOf(`kinds: [{ name: refund, module: ${file} }]`));
}

async function configOf(text: string): Promise<ReturnType<typeof readConfig>> {
  const file = path.join(folder, 'mandate.yaml');
  await writeFile(file, text);
  return readConfig({ MANDATE_CONFIG: file });
}

const context = {
  settings: {},
  draft: { kind: 'refund', target: {}, payload: {} },
  signal: AbortSignal.timeout(240_000),
} as unknown as ExecutionContext;

function refund(payload: object): Extract<ReturnType<typeof parseActionWithItsKind>, { ok: true }> {
  const read = parseActionWithItsKind({ kind: 'refund', target: { order: '1017' }, payload: { ...payload } });
  if (!read.ok) throw new Error(read.reason);
  return read;
}

describe('a kind of the configuration file', () => {
  it.each([
    ['mjs', `${KIND} export { kind };`],
    ['cjs', `${KIND} exports.kind = kind;`],
  ])('is loaded from .%s beside the file, with schemas of any library', async (extension, code) => {
    await load(code, extension);

    expect(refund({}).summary).toBe('Refund 1017');
    expect(getReversibility('refund')).toEqual({ possible: 'partly', how: 'the fee is lost' });
    expect(isFullyReversible('refund')).toBe(false);
    expect(listKindNames()).toContain('refund');
    const read = parseActionWithItsKind({ kind: 'refund', target: { order: 17 }, payload: {} });
    expect(read).toEqual({ ok: false, reason: 'target of refund: order: must be text' });
  });

  it('has an unknown outcome unless it says that nothing happened', async () => {
    await load(`${KIND} export { kind };`);

    await expect(refund({ fail: true }).execute(context)).rejects.toThrow('no answer');
    await expect(refund({}).execute(context)).rejects.toThrow('must return { happened: {…} }');
    expect(await refund({ result: { failed: 'no such order' } }).execute(context)).toEqual({ failed: 'no such order' });
    expect(await refund({ result: { happened: { at: new Date(0) } } }).execute(context)).toEqual({
      happened: { at: '1970-01-01T00:00:00.000Z' },
    });
  });

  it('keeps a large receipt as an artifact', async () => {
    await load(`${KIND} export { kind };`);
    const artifacts = createArtifactStore(path.join(folder, 'artifacts'));
    const large = { text: 'x'.repeat(3_000_000) };

    const result = await refund({ result: { happened: large } }).execute({ ...context, artifacts });

    const receipt = 'happened' in result ? result.happened : {};
    expect(receipt).toMatchObject({ size: JSON.stringify(large).length });
    const kept = await artifacts.read(receipt['digest'] as string);
    expect(JSON.parse(Buffer.from(kept ?? []).toString())).toEqual(large);
  });

  it.each([
    ['a module that throws', 'throw new Error("no database")', /refund cannot be loaded from file:.*: no database/],
    ['a module without a kind', 'export const other = 1', /must export kind = defineKind/],
    ['an unknown part', `${KIND} kind.witness = 1; export { kind };`, /witness is unknown; known: target/],
    ['a missing function', `${KIND} delete kind.execute; export { kind };`, /execute must be a function/],
    ['an unclear undo', `${KIND} kind.undo = 'partly'; export { kind };`, /undo must be "yes", "partly: WHAT REMAINS"/],
    ['no attempts', `${KIND} kind.retry = { attempts: 0 }; export { kind };`, /retry must be like .*\}: attempts/],
    ['a misspelled retry field', `${KIND} kind.retry = { tries: 5 }; export { kind };`, /retry must be like .*tries/],
    ['a number for retry', `${KIND} kind.retry = 5; export { kind };`, /retry must be like/],
    ["Mandate's own credentials", `${KIND} kind.credentials = ['MANDATE_DRAFT_KEYS']; export { kind };`, /credentials/],
  ])('is refused for %s', async (_name, code, message) => {
    await expect(load(code)).rejects.toThrow(message);
  });

  it("is refused if its module doesn't exist", async () => {
    const config = await configOf('kinds: [{ name: refund, module: ./missing.mjs }]');

    await expect(loadConfiguredKinds(config)).rejects.toThrow(/missing.mjs.*There is no such file/);
  });

  it('is loaded from TypeScript, or says which version of Node can', async () => {
    const loading = load(`${KIND} const version: number = 1; export { kind, version };`, 'ts');
    const result = await loading.then(() => 'loaded', errorMessage);

    const { typescript } = process.features as { readonly typescript?: unknown };
    expect(result).toMatch(typescript ? /^loaded$/ : /cannot load TypeScript; use Node 22.18 or newer, install tsx/);
  });

  it.each([
    ['kinds: [{ name: webhook, module: ./a.mjs }]', 'kinds[0].name: webhook is a built-in action kind'],
    [
      'kinds: [{ name: a, module: ./a.mjs }, { name: a, module: ./b.mjs }]',
      'kinds[1].name: a is already the name of another kind',
    ],
    ['kinds: [{ name: plan, module: ./a.mjs }]', 'kinds[0].name: plan is a reserved name'],
    [
      'kinds: [{ name: refund, module: ./a.mjs }]\napprovals: { rules: { refnd: {} } }',
      'refnd is not an action kind; allowed: irreversible',
    ],
  ])('is refused by its name: %s', async (text, message) => {
    await expect(configOf(text)).rejects.toThrow(message);
  });

  it.each(['git_push', 'github_pull_request'])(
    'replaces the built-in kind %s, and gets none of its exceptions',
    async (name) => {
      await writeFile(path.join(folder, `${name}.mjs`), `${KIND} export { kind };`);
      await loadConfiguredKinds(await configOf(`kinds: [{ name: ${name}, module: ./${name}.mjs }]`));

      expect(parseActionWithItsKind({ kind: name, target: { order: '17' }, payload: {} })).toMatchObject({
        summary: 'Refund 17',
      });
      const rules = MinimumApprovalRules.parse({});
      expect(minimumRuleFor(rules, { kind: name, reversible: false })).toEqual(
        minimumRuleFor(rules, { kind: 'webhook', reversible: false }),
      );
    },
  );

  it('can have approval rules, limits and tiers', async () => {
    const text = `
kinds: [{ name: refund, module: ./a.mjs }]
approvals: { rules: { refund: { quorum: 2 } } }
alerts: [log]
hardening: { cooldown: { byTool: { refund: 5 } } }
trust: { tiers: { T1: { kinds: [refund] }, T2: {}, T3: {}, T4: {} } }`;

    expect((await configOf(text)).approvalRules).toMatchObject({ refund: { quorum: 2 } });
  });

  it('has its credentials moved out of the environment', async () => {
    const names = await load(`${KIND} kind.credentials = ['SHOP_TOKEN']; export { kind };`);
    expect(await refund({}).check(context)).toBe(
      "The executor's environment is missing SHOP_TOKEN. Set each missing variable, then restart the executor.",
    );
    const env = { SHOP_TOKEN: 'secret', OTHER: 'stays' };

    expect(takeCredentials(env, names)).toEqual({ SHOP_TOKEN: 'secret' });

    expect(env).toEqual({ OTHER: 'stays' });
  });
});
