import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { NonDelegable } from '../../../src/contract/dispatch/non-delegable.ts';
import { StandingApprovalScope, type StandingApprovalRecord } from '../../../src/contract/standing-approval.ts';
import { checkCoverage, type CoverageQuery } from '../../../src/policy/standing-approval/coverage.ts';
import { aMandate } from '../../support/mandates.ts';

const NOW = Date.parse('2026-03-01T10:00:00.000Z');

function aRecord(
  overrides: Partial<StandingApprovalRecord> = {},
  scope: Partial<StandingApprovalScope> = {},
): StandingApprovalRecord {
  return {
    ...aMandate({ expiresAt: '2026-03-02T10:00:00.000Z' }, scope),
    requestId: 'request-1',
    grantedBy: ['ana'],
    grantedAt: '2026-03-01T09:00:00.000Z',
    uses: 0,
    withdrawnAt: null,
    withdrawnBy: null,
    withdrawnBecause: null,
    ...overrides,
  };
}

function aQuestion(overrides: Partial<CoverageQuery> = {}): CoverageQuery {
  return {
    action: { kind: 'webhook', target: { url: 'https://example.com/hooks/one' }, payload: { body: {} } },
    agent: 'agent-1',
    run: 'run-1',
    reversible: false,
    nonDelegable: [],
    ...overrides,
  };
}

const payload = (given: CoverageQuery['action']['payload']): Partial<CoverageQuery> => ({
  action: { ...aQuestion().action, payload: given },
});
const target = (given: CoverageQuery['action']['target']): Partial<CoverageQuery> => ({
  action: { ...aQuestion().action, target: given },
});
const kind = (given: string): Partial<CoverageQuery> => ({ action: { ...aQuestion().action, kind: given } });

type Case = readonly [string, Partial<StandingApprovalRecord>, Partial<StandingApprovalScope>, Partial<CoverageQuery>];

describe('a mandate covers', () => {
  const cases: Case[] = [
    ['a named kind', {}, {}, {}],
    ['reversible kinds by *', {}, { kinds: ['*'] }, { reversible: true }],
    ['an irreversible kind, named beside *', {}, { kinds: ['*', 'webhook'] }, {}],
    ['until a moment before its end', { expiresAt: '2026-03-01T10:00:00.001Z' }, {}, {}],
    ['its last use', { maxUses: 3, uses: 2 }, {}, {}],
    ['after its last use', { maxUses: 3, uses: 3 }, {}, { used: true }],
    ['in the run that it names', {}, { run: 'run-1' }, {}],
    ['by any of its targets', {}, { targets: [{ url: 'https://a.example/' }, { url: '**' }] }, {}],
    [
      'a number and a boolean of the target by their JSON',
      {},
      { targets: [{ issue: '1*', open: 'true' }] },
      target({ issue: 17, open: true }),
    ],
    ['an amount equal to the most', {}, { maxAmounts: { '/a': '250.00' } }, payload({ a: 250 })],
    ['an amount as text', {}, { maxAmounts: { '/a': '250' } }, payload({ a: '250.0' })],
    [
      'amounts that floating point would call equal',
      {},
      { maxAmounts: { '/a': '9007199254740993' } },
      payload({ a: '9007199254740993' }),
    ],
    ['a fraction', {}, { maxAmounts: { '/a': '0.30' } }, payload({ a: 0.3 })],
    ['nothing to pay', {}, { maxAmounts: { '/a': '0' } }, payload({ a: 0 })],
    [
      'an amount within a list',
      {},
      { maxAmounts: { '/rows/1/a~1b~0c': '5' } },
      payload({ rows: [{}, { 'a/b~c': 5 }] }),
    ],
  ];

  it.each(cases)('%s', (_what, record, scope, question) => {
    expect(checkCoverage(aRecord(record, scope), aQuestion(question), NOW)).toEqual({ ok: true });
  });
});

describe('a mandate does not cover', () => {
  const amount = (given: CoverageQuery['action']['payload'], most = '250.00', pointer = '/a') =>
    [{}, { maxAmounts: { [pointer]: most } }, payload(given)] as const;
  const cases: (readonly [...Case, RegExp])[] = [
    ['at its very end', { expiresAt: '2026-03-01T10:00:00.000Z' }, {}, {}, /expired at 2026-03-01T10:00/],
    ['with an end that is no time', { expiresAt: 'soon' }, {}, {}, /expired/],
    [
      'once withdrawn',
      { withdrawnAt: '2026-03-01T09:30:00.000Z', withdrawnBy: 'olga', withdrawnBecause: 'enough' },
      {},
      {},
      /olga withdrew the approval at 2026-03-01T09:30:00\.000Z: enough/,
    ],
    [
      'an action that has already used it, even if it is withdrawn',
      { withdrawnAt: '2026-03-01T09:30:00.000Z' },
      {},
      { used: true },
      /withdrew the approval/,
    ],
    ['when it is used up', { maxUses: 3, uses: 3 }, {}, {}, /all uses of the approval are spent \(3 of 3\)/],
    ['another kind', {}, { kinds: ['github_comment'] }, {}, /the scope does not include actions of the kind webhook/],
    ['an irreversible kind that is not named', {}, { kinds: ['*'] }, {}, /the scope must name the kind webhook/],
    [
      'a restricted action, even if named',
      {},
      {},
      { nonDelegable: ['venture_kill'] },
      /cannot cover restricted effects: venture_kill/,
    ],
    [
      'its own extension',
      {},
      { kinds: ['*'] },
      { ...kind('mandate_grant'), reversible: true },
      /requests for standing approvals/,
    ],
    [
      'a withdrawal',
      {},
      { kinds: ['*'] },
      { ...kind('mandate_withdraw'), reversible: true },
      /requests for standing approvals/,
    ],
    ['another agent', {}, {}, { agent: 'agent-10' }, /it does not cover actions of agent agent-10/],
    ['an agent in another case', {}, {}, { agent: 'Agent-1' }, /it does not cover actions of agent Agent-1/],
    ['another run', {}, { run: 'run-1' }, { run: 'run-10' }, /the scope does not include run run-10/],
    ['another target', {}, {}, target({ url: 'https://example.com/other' }), /the scope does not include the target/],
    [
      'a target without the member',
      {},
      {},
      target({ uri: 'https://example.com/hooks/one' }),
      /the scope does not include the target/,
    ],
    [
      'a member that every object has',
      {},
      { targets: [{ toString: '**' }] },
      {},
      /the scope does not include the target/,
    ],
    [
      'a target with one of two members',
      {},
      { targets: [{ url: '**', branch: 'x' }] },
      {},
      /the scope does not include the target/,
    ],
    ['a list', {}, { targets: [{ url: '**' }] }, target({ url: ['a'] }), /the scope does not include the target/],
    ['an object', {}, { targets: [{ url: '**' }] }, target({ url: {} }), /the scope does not include the target/],
    ['null', {}, { targets: [{ url: '**' }] }, target({ url: null }), /the scope does not include the target/],
    ['an amount above', ...amount({ a: 250.01 }), /at most 250.00 at \/a, given 250.01/],
    [
      'an amount above by one in the seventeenth digit',
      ...amount({ a: '9007199254740993' }, '9007199254740992'),
      /at most/,
    ],
    [
      'an amount above in the thirtieth place',
      ...amount({ a: `0.${'0'.repeat(29)}2` }, `0.${'0'.repeat(29)}1`),
      /at most/,
    ],
    ['an amount that is not there', ...amount({}), /must have a decimal number of at least 0 at \/a/],
    ['an amount below nought', ...amount({ a: -1 }), /must have a decimal number/],
    ['an amount below nought as text', ...amount({ a: '-1' }), /must have a decimal number/],
    [
      'a whole number that JSON cannot hold',
      ...amount({ a: 2 ** 53 }, '99999999999999999999'),
      /must have a decimal number/,
    ],
    ['a number with an exponent', ...amount({ a: 1e-7 }), /must have a decimal number/],
    ['text with an exponent', ...amount({ a: '1e1' }), /must have a decimal number/],
    ['text in hexadecimal', ...amount({ a: '0x10' }), /must have a decimal number/],
    ['text that another may read as octal', ...amount({ a: '010' }), /must have a decimal number/],
    ['text with white space', ...amount({ a: ' 1' }), /must have a decimal number/],
    ['text with a line after it', ...amount({ a: '1\n' }), /must have a decimal number/],
    ['text in other digits', ...amount({ a: '\u0661' }), /must have a decimal number/],
    ['text that starts with a point', ...amount({ a: '.5' }), /must have a decimal number/],
    ['nothing at all as text', ...amount({ a: '' }), /must have a decimal number/],
    ['a list of an amount', ...amount({ a: [1] }), /must have a decimal number/],
    ['true', ...amount({ a: true }), /must have a decimal number/],
    ['null as an amount', ...amount({ a: null }), /must have a decimal number/],
    ['what every list has', ...amount({ a: [1, 2] }, '250', '/a/length'), /must have a decimal number/],
    ['a pointer that is none', ...amount({ 'a~2': 1 }, '250', '/a~2'), /must have a decimal number/],
    ['one of two amounts above', {}, { maxAmounts: { '/a': '5', '/b': '5' } }, payload({ a: 1, b: 6 }), /at \/b/],
  ];

  it.each(cases)('%s', (_what, record, scope, question, why) => {
    const covered = checkCoverage(aRecord(record, scope), aQuestion(question), NOW);

    expect(covered).toEqual({ ok: false, reason: expect.stringMatching(why) });
  });
});

describe('a scope', () => {
  it.each([
    ['targets', '{"kinds":["*"],"targets":[{"__proto__":"acme/*","url":"**"}],"agents":["a"]}'],
    ['maxAmounts', '{"kinds":["*"],"targets":[{"url":"**"}],"agents":["a"],"maxAmounts":{"__proto__":"1"}}'],
  ])('is refused where a member of its %s would be lost', (_where, text) => {
    expect(StandingApprovalScope.safeParse(JSON.parse(text)).success).toBe(false);
  });
});

describe('an amount in a scope', () => {
  const scope = (amount: string): unknown => ({
    kinds: ['*'],
    targets: [{ url: '**' }],
    agents: ['a'],
    maxAmounts: { '/a': amount },
  });

  it.each(['0', '0.00', '0.01', '9', '10', '250.00', '9'.repeat(30)])('may be %s', (amount) => {
    expect(StandingApprovalScope.safeParse(scope(amount)).success).toBe(true);
  });

  it.each(['', '-1', '01', '00', '00.1', '.5', '5.', '1e1', ' 1', '1\n', '9'.repeat(31)])('is not %j', (amount) => {
    expect(StandingApprovalScope.safeParse(scope(amount)).success).toBe(false);
  });
});

describe('the law of mandates', () => {
  const mandates = fc.record({
    withdrawn: fc.boolean(),
    leftMs: fc.integer({ min: -5, max: 5 }),
    uses: fc.integer({ min: 0, max: 3 }),
    kinds: fc.uniqueArray(fc.constantFrom('*' as const, 'webhook' as const, 'ledger_done' as const), { minLength: 1 }),
    agents: fc.uniqueArray(fc.constantFrom<string>('agent-1', 'agent-2'), { minLength: 1 }),
    most: fc.option(fc.bigInt({ min: 0n, max: 10n ** 20n })),
  });
  const questions = fc.record({
    action: fc.constantFrom('webhook', 'ledger_done', 'mandate_grant'),
    agent: fc.constantFrom('agent-1', 'agent-2', 'agent-3'),
    reversible: fc.boolean(),
    nonDelegable: fc.uniqueArray(fc.constantFrom(...NonDelegable.options), { maxLength: 2 }),
    amount: fc.bigInt({ min: 0n, max: 10n ** 20n }),
  });

  it('covers an action exactly when all conditions hold', () => {
    fc.assert(
      fc.property(mandates, questions, (given, asked) => {
        const record = aRecord(
          {
            expiresAt: new Date(NOW + given.leftMs).toISOString(),
            maxUses: 2,
            uses: given.uses,
            withdrawnAt: given.withdrawn ? '2026-03-01T09:30:00.000Z' : null,
          },
          {
            kinds: given.kinds,
            agents: given.agents,
            targets: [{ url: 'https://**' }],
            maxAmounts: given.most === null ? {} : { '/amount': String(given.most) },
          },
        );
        const question = aQuestion({
          action: { kind: asked.action, target: { url: 'https://a' }, payload: { amount: String(asked.amount) } },
          agent: asked.agent,
          reversible: asked.reversible,
          nonDelegable: asked.nonDelegable,
        });

        const named = given.kinds.some((each) => each === asked.action);
        const expected =
          !given.withdrawn &&
          given.leftMs > 0 &&
          given.uses < 2 &&
          asked.nonDelegable.length === 0 &&
          asked.action !== 'mandate_grant' &&
          (named || (given.kinds.includes('*') && asked.reversible)) &&
          given.agents.includes(asked.agent) &&
          (given.most === null || asked.amount <= given.most);
        expect(checkCoverage(record, question, NOW).ok).toBe(expected);
      }),
    );
  });
});
