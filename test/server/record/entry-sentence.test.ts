import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { LedgerEntry, LedgerEntryType } from '../../../src/contract/ledger.ts';
import { describeEntry } from '../../../src/server/record/entry-sentence.tsx';
import type { ListedRequest } from '../../../src/store/approval/request-table.ts';

const NAMES = { runs: new Map(), titles: new Map([['r1', 'Refund 7']]) };

it('does not call a run rejected, whose request may have expired', () => {
  const entry = { type: 'run.ended', run: 'k3f9', agent: null, body: { status: 'rejected' } as JsonObject };

  expect(describeEntry(entry as LedgerEntry, NAMES).text).toMatch(/^The run .* was not approved$/);
});

it.each<[LedgerEntryType, JsonObject, string | undefined, string]>([
  ['agent.ended', { status: 'COMPLETED', phase: 'EXIT' }, 'done', 'The agent Claude Code completed'],
  ['effect.settled', { status: 'completed_with_error', draftId: 'r1' }, 'failed', 'The action Refund 7 failed'],
  ['approval.decision', { by: 'root', verdict: 'reject', requestId: 'r2' }, 'rejected', 'root rejected a request'],
  ['check.ran', { name: 'lint', passed: false }, 'failed', 'The check lint failed'],
  ['call.denied', { call: 'rm \u202E-rf' }, 'rejected', 'Claude Code was not allowed to call rm U+202E-rf'],
  ['effect.settled', { draftId: 'r1', retryAt: '2021-03-01' }, 'failed', 'The action Refund 7 failed temporarily'],
  ['call.withdrawn', { call: 'pay', result: 'too_late' }, 'unknown', 'Claude Code withdrew pay after it had started'],
  ['token.issued', { principal: 'desk', publicKey: 'starts:abc' }, undefined, 'desk received a start key'],
  // A pruned entry lacks its texts.
  ['call.denied', {}, 'rejected', 'Call denied'],
])('describes %s with %j', async (type, body, kind, text) => {
  const entry = { type, run: 'session/claude/3f2a', agent: null, body } as LedgerEntry;

  const described = describeEntry(entry, NAMES);

  expect(described.kind).toEqual(kind);
  expect(String(await described.sentence).replaceAll(/<[^>]*>/g, '')).toEqual(text);
});

it.each([
  ['allowed', 'Claude Code was allowed to call make release with approval'],
  ['done', 'Claude Code called make release with approval'],
])('says of an approved call with the outcome %s only what is known', (outcome, text) => {
  const body: JsonObject = { call: 'make release', request: 'r2' };
  const entry = { type: 'call.approved', run: 'session/claude/3f2a', agent: null, body } as LedgerEntry;
  const request = { row: { answer: 'approved', outcome, decisions: [] }, state: {} } as unknown as ListedRequest;

  expect(describeEntry(entry, { ...NAMES, requests: new Map([['r2', request]]) }).text).toBe(text);
});
