import type { InboxItem } from '../../contract/approval/request.ts';
import { findAmountRow } from '../../judge/display/call-name.ts';
import { readRequestedPlan } from '../../policy/plan/requested-plan.ts';
import { nameSteps } from '../../policy/plan/skip.ts';
import type { ShownStep } from '../../rules/display/show-plan.ts';
import type { Html } from '../frame/icon.tsx';
import { formatTotal, readAmountsInSameCurrency } from './total.ts';

/**
 * Adds up the ticked steps of each kind, because a charge and a refund have no common total. A line names its steps, so
 * it stays true when the viewer unticks one.
 */
export function PlanTotals({ item, steps }: { item: InboxItem; steps: readonly ShownStep[] }): Html {
  const kinds = readRequestedPlan(item)?.steps.map(({ action }) => action.kind) ?? [];
  return (
    <>
      {[...new Set(kinds)].map((kind) => (
        <Total steps={steps.filter(({ number, isTicked }) => isTicked && kinds[number - 1] === kind)} />
      ))}
    </>
  );
}

function Total({ steps }: { steps: readonly ShownStep[] }): Html {
  const amounts = readAmountsInSameCurrency(steps.map((step) => ({ payload: readShownAmount(step) })));
  if (steps.length < 2 || amounts === undefined || amounts.currency === '') return <></>;
  return (
    <p>
      <b>{formatTotal(amounts)} in total</b> for {nameSteps(steps.map(({ number }) => number))}
    </p>
  );
}

/** Uses the amount as the rules format it, since the raw one may be in cents, with its currency in a fact. */
function readShownAmount({ values }: ShownStep): { amount: string; currency: string } {
  const [, amount = '', currency = ''] = /^([-\d,.]+) ([A-Z]{3})$/.exec(findAmountRow(values)?.text ?? '') ?? [];
  return { amount: amount.replaceAll(',', ''), currency };
}
