import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import { describeEarlierStatus } from '../agent/earlier-actions.ts';
import { countText } from '../../values/count-text.ts';
import { formatMinute } from '../../values/format-minute.ts';
import { toActionError } from './action-error.ts';
import { hasBegun, isAcceptable, type IdenticalAction } from './identical.ts';

const MAX_TITLE = 80;

/** Tells approvers of the identical actions that their approval accepts, or else of one that waits. */
export function warnOfIdentical(others: readonly IdenticalAction[], own: 'step' | 'action'): string | undefined {
  const named = nameAcceptable(others);
  return named === undefined ? warnOfWaiting(others) : `${named} If you approve this ${own}, it happens again.`;
}

/** Tells a plan's approvers of identical actions that its list doesn't name, and that its approval can't accept. */
export function warnOfUnlisted(others: readonly IdenticalAction[]): string | undefined {
  const named = nameAcceptable(others);
  return named === undefined
    ? warnOfWaiting(others)
    : `${named} Unless you skip this step, you'll be asked whether it should happen again.`;
}

/** Lists the later steps that a step's request also decides on. */
export function warnOfLaterRepeats(steps: readonly { readonly number: number; readonly title: string }[]): string {
  const names = steps.map(({ number, title }) => `step ${number}, “${truncateWithEllipsis(title, MAX_TITLE)}”`);
  const count = countText(steps.length, 'later step');
  return `Your decision also applies to ${count} of this plan that another run has done or is about to do: ${names.join('; ')}. If you reject it, the plan stops here.`;
}

/** Agents read this, and another run may belong to someone else, so it doesn't name that run. */
export function toRepeatError({ status }: Pick<IdenticalAction, 'status'>): ActionError {
  const error = `An identical action from elsewhere ${describeEarlierStatus(status)}, and the approvers of this one didn't know that. Only propose it again if it's meant to happen twice.`;
  return toActionError('repeat_unapproved', error);
}

function nameAcceptable(others: readonly IdenticalAction[]): string | undefined {
  const acceptable = others.filter(isAcceptable);
  const first = acceptable.find(hasBegun) ?? acceptable[0];
  if (first === undefined) return undefined;
  const status = first.status === 'approved' ? 'is about to run' : describeEarlierStatus(first.status);
  const more = acceptable.length === 1 ? '' : ` Other runs have ${acceptable.length - 1} more.`;
  return `An identical action ${status} in ${nameRun(first)}.${more}`;
}

function warnOfWaiting([waiting]: readonly IdenticalAction[]): string | undefined {
  if (waiting === undefined) return undefined;
  return `An identical action is waiting for approval in ${nameRun(waiting)}. If both are approved, only the first runs without another decision.`;
}

function nameRun({ runStart, citation = '' }: IdenticalAction): string {
  if (runStart === undefined) return `another job${citation}`;
  const { pipeline, requester, time } = runStart;
  return `the run of “${pipeline}” that ${requester} started on ${formatMinute(Date.parse(time))}`;
}
