import { digestOf } from '../src/contract/canonical.ts';
import { openApproval } from '../src/policy/approval/opening.ts';
import type { RequestState } from '../src/policy/approval/request-state.ts';
import type { Store } from '../src/store/open.ts';
import { forEachAtOnce } from './actions.ts';

/** Adds `count` open requests to a store. */
export async function fillInbox({ requests }: Store, count: number): Promise<void> {
  const nowMs = Date.now();
  await forEachAtOnce(
    Array.from({ length: count }, (_, index) => String(index)),
    async (id) => {
      const state = aRequest(id, nowMs);
      await requests.upsertRequest({ id, call: id, execution: id, given: '', nowMs }, () => ({
        state,
        createCallerAnswer: () => null,
      }));
    },
  );
}

/** One of many that wait for ana and nine others, with all that a real one says. */
function aRequest(requestId: string, nowMs: number): RequestState {
  const number = Number(requestId);
  const action = { kind: 'note', target: { to: 'everybody' }, payload: { text: 'The figures are out. '.repeat(50) } };
  const opened = openApproval(
    {
      requester: 'gus',
      approvers: ['ana', ...Array.from({ length: 9 }, (_, n) => `somebody-${n}`)].map((id) => ({
        id,
        groups: ['owners'],
      })),
      timeoutSeconds: 3_600 + ((number * 7_919) % 86_400),
      action,
      digest: digestOf(action),
    },
    nowMs,
  );
  if (!opened.ok) throw new Error(opened.message);
  const subject = {
    title: 'Send the figures of the third quarter',
    context: {},
    priority: (['P0', 'P1', 'P2', 'P3'] as const)[number % 4] ?? 'P1',
    reminders: [],
    run: `run-${number % 1_000}`,
  };
  const question = {
    subject,
    approval: opened.state,
    askedAs: [opened.state.terms.approvers],
    remindedAtMs: nowMs,
    refused: 0,
  };
  return { requestId, workflowId: `approval/${requestId}`, createdAtMs: nowMs, question };
}
