import { expect, test } from 'vitest';
import { checkReplySender, type ReceivedMessage, type SentMessage } from '../../src/policy/reply/sender.ts';
import { casesOf } from './cases.ts';

interface SenderCase {
  readonly message: ReceivedMessage;
  readonly sent: SentMessage;
  readonly expect: unknown;
}

test.each(casesOf('senders') as readonly [string, SenderCase][])('%s', (_name, each) => {
  expect(checkReplySender(each.message, each.sent)).toBe(each.expect);
});
