import { expect, it } from 'vitest';
import type { DraftStatus } from '../../../src/contract/dispatch/dispatch.ts';
import type { CallRequest } from '../../../src/policy/call/call-request.ts';
import { matchCall, type DuplicateCall } from '../../../src/server/mcp/match-call.ts';

const NOW = Date.UTC(2020, 0, 1);
const [MINUTE, DAY] = [60_000, 86_400_000];
const ago = (ms: number): number => NOW - ms;

function aDuplicate(status: DraftStatus, more: Partial<DuplicateCall> = {}): DuplicateCall {
  return {
    key: 'earlier',
    scope: 'scope',
    digest: 'digest',
    identity: 'identity',
    message: 'first',
    session: 'old',
    lastSession: 'old',
    definition: '',
    changedMs: ago(MINUTE),
    isAnswered: false,
    isAwaited: false,
    isSent: status !== 'pending',
    hasErred: false,
    isLost: false,
    action: { requestId: 'a1', draft: { status, call: {} } } as CallRequest,
    ...more,
  };
}

const [lastMonth, yesterday] = [{ changedMs: ago(30 * DAY) }, { changedMs: ago(DAY) }];

it.each<[string, DuplicateCall, 'continues' | 'asks' | 'is new']>([
  ['the same message after a restart', aDuplicate('completed', { message: 'second', isAnswered: true }), 'continues'],
  ['a call that was answered', aDuplicate('completed', { isAnswered: true }), 'is new'],
  ['a request of last month that still waits', aDuplicate('pending', lastMonth), 'continues'],
  ['a request of last month that has expired', aDuplicate('expired', lastMonth), 'is new'],
  ['an unknown outcome of last month', aDuplicate('needs_reconciliation', lastMonth), 'continues'],
  ['an unknown outcome for which a client waits', aDuplicate('needs_reconciliation', { isAwaited: true }), 'continues'],
  [
    'a call that a restore has lost',
    aDuplicate('approved', { ...lastMonth, action: undefined, isLost: true }),
    'continues',
  ],
  [
    'an error that leaves the outcome open',
    aDuplicate('needs_reconciliation', { ...lastMonth, hasErred: true }),
    'asks',
  ],
  ['such an error that a person has settled', aDuplicate('completed', { hasErred: true }), 'continues'],
  ['a running call whose client has left', aDuplicate('executing'), 'continues'],
  ['a running call whose client seems to wait', aDuplicate('executing', { isAwaited: true }), 'asks'],
  ['a result that was missed a minute ago', aDuplicate('completed'), 'continues'],
  [
    'a result that this session missed yesterday',
    aDuplicate('completed', { ...yesterday, lastSession: 'new' }),
    'continues',
  ],
  ['a result that another session missed yesterday', aDuplicate('completed', yesterday), 'asks'],
  ['a result whose delivery a restore has lost', aDuplicate('completed', { isSent: false }), 'asks'],
  ['a call of last month that was settled today', aDuplicate('completed', { ...lastMonth, settledMs: NOW }), 'asks'],
  ['a call that was settled last month', aDuplicate('completed', { ...lastMonth, settledMs: ago(30 * DAY) }), 'is new'],
  ['a rejection in this session', aDuplicate('rejected', { isAnswered: true, rejectedIn: 'new' }), 'continues'],
  ['a rejection in another session', aDuplicate('rejected', { isAnswered: true, rejectedIn: 'old' }), 'is new'],
])('tells a retry from a new call after %s', (_, equal, expected) => {
  const match = matchCall({ message: 'second', session: 'new' }, [equal], NOW);

  expect('continues' in match ? 'continues' : match.concern === undefined ? 'is new' : 'asks').toBe(expected);
});
