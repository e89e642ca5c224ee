import { expect, it } from 'vitest';
import { HookMessage } from '../../../src/contract/agent/team-hook.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { describeUses } from '../../../src/judge/budget.ts';
import { judgeExampleCalls } from '../../../src/integrations/coding-judge/corpus.ts';
import type { Judgement } from '../../../src/integrations/coding-judge/rule-set.ts';
import { adoptDecision, chooseDecision } from '../../../src/server/agent-calls/team-call.ts';
import { withVersion } from '../../support/with-version.ts';

const LAPTOP = { approvers: [{ id: 'bo' }, { id: 'cy' }], quorum: 2 };

it.each([
  ['deadline: 1h', { ...LAPTOP, timeoutSeconds: 3_600 }],
  ['approvers: [ana]', { approvers: [{ id: 'ana' }], also: [LAPTOP] }],
])("merges the laptop's terms with a server's line that has %s", (field, terms) => {
  const rules = parseCodingAgentRules('rules.yaml', withVersion(`ask:\n  - { run: cargo publish, ${field} }\n`));
  const decision = adoptDecision(
    {
      tool: 'Bash',
      input: { command: 'cargo publish' },
      folder: '/shop',
      repository: '/shop',
      decision: { verdict: 'ask', rule: 'cargo publish', because: 'it publishes', terms: LAPTOP },
      waitSeconds: 0,
    },
    { rules },
  );

  expect(decision.terms).toEqual(terms);
});

it.each([
  ['ask: [{ run: make release, irreversible: true }]', 'ask: [make release]'],
  ['ask: [make release]', 'ask: [{ run: make release, irreversible: true }]'],
])("makes a call irreversible under the laptop's rules %j and the server's %j", (laptop, server) => {
  const call = { tool: 'Bash', input: { command: 'make release' }, folder: '/shop', repository: 'shop' };
  const [decision] = judgeExampleCalls([call], parseCodingAgentRules('rules.yaml', withVersion(laptop)));
  const sent = HookMessage.shape.call.parse({ ...call, decision });

  expect(adoptDecision(sent, { rules: parseCodingAgentRules('rules.yaml', withVersion(server)) }).isIrreversible).toBe(
    true,
  );
});

const allowWithin = (max: number, run = 'npm run deploy'): string =>
  `allow: [{ run: ${run}, budget: { max: ${max}, per: 24h } }]`;

it.each([
  ['approvers: [boss]\nask: [npm run deploy]', undefined],
  [allowWithin(1), '100 calls per 24h and 1 call per 24h'],
  [allowWithin(500), '100 calls per 24h and 500 calls per 24h'],
  [allowWithin(500, 'npm run'), '100 calls per 24h and 500 calls per 24h'],
  ['ask: [make]', '100 calls per 24h'],
])("under the server's rules %j, the laptop's budget becomes %s", (text, budget) => {
  const call = {
    tool: 'Bash',
    input: { command: 'npm run deploy' },
    folder: '/shop',
    repository: 'shop',
    waitSeconds: 0,
  };
  const [decision] = judgeExampleCalls([call], parseCodingAgentRules('rules.yaml', withVersion(allowWithin(100)))) as [
    Judgement,
  ];
  const adopted = adoptDecision(HookMessage.shape.call.parse({ ...call, decision }), {
    rules: parseCodingAgentRules('rules.yaml', withVersion(text)),
  });

  expect(adopted.verdict).toBe('ask');
  expect(adopted.budget && describeUses([adopted.budget].flat())).toEqual(budget);
});

it.each([
  ['deny', { folder: 'C:\\shop', platform: 'windows', client: 'codex' }],
  ['ask', { folder: 'C:\\shop', platform: 'windows', client: 'claude' }],
  ['ask', { folder: '/shop', client: 'codex' }],
  ['deny', { folder: '/shop', platform: 'macos', input: { command: 'CAT .env; npm publish' } }],
] as const)("answers %s by the server's lines for the laptop %j", (verdict, laptop) => {
  const decision = { verdict: 'ask', rule: 'publish', because: 'it publishes' } as const;
  const input = { command: 'type .env; npm publish' };
  const call = { tool: 'Bash', input, repository: 'shop', decision, waitSeconds: 0, ...laptop };
  const rules = parseCodingAgentRules('rules.yaml', withVersion('deny: [{ read: .env }]'));

  expect(adoptDecision(call, { rules }).verdict).toBe(verdict);
});

it("counts a budget of the server's file once if the laptop has measured it too", () => {
  const rules = parseCodingAgentRules('rules.yaml', withVersion(allowWithin(1)));
  const call = { tool: 'Bash', input: { command: 'npm run deploy' }, folder: '/shop', repository: 'shop' };
  const [decision] = judgeExampleCalls([call], rules);

  expect(adoptDecision(HookMessage.shape.call.parse({ ...call, decision }), { rules }).budget).toHaveLength(1);
});

it.each([
  ['cargo publish', [{ id: 'cy' }]],
  ['sh ship.sh', [{ id: 'bo' }]],
])("after the server's line passes from bo to cy, the open request about %s asks %j", (command, approvers) => {
  const load = (name: string) => ({
    rules: parseCodingAgentRules('rules.yaml', withVersion(`ask: [{ run: cargo publish, approvers: [${name}] }]`)),
  });
  const call = HookMessage.shape.call.parse({
    tool: 'Bash',
    input: { command },
    isWhole: true,
    folder: '/shop',
    repository: 'shop',
    decision: { verdict: 'ask', rule: 'cargo publish', because: '', terms: { approvers: [{ id: 'bo' }] } },
    ofProject: { verdict: 'allow', rule: '', because: '' },
  });

  expect(adoptDecision(chooseDecision(call, load('bo')), load('cy')).terms).toEqual({ approvers });
});

it.each([
  ["branch != 'main'", true, 'ask'],
  ["branch == 'main'", false, 'deny'],
])("doesn't guess a laptop's branch for %s (the laptop has the rule: %s)", (when, hasCopy, verdict) => {
  const loaded = {
    rules: parseCodingAgentRules('rules.yaml', withVersion(`deny: [{ run: npm publish, when: "${when}" }]`)),
  };
  const decision = { verdict: 'ask', rule: 'publish', because: 'it publishes' };
  const call = { tool: 'Bash', input: { command: 'npm publish' }, folder: '/shop', repository: 'shop', decision };
  const sent = HookMessage.shape.call.parse({ ...call, ...(hasCopy && { ofProject: decision }) });

  expect(adoptDecision(chooseDecision(sent, loaded), loaded).verdict).toBe(verdict);
});

it("leaves an exception for some branches to the laptop, without adding the general rule's approvers", () => {
  const text = `version: 2\nask: [{ run: git push, approvers: [bo] }]\nallow: [{ run: git push, when: "branch != 'main'" }]`;
  const loaded = { rules: parseCodingAgentRules('rules.yaml', withVersion(text)) };
  const ofProject = { verdict: 'ask', rule: 'make', because: 'it builds' };
  const call = { tool: 'Bash', input: { command: 'git push && make' }, folder: '/shop', repository: 'shop', ofProject };
  const findTerms = (decision: object) =>
    adoptDecision(chooseDecision(HookMessage.shape.call.parse({ ...call, decision }), loaded), loaded).terms;
  const terms = { approvers: [{ id: 'bo' }] };

  expect(findTerms(ofProject)).toEqual({});
  expect(findTerms({ ...ofProject, terms })).toEqual(terms);
});
