import { expect, it } from 'vitest';
import { createCall, toCallState, type Call } from '../../../src/integrations/calls/call.ts';
import { createFrameworkEntrance } from '../../../src/integrations/calls/entrances/framework.ts';
import { nextCallStep } from '../../../src/integrations/calls/next.ts';
import { START } from '../../../src/integrations/calls/progress.ts';
import type { Ruling } from '../../../src/integrations/calls/ruling.ts';
import type { ApprovalFacts, Situation } from '../../../src/integrations/calls/situation.ts';
import { ToolCall, type ToolCallInput } from '../../../src/contract/call/call.ts';
import type { DispatchInput } from '../../../src/contract/dispatch/dispatch.ts';
import { DEFAULT_RULES } from '../../../src/judge/default-rules.ts';
import type { ApprovalQuestion } from '../../../src/policy/approval/request-state.ts';
import { createDraft, type DraftState } from '../../../src/policy/dispatch/draft-state.ts';
import type { StoredCall } from '../../../src/store/call/tool-calls.ts';

const NOW = 1_000_000;

// The calls: Kim's session refunds order 7.
function aCall(more: Partial<ToolCallInput> = {}): Call {
  const refund = { session: 'kim', tool: 'refund', key: '7', input: { amount: 90 }, attempt: 'the-first-attempt' };
  const given = ToolCall.parse({ ...refund, ...more });
  const entrance = createFrameworkEntrance(given, async () => ({ rules: DEFAULT_RULES }));
  return createCall({ agent: 'support', given, entrance, connection: {} }, [{ id: 'ana' }]);
}
const CALL = aCall();
const RETRY = aCall({ attempt: 'the-second-attempt' });
const OTHER_AMOUNT = aCall({ input: { amount: 5 } });
const WITHOUT_FACTS = aCall({ contextFailed: true });
const OF_MAX = aCall({ session: 'max' });
const OF_MAX_WITHOUT_FACTS = aCall({ session: 'max', contextFailed: true });

// What the rules say now.
const ALLOW: Ruling = { verdict: 'allow', rule: 'refund', because: '', terms: {} };
const ASK: Ruling = { ...ALLOW, verdict: 'ask' };
const ASK_TWO: Ruling = { ...ASK, terms: { quorum: 2 } };
const DENY: Ruling = { ...ALLOW, verdict: 'deny' };

// The action of CALL in its states. With `asked`, people were asked, and their request has that status.
function anAction(status: DraftState['status'], asked?: string, more: Partial<DraftState> = {}): StoredCall {
  const request = { draftId: 'id', action: CALL.action, ttlSeconds: 3_600, timeoutSeconds: 60 } as DispatchInput;
  const holder = more.begunAtMs === undefined ? undefined : CALL.attemptDigest;
  const call = { ...toCallState(CALL, ASK), repetition: 0, holder };
  const draft = { ...createDraft(request, NOW), status, call, ...more };
  const question = { approval: { status: asked, approvals: [] } } as unknown as ApprovalQuestion;
  const state = { requestId: 'id', workflowId: 'action/id', createdAtMs: NOW, draft, ...(asked && { question }) };
  return { version: 1, execution: '', given: '', lastCall: '', state };
}
const PENDING = anAction('pending', 'pending');
const ALLOWED = anAction('approved');
const APPROVED = anAction('approved', 'approved');
const LIMITED = anAction('approved', undefined, { deferred: { result: 'debounced', untilMs: NOW + 1, reason: '' } });
const PAUSED = anAction('approved', undefined, { deferred: { result: 'frozen', untilMs: NOW + 1, reason: '' } });
const RUNNING = anAction('executing', undefined, { begunAtMs: NOW });
const OVERDUE = anAction('executing', undefined, { begunAtMs: NOW - 61_000 });
const UNKNOWN = anAction('needs_reconciliation', undefined, { begunAtMs: NOW });
const DONE = anAction('completed', undefined, { begunAtMs: NOW });
const REJECTED = anAction('rejected', 'rejected');

const START_OF_CALL = { progress: START };
const fresh = (ruling: Ruling): Situation => ({ is: 'new', ...START_OF_CALL, ruling });
const pending = (ruling: Ruling): Situation => ({ is: 'pending', ...START_OF_CALL, action: PENDING, ruling });
const claimed = (action: StoredCall): Situation => ({ is: 'claimed', ...START_OF_CALL, action });
const barred = (action: StoredCall): Situation => ({ is: 'barred', ...START_OF_CALL, action, denial: DENY });

/** Returns the situation of an approved action, by default without an obstacle. */
function approved(action: StoredCall, ruling: Ruling, more: Partial<ApprovalFacts> = {}): Situation {
  const approval = { claim: { expiresAtMs: NOW + 1 }, mayClaim: true, ...more };
  return { is: 'approved', ...START_OF_CALL, action, ruling, approval };
}
const NO_FACTS: Situation = { is: 'without facts', ...START_OF_CALL };
const STALE: Situation = { is: 'stale', ...START_OF_CALL, action: APPROVED };
const STOP = { stop: { what: 'support', by: 'olga', reason: '' } };
const TRIED = { progress: { stage: 'tried', joinedId: 'id' } } as const;
const GUEST = { isGuest: true } as const;

// prettier-ignore
it.each<[string, Call, Situation, string]>([
  ['a new call that is allowed',          CALL, fresh(ALLOW),                                        'create'],
  ['a new call that needs people',        CALL, fresh(ASK),                                          'create'],
  ['a new call that is denied',           CALL, fresh(DENY),                                         'deny'],
  ['a new call of a revoked agent',       CALL, { ...fresh(ALLOW), ...STOP },                        'answer stopped'],
  ['a new call whose look-up has failed', WITHOUT_FACTS, NO_FACTS,                                   'refuse without facts'],

  ['people have not decided',             CALL, pending(ASK),                                        'wait'],
  ['the rules now need more people',      CALL, pending(ASK_TWO),                                    'withdraw'],
  ['the rules now deny a request',        CALL, pending(DENY),                                       'deny and withdraw'],
  ['the key has other arguments',         OTHER_AMOUNT, pending(ASK),                                'answer conflict'],

  ['a line has allowed the action',       CALL, approved(ALLOWED, ALLOW),                            'claim'],
  ['people have approved the action',     CALL, approved(APPROVED, ASK),                             'claim'],
  ['the caller only asks',                CALL, approved(APPROVED, ASK, { mayClaim: false }),        'answer ready'],
  ['the facts are old',                   CALL, STALE,                                               'answer ready'],
  ['the rules now deny an approval',      CALL, approved(APPROVED, DENY),                            'deny and withdraw'],
  ['the approver was disabled',           CALL, approved(APPROVED, ASK, { lapse: 'disabled' }),      'withdraw'],
  ['the approval has expired',            CALL, approved(APPROVED, ASK, { claim: { expiresAtMs: NOW } }), 'end'],
  ['the line no longer allows it',        CALL, approved(ALLOWED, ASK),                              'ask'],
  ['the budget is spent',                 CALL, approved(ALLOWED, ALLOW, { exceeded: '100' }),       'ask'],
  ['a limit holds the action',            CALL, approved(LIMITED, ALLOW),                            'wait'],
  ['a pause may have ended',              CALL, approved(PAUSED, ALLOW),                             'claim'],
  ['the call has just met the pause',     CALL, { ...approved(PAUSED, ALLOW), ...TRIED },            'wait'],

  ['the answer to the claim was lost',    CALL, claimed(RUNNING),                                    'repeat claim'],
  ['a duplicate call is running',         RETRY, claimed(RUNNING),                                   'wait'],
  ['the report is overdue',               RETRY, claimed(OVERDUE),                                   'mark overdue'],
  ['its own outcome is unknown',          CALL, claimed(UNKNOWN),                                    'answer outcome'],
  ['that of a duplicate call is unknown', RETRY, claimed(UNKNOWN),                                   'block'],
  ['a duplicate call is done',            RETRY, claimed(DONE),                                      'answer outcome'],
  ['it is done, and the agent revoked',   RETRY, { ...claimed(DONE), ...STOP },                      'answer outcome'],
  ['it is done, and the look-up failed',  WITHOUT_FACTS, claimed(DONE),                              'answer outcome'],
  ['people have rejected the action',     RETRY, claimed(REJECTED),                                  'answer outcome'],

  ['another session asks for the outcome',OF_MAX, { ...claimed(DONE), ...GUEST },                    'answer outcome'],
  ['the rules deny that session the call',OF_MAX, barred(DONE),                                      'deny'],
  ['it is denied while people decide',    OF_MAX, barred(PENDING),                                   'deny'],
  ['it is denied the edited arguments',   OF_MAX, { ...approved(APPROVED, DENY), ...GUEST },         'deny'],
  ['another session cannot be judged',    OF_MAX_WITHOUT_FACTS, claimed(DONE),                       'refuse without facts'],
])('chooses the next step when %s', (_, call, situation, expected) => {
  const step = nextCallStep(call, situation, NOW);

  const name = step.do === 'deny' && step.action !== undefined ? 'deny and withdraw' : step.do;
  expect(step.do === 'answer' ? `answer ${step.answer.status}` : name).toBe(expected);
});
