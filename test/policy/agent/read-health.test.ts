import { expect, it } from 'vitest';
import { assessRead } from '../../../src/policy/agent/read-health.ts';

it.each([
  ['Authentication Failed: Bad credentials', 'unserved'],
  ['Request failed with status code 401', 'unserved'],
  ['Your access token has expired', 'unserved'],
  ['{"ok":false,"error":"invalid_auth"}', 'unserved'],
  ['password authentication failed for user "shop"', 'unserved'],
  ['API key not found in the environment', 'unserved'],
  ['connect ECONNREFUSED 127.0.0.1:5432', 'unserved'],
  ['dial tcp: lookup git.example: no such host', 'unserved'],
  ['The request timed out', 'unserved'],
  ['API rate limit exceeded', 'unserved'],
  ['Not Found', 'served'],
  ['Issue 401 not found', 'served'],
  ['relation "expired_tokens" does not exist', 'served'],
  ['syntax error at or near "FORM"', 'unclear'],
  ['Access denied: the path is outside the allowed folders', 'unclear'],
])("takes the tool's error %s as %s", (reason, health) => {
  expect(assessRead({ outcome: 'failed', reason, isToolError: true })).toBe(health);
});

it.each([
  ['{"status":401,"object":"error","code":"unauthorized"}', 'unserved'],
  ['Error: the token has expired', 'unserved'],
  ['{"status":404,"object":"error","code":"object_not_found"}', 'served'],
  ['[{"title":"Customers see 401 Unauthorized"}]', 'served'],
])('takes the result %s as %s', (text, health) => {
  expect(assessRead({ outcome: 'read', text })).toBe(health);
});

it('takes any read without an answer as unserved', () => {
  expect(assessRead({ outcome: 'failed', reason: 'The program was not found.' })).toBe('unserved');
});
