import { ApplicationFailure } from '@temporalio/common';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { createLog } from '../../src/config/log.ts';

let written = '';
beforeEach(() => {
  written = '';
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    written += String(text);
    return true;
  });
});
afterEach(() => vi.restoreAllMocks());

// As Temporal's SDK logs an activity that failed.
const FAILED = {
  namespace: 'default',
  attempt: 2,
  isLocal: false,
  taskToken: 'CiQ'.repeat(130),
  workflowId: 'approval/XFO2yLFDPz9KkAVLlxEqztx4',
  workflowRunId: '0198',
  workflowType: 'approval',
  activityId: '1',
  activityType: 'open',
  taskQueue: 'mandate',
  sdkComponent: 'worker',
  durationMs: 12,
  error: ApplicationFailure.create({
    type: 'InvalidRequest',
    message: 'password=hunter2 opens nothing',
    cause: new Error('the group is empty'),
  }),
};

it('a failed activity is one line with time, role, request, activity and error, without tokens and credentials', () => {
  createLog({ format: 'json' })('WARN', 'Activity failed', FAILED);

  expect(JSON.parse(written)).toEqual({
    time: expect.stringMatching(/^\d{4}-\d\d-\d\dT.*Z$/) as string,
    level: 'WARN',
    message: 'Activity failed',
    role: 'worker',
    request: 'XFO2yLFDPz9KkAVLlxEqztx4',
    workflowId: 'approval/XFO2yLFDPz9KkAVLlxEqztx4',
    activity: 'open',
    attempt: 2,
    errorType: 'InvalidRequest',
    error: 'password=[removed] opens nothing: the group is empty',
    stack: expect.stringContaining('log.test.ts') as string,
    durationMs: 12,
  });
  expect(written.match(/\n/g)).toHaveLength(1);
});

it.each([
  ['run/r1', { run: 'r1' }],
  ['agent/r1/pack', { run: 'r1' }],
  ['action/d1', { request: 'd1' }],
])('an entry of the workflow %s names %j', (workflowId, named) => {
  createLog({ format: 'json' })('ERROR', 'x', { workflowId });

  expect(JSON.parse(written)).toMatchObject(named);
});

it('text has the same fields, and a message cannot forge a line', () => {
  createLog({ format: 'text' })('ERROR', 'first\nsecond', { workflowId: 'run/r1', error: new TypeError('a b\n at c') });

  const [line, ...calls] = written.trimEnd().split('\n');
  expect(line).toMatch(/Z ERROR first ↵ second run=r1 workflowId=run\/r1 errorType=TypeError error="a b\\+n at c"$/);
  expect(calls.every((call) => /^ +at /.test(call))).toBe(true);
});

it('entries below the level are left out', () => {
  const log = createLog({ level: 'ERROR', format: 'json' });
  log('WARN', 'left out');
  log('ERROR', 'kept', { trouble: [new Error('inside'), 1n] });

  expect(JSON.parse(written)).toMatchObject({ message: 'kept', trouble: ['inside', '1'] });
});

it('text has a stack for unexpected errors alone, JSON for all', () => {
  const error = ApplicationFailure.create({ type: 'StoreUnavailable', message: 'PostgreSQL does not answer' });
  createLog({ format: 'text' })('WARN', 'Activity failed', { error });
  expect(written).toMatch(/errorType=StoreUnavailable error="PostgreSQL does not answer"\n$/);

  written = '';
  createLog({ format: 'json' })('WARN', 'Activity failed', { error });
  expect(JSON.parse(written)).toHaveProperty('stack');
});

it.each([
  [true, undefined, /^\S+ WARN Slow\n$/],
  [false, undefined, /^\{"time"/],
  [true, 'json', /^\{"time"/],
  [false, 'text', /^\S+ WARN Slow\n$/],
] as const)('with a terminal: %s, and the format %s, a line matches %s', (isTTY, format, line) => {
  const before = process.stderr.isTTY;
  onTestFinished(() => void Object.assign(process.stderr, { isTTY: before }));
  Object.assign(process.stderr, { isTTY });

  createLog({ format })('WARN', 'Slow');

  expect(written).toMatch(line);
});
