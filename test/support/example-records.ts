import type { RunRequest } from '../../src/client.ts';
import { toActionError } from '../../src/policy/dispatch/action-error.ts';
import type { StageEnd } from '../../src/policy/run/record.ts';
import type { Store } from '../../src/store/open.ts';
import { executeAction } from './executed-action.ts';
import { aGate, anAgentStage, aRunRequest } from './pipelines.ts';
import { RunOnStore } from './run-on-store.ts';

const DONE: StageEnd = { status: 'completed' };
const HOUR = 3_600_000;

/** Fills a store with runs and actions of each outcome, as of `nowMs`. Returns the addresses of their pages. */
export async function fillRecords(store: Store, nowMs = Date.now()): Promise<Readonly<Record<string, string>>> {
  const run = async (runId: string, startedMs: number, request: RunRequest): Promise<RunOnStore> => {
    const opened = new RunOnStore(store, runId);
    await opened.open(request, startedMs);
    return opened;
  };
  const agent = (name: string, id: string) => {
    const stage = anAgentStage([], { name });
    return { ...stage, agent: { ...stage.agent, id } };
  };
  const ago = (hours: number): string => new Date(nowMs - hours * HOUR).toISOString();

  const refund = await run(
    '5062745219882361',
    nowMs - 5 * HOUR,
    aRunRequest([agent('read', 'clerk'), agent('refund', 'clerk'), agent('tell', 'clerk')], { name: 'refund-orders' }),
  );
  await refund.end({ 'stages[0]': DONE }, nowMs - 4.9 * HOUR);
  await refund.end(
    {
      'stages[1]': {
        status: 'failed',
        run: 'failed',
        error:
          "The order 1017 is not in the shop. EXECUTE failed: The agent's program exited with code 1 before it said done.",
      },
    },
    nowMs - 4.8 * HOUR,
  );

  const checks = await run(
    '7719204416350938',
    nowMs - 30 * HOUR,
    aRunRequest(
      [
        agent('read', 'packer'),
        {
          kind: 'parallel',
          name: 'checks',
          branches: [[agent('audit', 'auditor')], [agent('licences', 'reader')]],
        },
        agent('report', 'packer'),
      ],
      { name: 'nightly-checks-of-all-packages-and-of-all-that-they-depend-on' },
    ),
  );
  await checks.end({ 'stages[0]': DONE }, nowMs - 29 * HOUR);
  const found =
    'Known vulnerabilities: left-pad@1.0.0, https://example.org/advisories/GHSA-xxxx-yyyy-zzzz-0000-1111-2222';
  await checks.end(
    {
      'stages[1].branches[0][0]': {
        status: 'failed',
        run: 'failed',
        error: `${found}. VERIFY failed: check "audit": 2`,
      },
    },
    nowMs - 28 * HOUR,
  );
  await checks.end({ 'stages[1].branches[1][0]': DONE }, nowMs - 27 * HOUR);

  const letter = await run(
    '3300128857126645',
    nowMs - 50 * HOUR,
    aRunRequest([aGate(), agent('send', 'writer')], { name: 'newsletter' }),
  );
  const late: StageEnd = { status: 'failed', run: 'rejected', error: 'No decision before the deadline.' };
  await letter.end({ 'stages[0]': late }, nowMs - 26 * HOUR);

  const close = await run(
    '1200450098127733',
    nowMs - 3 * HOUR,
    aRunRequest([agent('answer', 'packer')], { name: 'triage' }),
  );
  const packer = { agent: 'packer', run: '1200450098127733' };
  const comment = (issue: number) => ({
    ...packer,
    action: { kind: 'github_comment', target: { repo: 'acme/site', issue }, payload: { body: 'Hello' } },
  });
  const url = 'https://github.com/acme/site/issues/7#issuecomment-1';
  await executeAction(store, comment(7), { proposed: ago(3), executed: ago(2.9), outcome: { receipt: { url } } });
  await executeAction(store, comment(8), {
    proposed: ago(2.8),
    executed: ago(2.7),
    outcome: toActionError('other', '404 Not Found: acme/site has no issue 8'),
  });
  await executeAction(store, comment(9), { proposed: ago(2.6), executed: ago(2.5), outcome: 'unknown' });
  // Waited for two weeks, and was executed this week.
  await executeAction(store, comment(10), { proposed: ago(400), executed: ago(40), outcome: { receipt: {} } });
  await executeAction(store, comment(11), { proposed: ago(500), executed: ago(490), outcome: { receipt: {} } });
  const failure = { code: 'action_failed', stage: 'answer', text: 'The github_comment action failed.' } as const;
  await close.end({ 'stages[0]': { ...DONE, warnings: [failure] } }, nowMs - 2 * HOUR);
  await run('8850017734120906', nowMs - HOUR / 2, aRunRequest([agent('build', 'packer')], { name: 'release' }));

  const call = { sessionId: 'claude/3f2a1b9c-7d4e', folder: '/srv/shop', time: ago(1) };
  const because = 'the checks of the project would not run';
  await store.agentSessions.recordCall({
    ...call,
    id: 'one',
    result: 'denied',
    call: 'git commit --no-verify',
    rule: 'skip-checks',
    because,
  });

  return {
    sessions: '/sessions',
    session: '/sessions/claude/3f2a1b9c-7d4e',
    runs: '/runs',
    failedRuns: '/runs?tab=failed',
    failed: '/runs/5062745219882361',
    failedInParallel: '/runs/7719204416350938',
    late: '/runs/3300128857126645',
    completed: '/runs/1200450098127733',
    stage: '/runs/5062745219882361/stages/refund',
    report: '/runs/5062745219882361/report',
    reportOfActions: '/runs/1200450098127733/report',
    agents: '/agents',
    agent: '/agents/packer',
    unknown: '/unknown',
    ledger: '/ledger',
    verified: '/ledger/verify',
    entry: '/ledger/2',
  };
}
