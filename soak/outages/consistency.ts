import type { Fault } from '../consistency.ts';
import type { OutageFacts } from './facts.ts';

type Found = Omit<Fault, 'id'> | undefined;

/** Checks the guarantees of calls that have met lost answers or an outage of the web server. */
export function checkOutages(calls: readonly OutageFacts[]): Fault[] {
  return calls.flatMap((call) =>
    [checkOnce, checkAnswer, checkRecord, checkDelivery, checkEnd].flatMap((check) => {
      const found = check(call);
      return found === undefined ? [] : { ...found, id: call.session };
    }),
  );
}

function checkOnce({ executions }: OutageFacts): Found {
  if (executions.length <= 1) return undefined;
  return { book: 'double', why: `its tool ran ${executions.length} times` };
}

function checkAnswer({ firstAnswer, executions }: OutageFacts): Found {
  const hasRunByItself = executions.some(({ by, outcome }) => by !== 'repeat' && outcome === 'done');
  if (firstAnswer !== 'Not done' || !hasRunByItself) return undefined;
  return { book: 'misstated', why: 'it was answered "Not done", and ran without being made again' };
}

/** Nobody reconciles these calls, so only the application's reports can end their claims. */
function checkRecord({ executions, recorded }: OutageFacts): Found {
  const known = executions[0]?.outcome;
  const why = `its outcome is "${known ?? 'never started'}", but Mandate has: ${recorded.join(', ') || 'nothing'}`;
  const outcomes = recorded.filter((status) => status === 'done' || status === 'failed');
  if (outcomes.some((outcome) => outcome !== known)) return { book: 'disagrees', why };
  const hasOpenClaim = recorded.includes('running') || recorded.includes('unknown');
  const isMissing = known !== undefined && outcomes.length === 0;
  return hasOpenClaim || isMissing ? { book: 'unreported', why } : undefined;
}

function checkDelivery({ awaitsPoller, executions, delivered }: OutageFacts): Found {
  const isUntold = executions.some(({ by, outcome }) => by === 'poller' && !delivered.includes(outcome));
  return awaitsPoller || isUntold ? { book: 'undelivered', why: 'its outcome never reached onOutcome' } : undefined;
}

function checkEnd({ sort, recorded, repeatAnswer }: OutageFacts): Found {
  if (recorded.includes('pending')) return { book: 'lost', why: "its request couldn't be approved" };
  if (sort.isMadeAgain && repeatAnswer !== 'a result') return { book: 'lost', why: 'its repeats never got a result' };
  return undefined;
}
