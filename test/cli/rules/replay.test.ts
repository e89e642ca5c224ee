import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { overruledText } from '../../../src/cli/rules/overruled.ts';
import { replayText } from '../../../src/cli/rules/past.ts';
import { omitUndefined } from '../../../src/values/omit-undefined.ts';
import type { PastToolCall } from '../../../src/contract/rules.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import { loadRulesText } from '../../../src/rules/file.ts';
import { createReplay, type ReplayReport } from '../../../src/cli/rules/replay.ts';
import { createFolder } from '../../integrations/coding-judge/project.ts';
import { withVersion } from '../../support/with-version.ts';

const load = (text: string) => loadRulesText('rules.yaml', withVersion(text));
const refund = (amount: number, more: Partial<PastToolCall> = {}): Partial<PastToolCall> => ({
  input: { amount },
  ...more,
});

/** Records calls under one file, an hour apart, and judges them by another. */
async function replay(
  before: string,
  after: string,
  calls: readonly Partial<PastToolCall>[],
  applied?: string,
): Promise<ReplayReport> {
  const [recorded, replaying] = [load(before), createReplay()];
  for (const [index, { tool = 'refund', ...call }] of calls.entries()) {
    const { verdict, rule, line } = judgeTool({ tool, input: {}, ...call }, recorded);
    const judged = {
      verdict: verdict === 'unmatched' ? 'ask' : verdict,
      rule,
      ...omitUndefined({ line, rulesVersion: recorded.version }),
    } as const;
    const common = {
      id: `c${index}`,
      time: new Date(index * 3_600_000).toISOString(),
      agent: 'support',
      session: 's1',
      folder: '',
      isWatched: false,
    };
    await replaying.add({ ...common, tool, input: {}, ...judged, ...call }, recorded, {
      loaded: load(after),
      applied: applied === undefined ? undefined : load(applied),
    });
  }
  return replaying.report(0);
}

const limit = (amount: number): string =>
  `deny: [{ tool: refund, when: input.amount > ${amount}, because: too much }]\nallow: [{ tool: '*' }]`;
const budget = (max: number): string =>
  `allow: [{ tool: refund, budget: { sum: input.amount, max: ${max}, per: 3h } }]`;

it('lists changed verdicts by line with an example, and all verdicts of watched calls', async () => {
  const calls = [refund(10), refund(60), refund(70), refund(80, { isWatched: true }), refund(900, { isWatched: true })];

  expect(replayText({ ...(await replay(limit(50), limit(100), calls)), pruned: 1 }, 14).split('\n')).toEqual([
    'Of 5 tool calls in the last 14 days, 3 verdicts would change.',
    '    3 deny → allow: now rule * (line 2), previously rule refund when input.amount > 50 (line 1)',
    '      such as refund(amount: 60)',
    '    1 more skipped: already pruned',
    '',
    'Of 2 watched calls, the rules would allow 1, deny 1, and require approval for 0.',
    '    1 deny: rule refund when input.amount > 100 (line 1): too much',
    '      such as refund(amount: 900)',
  ]);
});

const upTo = (amount: number): string => `allow: [{ tool: refund, when: input.amount <= ${amount} }]`;

it('says which calls it would allow against the answers of people, with their reasons', async () => {
  const calls = [
    refund(60, { answer: { result: 'approved', by: 'ana' } }),
    refund(61, { answer: { result: 'expired' } }),
    refund(62, { answer: { result: 'edited', by: 'ana', edits: [{ field: 'amount', before: 62, after: 20 }] } }),
    refund(63, { answer: { result: 'rejected', by: 'ana' } }),
    refund(64, { answer: { result: 'rejected', by: 'ben', reason: 'fraud\u001B[2J' } }),
    refund(65, { answer: { result: 'rejected', by: 'ana', reason: 'wrong order', isTakenBack: true } }),
    // Open, or withdrawn.
    refund(66),
    // The agent's amount still asks, although the edited one would not.
    refund(900, { answer: { result: 'edited', by: 'ana', edits: [{ field: 'amount', before: 900, after: 90 }] } }),
    // A concern made it ask, as it would under the new rules.
    refund(5, { answer: { result: 'rejected', by: 'ana' } }),
  ];

  const { overruled, changes } = await replay(upTo(50), upTo(100), calls);

  expect(changes).toMatchObject([{ count: 7, before: 'ask', verdict: 'allow' }]);
  expect(stripVTControlCharacters(overruledText(overruled)).split('\n')).toEqual([
    'These rules would allow 3 calls that approvers rejected, 1 call that approvers edited and 1 call that expired without a decision.',
    '    3 rejected, now allowed by rule refund when input.amount <= 100 (line 1)',
    '      such as refund(amount: 64)',
    expect.stringMatching(/^ {14}ben rejected it: "fraud\S+2J"$/),
    '      such as refund(amount: 65)',
    '              ana took the approval back: "wrong order"',
    '    1 edited, now allowed by rule refund when input.amount <= 100 (line 1)',
    '      such as refund(amount: 62)',
    '              ana changed it to (amount: 20)',
    '    1 expired, now allowed by rule refund when input.amount <= 100 (line 1)',
    '      such as refund(amount: 61)',
  ]);
  expect(overruledText((await replay(upTo(50), limit(50), calls)).overruled)).toMatch(
    /^These rules would deny 1 call that had been approved\.\n.*\n.*amount: 60\)$/,
  );
});

it.each([
  ['in the period', [refund(60)]],
  ['before the period', []],
])('finds a rejected call that a raised budget would allow, if it was spent %s', async (_when, earlier) => {
  const calls = [...earlier, refund(60, { answer: { result: 'rejected', by: 'ana', isOverBudget: true } })];

  expect((await replay(budget(100), budget(200), calls)).overruled).toMatchObject([{ count: 1, answer: 'rejected' }]);
  for (const max of [100, 90])
    expect(await replay(budget(100), budget(max), calls)).toMatchObject({ overruled: [], changes: [] });
});

it('spends budgets by agent and window, so that only another budget changes verdicts', async () => {
  const calls = [refund(60), refund(60), refund(60, { agent: 'billing' }), refund(60), refund(-1)];

  expect((await replay(budget(100), `# the same\n${budget(100)}`, calls)).changes).toEqual([]);
  expect((await replay(budget(100), budget(120), calls)).changes).toMatchObject([
    { count: 1, before: 'ask', verdict: 'allow' },
  ]);
  expect((await replay(limit(100), budget(100), calls.slice(0, 4))).changes).toMatchObject([
    { count: 1, before: 'allow', verdict: 'ask' },
  ]);
});

it('counts calls without a newly used fact apart', async () => {
  const shipped = "deny: [{ tool: refund, when: context.order.isShipped }]\nallow: [{ tool: '*' }]";
  const calls = [refund(1), refund(2, { context: { order: { isShipped: true } } }), refund(3, { tool: 'note' })];

  expect(await replay(limit(100), shipped, calls)).toMatchObject({
    changes: [{ count: 1, verdict: 'deny' }],
    lacking: [{ count: 1, fact: 'context.order' }],
  });
  expect(await replay(shipped, shipped, calls)).toMatchObject({ changes: [], lacking: [] });
  expect(
    (await replay('ask: [refund]', 'allow: [{ tool: refund, when: context.isSafe }]', [refund(1)])).lacking,
  ).toHaveLength(1);
});

it('judges the call of an MCP server by its project and by applied rules', async () => {
  const folder = createFolder();
  const call = refund(90, {
    tool: 'bank/refund',
    folder,
    serverTool: { server: 'bank', name: 'refund', isReading: false, folder },
  });

  expect((await replay(limit(100), limit(100), [call])).changes).toEqual([]);
  expect((await replay(limit(100), 'extends: none', [call])).changes).toMatchObject([
    { verdict: 'ask', rule: 'changing-tool' },
  ]);
  expect((await replay(limit(100), limit(100), [call], limit(50))).changes).toMatchObject([{ verdict: 'deny' }]);
});
