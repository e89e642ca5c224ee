import { describe, expect, it } from 'vitest';
import { isListedType, isRefusalByWorker, readActivityError } from '../../src/activity-kinds/sdks.ts';
import type { JsonObject } from '../../src/contract/json.ts';

const GO_DECODING =
  'unable to decode the activity function input payload with error: payload item 0 for function name:';
const JAVA_EXECUTOR = 'io.temporal.internal.activity.ActivityTaskExecutors$POJOActivityImplementation';
const JAVA_CONVERTER = 'io.temporal.common.converter.DataConverterException';

describe("a worker's refusal", () => {
  it.for([
    ['ActivityNotRegisteredError', 'unable to find activityType=NAME. Supported types: [Refund]'],
    ['wrapError', `${GO_DECODING} NAME`],
    ['java.lang.IllegalArgumentException', 'Activity Type "NAME" is not registered with a worker. Known types are: '],
    ['NotFoundError', 'Activity function NAME is not registered on this Worker'],
    ['NotFoundError', 'Activity function NAME for workflow  is not registered on this worker'],
    ['ValueError', 'Failed to parse activity args for activity NAME: Unknown encoding'],
  ] as const)('only counts for the activity that it names: %s, %s', ([type, message]) => {
    const isRefusal = (name: string) =>
      isRefusalByWorker({ type, message: message.replace('NAME', name), stack: '' }, 'Pay');

    expect(['Pay', 'PayLater', 'AutoPay'].map(isRefusal)).toEqual([true, false, false]);
  });

  it.for([
    [`${JAVA_EXECUTOR}.provideArgs(ActivityTaskExecutors.java:215)`, true],
    [`${JAVA_EXECUTOR}.constructSuccessfulResultValue(ActivityTaskExecutors.java:224)`, false],
    ['', false],
  ] as const)("is told from Java's other conversion errors by the stack %j", ([stack, isRefusal]) => {
    expect(isRefusalByWorker({ type: JAVA_CONVERTER, message: 'Bad value', stack }, 'Pay')).toBe(isRefusal);
  });
});

it.for([
  ['com.acme.NoFunds', 'NoFunds', true],
  ['com.acme.Bank$NoFunds', 'NoFunds', true],
  ['com.acme.Bank$NoFunds', 'Bank$NoFunds', true],
  ['com.acme.NoFunds', 'com.acme.NoFunds', true],
  ['org.other.NoFunds', 'com.acme.NoFunds', false],
  ['com.acme.NoFunds', 'acme.NoFunds', false],
  ['com.acme.ReallyNoFunds', 'NoFunds', false],
  ['com.acme.NoFunds$Partial', 'NoFunds', false],
] as const)('the type %s is listed by %s: %s', ([type, name, isListed]) => {
  expect(isListedType(type, [name])).toBe(isListed);
});

it.for<[JsonObject, unknown]>([
  [{ Receipt: '', Cents: 0, Error: 'declined' }, 'declined'],
  [{ receipt: null, error: 'declined' }, 'declined'],
  [{ Success: false, Error: 'declined', Status: 504 }, expect.stringContaining('504')],
  [{ items: [], payer: { name: '' }, paidAt: '0001-01-01T00:00:00Z', error: 'declined' }, 'declined'],
  [{ success: false, authCode: '1234' }, '{"success":false,"authCode":"1234"}'],
  [{ note: 'long', ok: false, error: 'denied' }, expect.stringMatching(/^{"error":"denied"/)],
  [{ items: [7], error: 'one was skipped' }, undefined],
  [{ Receipt: 'R-1', Error: 'no mail was sent' }, undefined],
  [{ Receipt: '', Error: '' }, undefined],
])('the result %j has the error %s', ([result, error]) => {
  expect(readActivityError(result)).toEqual(error);
});

it('redacts the fields of a returned error by their names', () => {
  expect(readActivityError({ ok: false, credentials: { pass: 'hunter2x9' } })).not.toContain('hunter2x9');
});
