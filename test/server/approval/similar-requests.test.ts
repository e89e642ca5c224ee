import { expect, it } from 'vitest';
import { batchDecisionKey } from '../../../src/server/approval/similar-requests.ts';
import { anInboxItem } from '../../support/inbox-items.ts';

const ALIKE = { irreversible: false, kind: 'refund', action: { kind: 'refund', target: {}, payload: {} }, context: {} };

it('is decided with others where nothing speaks against it', () => {
  expect(batchDecisionKey(anInboxItem(ALIKE))).toBe(batchDecisionKey(anInboxItem({ ...ALIKE, requestId: 'another' })));
  expect(batchDecisionKey(anInboxItem(ALIKE))).toBeDefined();
});

it.each([{ concern: 'The agent is unsure.' }, { found: 'The file is not there.' }, { nonDelegable: ['legal_action'] }])(
  'is decided by itself with %o',
  (context) => {
    expect(batchDecisionKey(anInboxItem({ ...ALIKE, context }))).toBeUndefined();
  },
);
