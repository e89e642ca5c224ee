import type { DispatchOutcome } from '../../contract/dispatch/dispatch.ts';
import type { ActionError, StoredError } from '../../contract/dispatch/error-cause.ts';
import { toActionError } from '../dispatch/action-error.ts';

/** Unknown outcomes with the same agent, tool and error, which a person can settle together. */
export interface UnknownGroup {
  readonly agent: string;
  /** The tool, or the kind of another action. */
  readonly tool: string;
  /** `…` stands for ids, dates and amounts that differ. */
  readonly error: string;
  readonly ids: readonly string[];
  /** The first start, if it is known. */
  readonly since?: string | undefined;
  readonly advice?: string | undefined;
}

/** The steps that one plan has set aside. Each concerns another customer or order, so each gets its own answer. */
export interface SetAsideSteps<Row extends DispatchOutcome = DispatchOutcome> {
  readonly planId: string;
  readonly run: string;
  /** In the order of the plan. */
  readonly steps: readonly (Row & Required<Pick<DispatchOutcome, 'setAside'>>)[];
  readonly advice: string | undefined;
}

export function describeOverdue(timeoutSeconds: number): ActionError {
  return toActionError('report_overdue', `The agent did not report the outcome within ${timeoutSeconds} seconds.`);
}

/** Returns the option that would have avoided the unknown outcome of a call. */
export function adviseOnUnknown(stored: StoredError, isFromMcp: boolean): string | undefined {
  const code = stored.errorCause?.code;
  if (code === 'restored') return undefined;
  const reversible = 'If the tool can be undone, add "irreversible: false" to its rule.';
  if (isFromMcp) return code === 'report_overdue' ? undefined : reversible;
  return code === 'report_overdue'
    ? 'If the tool needs longer, raise the timeoutSeconds option of govern. The lookUp option can recover lost results.'
    : `If this error proves that nothing happened, match its whole text in the nothingHappened option of govern, as in (error) => error.message === 'Order not found', or in Python, nothing_happened=lambda error: str(error) == "Order not found". If the tool returned a success, add ok: true to its result. ${reversible}`;
}

/** Groups the unknown outcomes that block no agent and weren't set aside, the largest group first. */
export function groupUnknowns(rows: readonly DispatchOutcome[]): UnknownGroup[] {
  const groups = new Map<string, UnknownGroup & { ids: string[] }>();
  for (const { draftId, agent, kind, tool = kind, error = '', startedAt, advice, blockedAt, setAside } of rows) {
    if ((blockedAt ?? setAside) !== undefined) continue;
    const pattern = maskValues(error);
    const key = JSON.stringify([agent, tool, pattern]);
    const group = groups.get(key) ?? { agent, tool, error, ids: [], advice };
    group.ids.push(draftId);
    const [since] = [group.since, startedAt].filter((time) => time !== undefined).sort();
    groups.set(key, { ...group, since, error: group.error === error ? error : pattern });
  }
  return [...groups.values()].sort((one, other) => other.ids.length - one.ids.length);
}

export function groupSetAside<Row extends DispatchOutcome>(rows: readonly Row[]): SetAsideSteps<Row>[] {
  const all = rows.flatMap((row) => (row.setAside === undefined ? [] : { ...row, setAside: row.setAside }));
  const runs = new Map(all.map(({ setAside, run }) => [setAside.planId, run]));
  return [...runs].map(([planId, run]) => {
    const steps = all.filter(({ setAside }) => setAside.planId === planId);
    steps.sort((one, other) => one.setAside.step - other.setAside.step);
    return { planId, run, steps, advice: steps[0]?.advice };
  });
}

/** Keeps what may be the status of an HTTP answer, because 400 and 504 need different settlements. */
function maskValues(error: string): string {
  return error.replaceAll(/[\w#]+(?:[-.:/]\w+)*/g, (word) =>
    /\d/.test(word) && !/^[45]\d\d$/.test(word) ? '…' : word,
  );
}
