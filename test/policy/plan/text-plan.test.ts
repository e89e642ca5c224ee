import { expect, it } from 'vitest';
import type { StandingApprovalScope } from '../../../src/contract/standing-approval.ts';
import { explainTextPlan } from '../../../src/policy/plan/text-plan.ts';
import { anAgentInput } from '../../support/agent-record.ts';

const ANA = { approvers: [{ id: 'ana' }] };
const SPEC = anAgentInput({
  actions: [
    { kind: 'ledger_done', approval: 'none' },
    { kind: 'social_post', approval: 'rules' },
    { kind: 'github_comment', approval: { ...ANA, onTimeout: 'approve' } },
    { kind: 'webhook', approval: ANA },
  ],
});
const SCOPE: StandingApprovalScope = { kinds: ['webhook'], agents: ['worker-1'], targets: [], maxAmounts: {} };

it('names each way in which a kind can run without a decision', () => {
  expect(explainTextPlan({}, SPEC, [{ scope: SCOPE }])).toMatch(
    /asking: Ledger done\..*rules allow it: Social post\..*standing approval: Webhook\..*in time: Github comment\./i,
  );
});

it.each([{ agents: ['other'] }, { run: 'other' }])('ignores a standing approval for %j', (other) => {
  expect(explainTextPlan({}, SPEC, [{ scope: { ...SCOPE, ...other } }])).not.toContain('Webhook');
});

it("leaves out the kinds that the plan's own list excludes", () => {
  expect(explainTextPlan({ actions: ['webhook'] }, SPEC, [])).not.toContain('Can run');
});
