import { expect, it } from 'vitest';
import { readRedirectedScope } from '../../src/agent-runtime/redirected-scope.ts';
import type { Store } from '../../src/store/open.ts';

const ORDER = { entryId: 'run/run-1/2/0', body: { stage: 'work', plan: 'first', scope: 'repo=acme/manual' } };

it.each([
  ["an overseer's instructions", 'agent/run-1/work/7/0', { stage: 'work', scope: 'repo=*' }],
  ['a redirect of another stage', 'run/run-1/3/0', { stage: 'other', scope: 'repo=*' }],
  ['a redirect without a scope', 'run/run-1/3/0', { stage: 'work', objective: 'Translate it.' }],
])("keeps an operator's scope after %s", async (_what, entryId, body) => {
  const ledger = { listEntries: async () => [ORDER, { entryId, body }] } as unknown as Store['ledger'];

  expect(await readRedirectedScope('run-1', 'work', { ledger })).toEqual({
    id: 'first',
    targets: [{ repo: 'acme/manual' }],
  });
});
