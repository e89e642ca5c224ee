import { expect, it } from 'vitest';
import { refusalReportsLostAnswer, reportsLostAnswer } from '../../packages/tools/shared/lost-answer.ts';

it.each([
  'EOF',
  'Post "https://bank.example/pay": context canceled',
  'TypeError: terminated',
  'This operation was aborted',
  'rpc error: code = Unavailable desc = transport is closing',
  'An existing connection was forcibly closed by the remote host',
  'Unexpected end of file from server',
  '500 Server Error: Internal Server Error for url: https://bank.example/pay',
])('the other system may still have acted after %j', (error) => {
  expect(reportsLostAnswer(error)).toBe(true);
});

it.each(['The employee was terminated', 'EOF while parsing a value', 'The limit is 500'])(
  '%j is an answer',
  (error) => {
    expect(reportsLostAnswer(error)).toBe(false);
  },
);

it.each([
  'timeout of 30000ms exceeded',
  'Invalid params: timeout',
  'Invalid arguments for pay: Request timed out',
  'Tool timeout',
  'Failed at timeout after 30s',
  'Invalid TimeoutError',
  'Timeout: expected an answer within 30 seconds',
  '{"errors":["timeout"]}',
  '{"timeout":true}',
  'timeout must be a number, and the connection was reset',
])('the refusal %j reports a lost answer', (error) => {
  expect(refusalReportsLostAnswer(error)).toBe(true);
});

it.each([
  'timeout must be a number',
  'Invalid params: timeout is required',
  'Invalid timeout: -1',
  'Missing required argument: timeout_ms',
  'Unknown tool: set_timeout',
  'Tool set_timeout not found',
  'Invalid arguments for tool wait: [\n  {\n    "path": [\n      "options",\n      "timeout"\n    ]\n  }\n]',
  'Invalid input: expected number, received string at timeout',
  'Unrecognized key: "timeout"',
  'data/timeout must be <= 60',
  "Input validation error: 'timeout' is a required property",
  "Additional properties are not allowed ('timeout' was unexpected)",
  "1 validation error for wait\ntimeout\n  Input should be a valid integer [input_value={'timeout': 'x'}]",
  'missing field `timeout`',
  'cannot unmarshal string into Go struct field Args.timeout of type int',
])('the refusal %j only names an argument', (error) => {
  expect(refusalReportsLostAnswer(error)).toBe(false);
});
