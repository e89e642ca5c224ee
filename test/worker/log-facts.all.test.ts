import type { Logger } from '@temporalio/common';
import { expect, it } from 'vitest';
import type { LedgerFact } from '../../src/contract/ledger.ts';
import { logFacts } from '../../src/worker/log-facts.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';

const fact = (entryId: string, type: LedgerFact['type'], body: LedgerFact['body']): LedgerFact => ({
  entryId,
  run: 'r1',
  agent: null,
  type,
  time: '2026-12-24T05:40:00.000Z',
  body,
});

const FACTS = [
  fact('action/d1/1/0', 'draft.created', { draftId: 'd1', kind: 'webhook' }),
  fact('action/d1/2/0', 'approval.decision', { requestId: 'd1', by: 'ana', verdict: 'approve', reason: 'private' }),
  fact('action/d1/2/1', 'approval.ended', { requestId: 'd1', status: 'approved' }),
  fact('action/d1/3/0', 'effect.settled', { draftId: 'd1', kind: 'webhook', status: 'completed', receipt: {} }),
  fact('action/d2/3/0', 'effect.unknown', { draftId: 'd2', kind: 'webhook', error: 'the connection was closed' }),
  fact('action/d3/3/0', 'effect.settled', { draftId: 'd3', kind: 'tool_call', status: 'failed', error: 'private' }),
  fact('approval/a1/4/0', 'approval.ended', { requestId: 'a1', status: 'expired', default: 'reject' }),
];

describeOnEachDatabase('the log of a worker', (fresh) => {
  it('has one line for each decision and each outcome of an effect, and none for an entry that is there already', async () => {
    const store = await openFresh(fresh);
    const lines: unknown[] = [];
    const logger = { info: (message: string, details: object) => lines.push({ message, ...details }) };
    logFacts(store.ledger, () => logger as unknown as Logger);

    await store.ledger.append(FACTS);
    await store.ledger.append(FACTS);

    const d1 = { workflowId: 'action/d1', run: 'r1', request: 'd1' };
    expect(lines).toEqual([
      { message: 'request approved by a person', ...d1, by: 'ana' },
      { message: 'effect completed', ...d1, kind: 'webhook', status: 'completed' },
      {
        message: 'outcome of an effect is unknown; list unknown outcomes with: mandate inbox --unknown',
        workflowId: 'action/d2',
        run: 'r1',
        request: 'd2',
        kind: 'webhook',
        error: 'the connection was closed',
      },
      {
        message: 'effect failed',
        workflowId: 'action/d3',
        run: 'r1',
        request: 'd3',
        kind: 'tool_call',
        status: 'failed',
      },
      {
        message: 'request ended without a decision',
        workflowId: 'approval/a1',
        run: 'r1',
        request: 'a1',
        status: 'expired',
      },
    ]);
  });
});
