import { expect, it } from 'vitest';
import { reportsIdleSession } from '../../../src/integrations/mcp/idle-session.ts';

it.each([
  'Session timed out. Please reinitialize.',
  'Session expired (idle timeout)',
  '{"detail":"Session timed out"}',
  '{"error":{"code":-32001,"message":"Session expired due to inactivity timeout"}}',
])('%s is about the MCP session', (body) => {
  expect(reportsIdleSession(body)).toBe(true);
});

it.each([
  'Session cs_1 timed out',
  'Session expired due to upstream timeout',
  '{"error":{"code":-32000,"message":"Session timed out","data":"ETIMEDOUT waiting for the bank"}}',
])("%s may be a tool's timeout", (body) => {
  expect(reportsIdleSession(body)).toBe(false);
});
