import type { InboxItem } from '../../contract/approval/request.ts';
import type { Json } from '../../contract/json.ts';
import { ownValue } from '../../contract/own-value.ts';
import { listOutdatedFacts } from '../../policy/call/fact-rows.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { Pairs, Values, type Pair } from './values.tsx';

type Facts = NonNullable<InboxItem['facts']>;

/** Shows the latest facts from the agent's program, and those that approvers saw instead. */
export function CallContext({ facts, clock }: { facts: Facts; clock: Clock }): Html {
  const outdated = listOutdatedFacts(facts);
  return (
    <>
      <FactList heading={outdated.length === 0 ? 'Facts' : 'Latest facts'} facts={facts} clock={clock} />
      {outdated.map((seen) => (
        <FactList heading={`Facts when ${seen.by} decided`} facts={seen} clock={clock} />
      ))}
    </>
  );
}

/** Shows the facts that the lines of the tool read, and folds the whole `context`. */
function FactList({ heading, facts, clock }: { heading: string; facts: Facts; clock: Clock }): Html {
  const { context, read, time } = facts;
  const pairs = read
    .filter((path) => path !== '')
    .map((path): Pair => {
      const value = readPath(context, path);
      return [path, value === undefined ? <b class="danger">missing</b> : <Values value={value} depth={1} />];
    });
  return (
    <section>
      <h2>
        {escapeMisleadingCharacters(heading)} <small>from the program, {clock.formatAge(time)}</small>
      </h2>
      {pairs.length > 0 && <Pairs pairs={pairs} />}
      <details class="more" open={read.includes('')}>
        <summary>
          <Icon name="right" tone="arrow" /> All facts
        </summary>
        <div>
          <Values value={context} />
        </div>
      </details>
    </section>
  );
}

function readPath(context: Json, path: string): Json | undefined {
  let value: Json | undefined = context;
  for (const name of path.split('.'))
    value = typeof value === 'object' && value !== null ? ownValue(value as Record<string, Json>, name) : undefined;
  return value;
}
