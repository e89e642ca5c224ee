import { expect, it } from 'vitest';
import type { DraftStatus } from '../../../src/contract/dispatch/dispatch.ts';
import type { CallRequest } from '../../../src/policy/call/call-request.ts';
import { matchCall, type EqualCall } from '../../../src/server/mcp/match-call.ts';

const NOW = Date.UTC(2020, 0, 1);
const [MINUTE, DAY] = [60_000, 86_400_000];
const ago = (ms: number): number => NOW - ms;

function anEqual(status: DraftStatus, more: Partial<EqualCall> = {}): EqualCall {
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

it.each<[string, EqualCall, 'continues' | 'asks' | 'is new']>([
  ['the same message after a restart', anEqual('completed', { message: 'second', isAnswered: true }), 'continues'],
  ['a call that was answered', anEqual('completed', { isAnswered: true }), 'is new'],
  ['a request of last month that still waits', anEqual('pending', lastMonth), 'continues'],
  ['a request of last month that has expired', anEqual('expired', lastMonth), 'is new'],
  ['an unknown outcome of last month', anEqual('needs_reconciliation', lastMonth), 'continues'],
  ['an unknown outcome for which a client waits', anEqual('needs_reconciliation', { isAwaited: true }), 'continues'],
  [
    'a call that a restore has lost',
    anEqual('approved', { ...lastMonth, action: undefined, isLost: true }),
    'continues',
  ],
  ['an error that leaves the outcome open', anEqual('needs_reconciliation', { ...lastMonth, hasErred: true }), 'asks'],
  ['such an error that a person has settled', anEqual('completed', { hasErred: true }), 'continues'],
  ['a running call whose client has left', anEqual('executing'), 'continues'],
  ['a running call whose client seems to wait', anEqual('executing', { isAwaited: true }), 'asks'],
  ['a result that was missed a minute ago', anEqual('completed'), 'continues'],
  [
    'a result that this session missed yesterday',
    anEqual('completed', { ...yesterday, lastSession: 'new' }),
    'continues',
  ],
  ['a result that another session missed yesterday', anEqual('completed', yesterday), 'asks'],
  ['a result whose delivery a restore has lost', anEqual('completed', { isSent: false }), 'asks'],
  ['a call of last month that was settled today', anEqual('completed', { ...lastMonth, settledMs: NOW }), 'asks'],
  ['a call that was settled last month', anEqual('completed', { ...lastMonth, settledMs: ago(30 * DAY) }), 'is new'],
  ['a rejection in this session', anEqual('rejected', { isAnswered: true, rejectedIn: 'new' }), 'continues'],
  ['a rejection in another session', anEqual('rejected', { isAnswered: true, rejectedIn: 'old' }), 'is new'],
])('tells a retry from a new call after %s', (_, equal, expected) => {
  const match = matchCall({ message: 'second', session: 'new' }, [equal], NOW);

  expect('continues' in match ? 'continues' : match.concern === undefined ? 'is new' : 'asks').toBe(expected);
});
