import { expect, it } from 'vitest';
import { looksLikeError, looksLikeFailedAction } from '../../src/values/guessed-error.ts';

it.each([
  'Error: update or delete on table "customers" violates foreign key constraint',
  '❌ Error: no such page',
  '### Error\nThe element is gone',
  '[ERROR] The disk is full',
  'GitHub API error (404): Not Found',
  'HTTP Error 403: Forbidden',
  'sqlite3.IntegrityError: NOT NULL constraint failed',
  'Unexpected error: 7',
  'Error setting key cart: READONLY',
  'Error in create_issue: no title',
  'An error occurred (AccessDenied)',
  'Failed to send the message',
  'Request failed with status code 404',
  'Payment failed.',
  'Update failed: 0 rows matched',
  'Failed to delete: null',
  'Error executing tool: None',
  { number: '+1555', status: 400, error: 'invalid number' },
  'Error: null value in column "id"',
  'Could not find the ticket',
  { status: 404, object: 'error' },
  { status: '422', message: 'Validation Failed' },
  { statusCode: 409, error: 'Conflict', requestId: 'r-1' },
  { status: 'error', message: 'No such order' },
  { success: false, orderId: 7 },
  { text: 'Error: declined' },
  { result: [{ type: 'text', text: 'Error: declined' }] },
])('%j looks like an error', (result) => {
  expect(looksLikeError(result)).toBe(true);
});

it.each([
  'No results',
  'Created the issue "Error: the cart is empty"',
  'Resolved error: the cart is empty',
  'Error report 17 created',
  'Error tracking enabled',
  'error.log written',
  'Errors: 0',
  'Failed: 0, sent: 3',
  'Failed payments exported',
  'Job marked as failed',
  'No error.',
  'Nothing failed',
  'Rows failed: 0',
  'error: null\nid: 5',
  'failed: []\nsucceeded: [1]',
  'Задача создана: Login failed',
  { id: 7, status: 404, message: 'Redirect created' },
  { jobId: 7, status: 'error', message: 'Status updated' },
  { status: 201, message: 'Created' },
  { status: 'error' },
  { ts: '1.2', text: 'Error: the disk is full' },
  { result: [{ text: 'Error: the disk is full', level: 3 }] },
])("%j doesn't", (result) => {
  expect(looksLikeError(result)).toBe(false);
});

it.each<[unknown, object?]>([
  ['Email delivery [failed: ana@example.com (smtp-recipient-rejected); sent-copy: skipped]'],
  ['Email delivery [failed: ana@example.com]', { subject: 'Payment failed', body: 'Your payment failed today.' }],
  ['Access denied - path outside allowed directories'],
  ['Sent 3, 10 failed'],
  ['0 sent, 3 failed'],
  ['0 sent 3 failed'],
  ['No route so delivery failed'],
  ['No errors, but the bank declined the card'],
  ['The row for order 7 failed: 0 rows matched'],
  ['The message was not sent'],
  ['Customer 7 not found'],
  ['The request was denied', { deny: false }],
  [{ result: 'The card was declined' }],
  [{ Status: 'FAILED', Attempts: 1 }],
  ['DELIVERY_FAILED'],
  [{ status: 'card_declined' }],
  [{ status: 'NOT_FOUND' }],
  [{ outcome: 'PermissionDenied' }],
  [{ id: 're_7', object: 'refund', status: 'failed' }],
  [{ id: '5O19', status: 'DECLINED' }],
])('the new result %j of an action may report a failure', (result, payload) => {
  expect(looksLikeError(result)).toBe(false);
  expect(looksLikeFailedAction(result, { kind: 'send', payload })).toBe(true);
});

it.each<[unknown, object?, string?]>([
  ['Sent 3, 0 failed'],
  ['12 tests passed, 0 tests failed'],
  ['Imported with no errors'],
  ['Finished without any warnings or errors'],
  ['No rows were rejected'],
  ["The payment wasn't declined"],
  ['Failed: 0, sent: 3'],
  ['ok=3 failed=0 skipped=1'],
  ['Done. Error count: 0.'],
  ['The import was error-free'],
  ['Wrote error.log and /var/failed, and emptied failed_jobs'],
  ['Created the issue "Login failed"', { title: 'Login failed' }],
  ['Created the branch fix-error-page', { branch: { name: 'Fix error page' } }],
  ['Job 7 marked as failed', { status: 'FAILED' }],
  ['Invoice 7 was rejected', { decision: 'reject' }],
  ['Request 7 denied', {}, 'deny_request'],
  ['Retried 3 failed jobs', {}, 'retryFailedJobs'],
  ['```diff\n--- a.js\n+++ a.js\n@@ -1 +1 @@\n throw error\n```'],
  [`${'A long page. '.repeat(50)} It failed to load once.`],
  [{ status: 'NO_ERROR' }],
  [{ status: 'CLAIM_REJECTED' }, {}, 'reject_claim'],
  [{ result: 'failed_jobs' }, { table: 'failed_jobs' }],
  [{ id: 7, status: 'failed' }, { status: 'failed' }],
  [{ id: 7, status: 'rejected', message: 'Login failed' }],
  [{ success: true, message: 'Removed 3 rejected rows' }],
  [{ sent: 3, failed: 0, error: null }],
])("the new result %j of an action doesn't", (result, payload, kind = 'send') => {
  expect(looksLikeFailedAction(result, { kind, payload })).toBe(false);
});
