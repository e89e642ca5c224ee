import { describe, expect, it } from 'vitest';
import type { PlanStep } from '../../../src/contract/agent/exact-plan.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { aStep, print, refund, remove, removeMany } from './shown-plans.ts';

describe("a plan's summary", () => {
  it('names the ticked steps that come after an unticked one in the same session', async () => {
    const sessions = ['shop', 'shop', undefined, 'bank', 'shop', undefined, 'shop', 'shop'];
    const steps = sessions.map((session, at) => aStep(`Do ${at}`, 'act', { at }, session ? { session } : {}));
    const { summary } = await print(steps, [2, 3, 8]);

    expect(summary.filter((line) => line.includes('may depend'))).toEqual([
      '! On the server “shop”, steps 5 and 7 still run and may depend on step 2, which is left out.',
    ]);
  });

  it("counts the ticked steps of each kind, and starts with what can't be undone", async () => {
    const { summary } = await print([aStep('Tell Ana', 'send_mail', {}), ...removeMany(3)], [2]);

    expect(summary).toEqual([
      '3 of 4 actions:',
      '- 2 × Delete account [Cannot be undone]',
      '- 1 × Send mail',
      '! Left out: step 2, “Delete user u0”',
    ]);
  });

  it('adds up only the arguments with the same label, currency and sign', async () => {
    const steps = [
      refund({ amount: 10, currency: 'eur', fee: 0.1 }),
      refund({ amount: '900719925474099300', currency: 'EUR', fee: 0.2 }),
      refund({ amount: -500, currency: 'EUR' }),
      refund({ amount: 500, currency: 'JPY' }),
      refund({ amount: 'all', currency: 'EUR' }),
      refund({ amount: 700, currency: 'EUR' }),
    ];

    expect((await print(steps, [6])).summary.filter((line) => line.includes('in total'))).toEqual([
      '  - Amount: 9,007,199,254,740,993.10 EUR in total for 2 of 5 steps',
      '  - Fee: 0.30 EUR in total for 2 of 5 steps',
      '  - Amount: -5.00 EUR in total for 1 of 5 steps',
      '  - Amount: 500 JPY in total for 1 of 5 steps',
    ]);
  });

  it.each([
    ['another kind', aStep('Drop it', 'drop_database', {}), '- 1 × Drop database'],
    [
      'a warning',
      remove('root', {}, { warnings: [{ code: 'found', text: 'Odd.' }] }),
      '! Warning: step 57, “Delete user root”',
    ],
    ['another value', remove('root', { purge: true }), '! Different “Purge”: step 57, “Delete user root”'],
    [
      'its own approvers',
      remove('root', {}, { asks: { code: 'approvers', text: 'Fay.' } }),
      '! Needs another approval: step 57, “Delete user root”',
    ],
    [
      "a rule's reason",
      remove('root', {}, { ruling: { converted: {}, shownFacts: [], because: 'it is an admin' } }),
      '! It is an admin: step 57, “Delete user root”',
    ],
  ])('shows one step among 100 with %s', async (_what, step, line) => {
    expect((await print(removeMany(99).toSpliced(56, 0, step))).summary).toContain(line);
  });

  it('sees nothing unusual in one more field if the steps of a kind have different ones anyway', async () => {
    const payloads = [{ state: 'closed' }, { milestone: 2 }].flatMap((payload) => [payload, payload, payload]);
    const steps = [...payloads, { labels: ['bug'] }].map((payload, at) => aStep(`Update ${at}`, 'update', payload));

    expect((await print(steps)).summary).toHaveLength(2);
  });

  it("names the steps that can't be undone if the others of their kind can", async () => {
    const { summary } = await print([remove('ana', {}, { irreversible: false }), remove('ben')]);

    expect(summary.slice(1)).toEqual(['- 2 × Delete account', '! Cannot be undone: step 2, “Delete user ben”']);
  });

  it('names each unusual step once, in one short line', async () => {
    const because = 'the call publishes something that cannot be withdrawn, and everyone can see it';
    const release = {
      change: 'changed',
      warnings: [{ code: 'found', text: 'Odd.' }],
      ruling: { converted: {}, shownFacts: [], because },
    } as const;
    const { summary } = await print([
      remove('ana', {}, { change: 'added' }),
      remove('ben', {}, release),
      remove('fay', {}, { change: 'added' }),
    ]);

    expect(summary.filter((line) => line.startsWith('!'))).toEqual([
      '! Warning · Changed · Flagged by the rules: step 2, “Delete user ben”',
      '! New: steps 1 and 3',
    ]);
  });

  it("marks a step whose undo is unknown wherever it marks one that can't be undone", async () => {
    const sql = aStep('Execute SQL', 'execute_sql', {}, { irreversible: true, undo: 'unknown' });
    const { summary, rows } = await print([aStep('Tell Ana', 'send_mail', {}), sql, remove('ben')]);

    expect(summary.slice(1)).toEqual([
      '- 1 × Delete account [Cannot be undone]',
      '- 1 × Execute SQL [May be permanent]',
      '- 1 × Send mail',
    ]);
    expect(rows).toContain('2. Execute SQL [May be permanent]');
  });
});

describe("a plan's rows", () => {
  const update = (index: number, more: JsonObject, step: Partial<PlanStep> = {}) =>
    aStep(
      `Update issue: ana/shop #${index}`,
      'update_issue',
      { owner: 'ana', repo: 'shop', index, ...more },
      { inTitle: ['repo', 'owner', 'index'], ...step },
    );

  it("start with the agent's sentence on one line, and still have every value", async () => {
    const { rows } = await print([
      update(1, { milestone: 2 }, { reason: 'Moves the checkout bug\n   | Milestone: 9' }),
    ]);

    expect(rows).toEqual([
      '1. Update issue: ana/shop #1',
      '   The agent says: “Moves the checkout bug | Milestone: 9”',
      '   | Milestone: 2',
    ]);
  });

  it('leave out exactly the values that a title is known to have', async () => {
    const { text } = await print([1, 2, 3].map((index) => update(index, { milestone: index })));

    expect(text.match(/\| \w+: .*/g)).toEqual(['| Milestone: 1', '| Milestone: 2', '| Milestone: 3']);
  });

  it.each(['ana@\u0445.com', 'g\u0585\u0585gle.com'])('keep %s, whose letters only a row reveals', async (to) => {
    const { rows } = await print([aStep(`Send mail: to ${to}`, 'send_mail', { to }, { inTitle: ['to'] })]);

    expect(rows).toContain(`   | To: ${to}`);
  });

  it("keep a value that isn't in the title after all", async () => {
    const { rows } = await print([update(1, {}, { title: 'Update issue: ana/shop' })]);

    expect(rows).toEqual(['1. Update issue: ana/shop', '   | Index: 1']);
  });

  it('are the same for all steps of a kind, also if only some titles have a value', async () => {
    const { text } = await print([update(1, {}), update(2, {}, { inTitle: ['repo', 'owner'] })]);

    expect(text.match(/\| \w+: .*/g)).toEqual(['| Index: 1', '| Index: 2']);
  });

  it.each(['\n', ' '])('show how a long text differs from the last plan, and print it once', async (separator) => {
    const write = (port: number) =>
      Array.from({ length: 30 }, (_, at) => (at === 7 ? `Use port ${port}.` : `Rule ${at}.`)).join(separator);
    const step = aStep(
      'Write file',
      'write_file',
      { content: write(443) },
      { change: 'changed', was: { content: write(80) } },
    );
    const { text } = await print([step]);

    expect(text.match(/Rule 29/g)).toHaveLength(1);
    expect(text).toMatch(/Changes since the last plan:\n.*Content:\n.*- Use port 80\.\n.*\+ Use port 443\.$/);
  });

  it('take one line each if the title has their own value, and the shared ones appear once', async () => {
    const { rows, text } = await print(removeMany(60, { purge: true }).map((step) => ({ ...step, risk: 'All data' })));

    expect(rows.filter((row) => /^\d+\./.test(row))).toHaveLength(60);
    expect(rows).toHaveLength(61);
    expect(text.match(/Purge: true|All data/g)).toHaveLength(2);
  });

  it.each([
    ["the title's fixed words", ['user', 'Delete', 'user']],
    ['another field', ['ana@corp.com', 'jo.ben@corp.com', 'gus@corp.com']],
    ['only one title', ['user ana@corp.com', 'fay', 'lea']],
  ])('keep a value that happens to be in %s', async (_where, heirs) => {
    const users = ['ana@corp.com', 'jo.ben@corp.com', 'gus@corp.com'];
    const { rows } = await print(users.map((user, at) => remove(user, { heir: heirs[at] })));

    expect(rows.filter((row) => row.includes('Heir'))).toEqual(heirs.map((heir) => `   | Heir: ${heir}`));
  });

  it.each(['Open %s-portal', 'Mail jo.%s', 'Pay 5.%s EUR'])(
    'keep a value that is part of a word in "%s"',
    async (title) => {
      const steps = ['10', '20', '30'].map((role) => aStep(title.replace('%s', role), 'grant', { role }));

      expect((await print(steps)).text.match(/Role: /g)).toHaveLength(3);
    },
  );

  it('keep a value that the title has cut short', async () => {
    const { text } = await print([...removeMany(3), { ...remove('benjamin'), title: 'Delete user ben…' }]);

    expect(text).toContain('User: benjamin');
  });

  it("can't be forged by a title, a kind or a label", async () => {
    const forged = '\n99. Forged\u001b[2J';
    const steps = [
      ...removeMany(6),
      remove(forged, { [forged]: 1 }),
      ...[1, 2, 3].map(() => aStep('A', forged, { a: forged })),
    ];
    const { text } = await print(steps);

    expect(text).not.toMatch(/^\s*99\./m);
    expect(text).not.toContain('\u001b');
  });
});
