import { expect, it } from 'vitest';
import { requestMailWithoutReplyCode } from '../../../src/display/message/mail-text.ts';
import { anInboxItem } from '../../support/inbox-items.ts';

it("only names a request's stage if its run has others", () => {
  const item = anInboxItem({ runId: 'run-1', stage: 'work' });
  const write = (more: object) => requestMailWithoutReplyCode('approval_required', { ...item, ...more }, {}).text;

  expect(write({})).toContain('Stage: work');
  expect(write({ hasOneStage: true })).not.toContain('Stage');
});
