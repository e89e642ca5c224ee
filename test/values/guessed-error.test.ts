import { expect, it } from 'vitest';
import { looksLikeError } from '../../src/values/guessed-error.ts';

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
