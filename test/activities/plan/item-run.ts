import { checkWorkflowTurn } from '../../../src/activities/agent/workflow/check-turn.ts';
import { failIncompletePlan } from '../../../src/activities/plan/apply-plan.ts';
import { recordActionStart, tryRecordingActionEnd } from '../../../src/activities/recovery/record-action.ts';
import { readAppliedPlans } from '../../../src/activities/run/read-plans.ts';
import type { TurnPacket } from '../../../src/contract/agent/workflow-protocol.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import type { ExecutionResult } from '../../../src/kinds/define-kind.ts';
import { UnknownResult } from '../../../src/kinds/unknown-result.ts';
import { hasDraftEnded, toRecoverableOutcome } from '../../../src/policy/dispatch/draft-state.ts';
import type { StoreLocation } from '../../../src/store/open.ts';
import { backUpInPlace } from '../../support/backup.ts';
import { resumeEverything } from '../../support/gap.ts';
import { invoice, openPaymentRuns } from './payment-run.ts';

const raise = (error: Error): never => {
  throw error;
};

/** What the bank answers instead of a receipt. */
export const ANSWERS = {
  refusal: () => ({ failed: 'The account is closed' }),
  error: () => raise(new UnknownResult('returned_error', 'The bank returned an error: ', 'Mailbox full.')),
  'result like an error': () => ({ happened: { error: 'Mailbox full' } }),
  'result like a timeout': () => ({ happened: { error: 'The request to the clearing house timed out' } }),
  'reported timeout': () => ({ failed: 'The request to the clearing house timed out' }),
  timeout: () => raise(new UnknownResult('timed_out', 'No answer came in time.', '')),
  'lost answer': () => raise(new UnknownResult('unanswered', 'The connection was closed.', '')),
  exception: () => raise(new Error('Something went wrong')),
} satisfies Record<string, () => ExecutionResult>;

export interface Fault {
  readonly answer: keyof typeof ANSWERS;
  /** Whether the bank pays first. */
  readonly pays?: boolean;
}

/** The action of the step with this number. The rules let Lea correct its amount. */
export const payment = (number: number, more: object = {}) => invoice(600 + number, { invoice: `N${number}`, ...more });

type Setup = Parameters<Awaited<ReturnType<typeof openPaymentRuns>>['start']>[0];
type Retry = <T>(activity: () => Promise<T>) => Promise<T>;

/** Payment runs with items. By default their kind has no key, which would prevent a second payment by itself. */
export async function openItemRuns({ kind, ...options }: Parameters<typeof openPaymentRuns>[0] = {}) {
  const faults = new Map<number, Fault>();
  const calls: { readonly number: number; readonly amount: number; readonly isPaid: boolean }[] = [];
  async function execute({ payload: { invoice: name, amount } }: { payload: { invoice: string; amount: number } }) {
    const number = Number(name.slice(1));
    const fault = faults.get(number);
    faults.delete(number);
    calls.push({ number, amount, isPaid: fault === undefined || fault.pays === true });
    return fault === undefined ? { happened: { transfer: `T-${number}` } } : ANSWERS[fault.answer]();
  }
  const books = await openPaymentRuns({ kind: { key: undefined, execute, ...kind }, ...options });
  const { desk } = books;
  const { store } = desk;
  const location: StoreLocation = options.location ?? { file: desk.file };

  /** Lists one payment for each label in a text such as `Ash Ash - Birch`, where `-` is a step without an item. */
  async function list(labels: string, setup: Setup = {}, change: Record<number, object> = {}) {
    const run = await books.start({ item: 'vendor', replan: true, ...setup });
    for (const [index, item] of labels.split(' ').entries())
      await run.add(payment(index + 1, change[index + 1]), item === '-' ? {} : { item });
    const listed = await run.submit();
    const actionIds = new Map<number, string>();

    /** Runs one step. Returns its number, the agent's turn after the plan, or why neither can start. */
    async function step(retry: Retry = (activity) => activity()): Promise<number | TurnPacket | 'waits' | 'ended'> {
      const next = await retry(() => run.openTurn('EXECUTE')).catch((error: { category?: string }) =>
        error.category === 'BENIGN' ? undefined : Promise.reject(error),
      );
      if (next === undefined) return 'waits';
      if ('packet' in next) return next.packet;
      if (!('do' in next)) return 'ended';
      if (next.do === 'await outcome') return 'waits';
      actionIds.set(next.number, next.draftId);
      // Temporal never starts an action twice.
      if ((await store.requests.get(next.draftId)) === undefined)
        await retry(() => desk.propose({ draftId: next.draftId } as DispatchRequest));
      await retry(() => books.proceed(next));
      return next.number;
    }

    async function advance(): Promise<TurnPacket | 'waits' | 'ended'> {
      const result = await step();
      return typeof result === 'number' ? advance() : result;
    }

    return {
      ...run,
      listed,
      actionIds,
      step,
      advance,
      /** Returns the prompt of the turn after the plan. */
      async readPrompt() {
        const turn = await advance();
        if (typeof turn === 'string') throw new Error(`The agent got no turn, because the plan ${turn}.`);
        return turn.prompt;
      },
      answer: (number: number, outcome: 'happened' | 'did_not_happen') =>
        desk.reconcile(actionIds.get(number)!, { by: 'olga', outcome }),
      readProgress: async () => (await run.readAgent()).planProgress!,
      /** Returns the statuses in the run's report. */
      async readStatuses() {
        const [first] = (await readAppliedPlans(run.runId, store, Infinity))!;
        return first!.steps.map(({ status }) => status).join(' ');
      },
      /** Ends the agent's turn, and returns the error with which its stage fails. */
      async finish() {
        const { number } = (await run.readAgent()).workflowTurn!;
        const agent = await books.asActivity(() =>
          checkWorkflowTurn(run.agentId, number, { outcome: '.' }, books.deps),
        );
        if ('hasWorked' in agent && agent.hasWorked) await failIncompletePlan(run.agentId, agent, store);
        return (await run.readAgent()).error || undefined;
      },
    };
  }

  /** Returns the function that restores the backup, and copies a run's actions back as `mandate restored` does. */
  async function backUp(run: string): Promise<() => Promise<void>> {
    const backup = await backUpInPlace(location);
    return async () => {
      const states = (await store.requests.listStates({ run, limit: 100 })).toReversed();
      await backup.restore();
      await store.recovery.guardLedger();
      // Temporal knows all of the lost time, so no gap remains.
      const loss = await store.gaps.getLoss();
      if (loss !== undefined) await store.gaps.settleLoss(loss, undefined);
      await resumeEverything(store);
      const deps = { workflows: books.client.workflow, store, limits: desk.deps.limits };
      for (const { draft, question, workflowId, requestId: execution, createdAtMs: startedMs } of states) {
        if (draft === undefined) continue;
        const result = toRecoverableOutcome(draft, question !== undefined);
        const workflow = { workflowId, execution, input: undefined, startedMs, endedMs: Date.now(), result };
        if (hasDraftEnded(draft)) await tryRecordingActionEnd(workflow, deps);
        else
          await recordActionStart(
            { action: { ...result, status: 'executing' }, summary: 'Pay', version: 2 },
            workflow,
            deps,
          );
      }
    };
  }

  return {
    ...books,
    store,
    faults,
    calls,
    list,
    backUp,
    /** Returns the numbers of the steps that have reached the bank. */
    listCalled: () => calls.map(({ number }) => number),
    /** Has Lea approve a list. `faulty` maps the numbers of steps to what the bank answers. */
    approveList: async (
      labels: string,
      faulty: Record<number, Fault | Fault['answer']> = {},
      ...more: [Setup?, Record<number, object>?]
    ) => {
      for (const [number, fault] of Object.entries(faulty))
        faults.set(Number(number), typeof fault === 'string' ? { answer: fault } : fault);
      const run = await list(labels, ...more);
      await run.vote('lea');
      return run;
    },
  };
}
