import { expect, it } from 'vitest';
import { parseCodingAgentRules } from '../../../src/config/agent-rules.ts';
import { adoptDecision } from '../../../src/server/agent-calls/team-call.ts';

const LAPTOP = { approvers: [{ id: 'bo' }, { id: 'cy' }], quorum: 2 };

it.each([
  ['deadline: 1h', { ...LAPTOP, timeoutSeconds: 3_600 }],
  ['approvers: [ana]', { approvers: [{ id: 'ana' }] }],
])("merges the laptop's terms with a server's line that has %s", (field, terms) => {
  const rules = parseCodingAgentRules('rules.yaml', `ask:\n  - { run: cargo publish, ${field} }\n`);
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
