import { expect, test } from 'vitest';
import { parseMailDecision, type ReplyType } from '../../src/policy/reply/reply.ts';
import { casesOf } from './cases.ts';

interface ReplyCase {
  readonly body: string;
  readonly contentType?: ReplyType;
  readonly expect: unknown;
}

test.each(casesOf('replies') as readonly [string, ReplyCase][])('%s', (_name, each) => {
  expect(parseMailDecision(each.body, each.contentType)).toEqual(each.expect);
});
