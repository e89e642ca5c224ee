import type { InboxItem } from '../../contract/approval/request.ts';
import type { JsonObject } from '../../contract/json.ts';
import type { ShowField } from '../../judge/rule-line.ts';
import { listOutdatedFacts } from '../../policy/call/fact-rows.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { listFactRows } from './shown-values.ts';
import { FormattedValue, ValueRows } from './value-rows.tsx';
import { Values } from './values.tsx';

interface ContextProps {
  readonly facts: NonNullable<InboxItem['facts']>;
  /** The arguments, from which a fact can take its currency or its link. */
  readonly input: JsonObject;
  readonly show: readonly ShowField[];
  readonly clock: Clock;
}

/** Shows the latest facts from the agent's program, and those that approvers saw instead. */
export function CallContext({ facts, ...shown }: ContextProps): Html {
  const outdated = listOutdatedFacts(facts);
  return (
    <>
      <FactList heading={outdated.length === 0 ? 'Facts' : 'Latest facts'} facts={facts} {...shown} />
      {outdated.map((seen) => (
        <FactList heading={`Facts when ${seen.by} decided`} facts={seen} {...shown} />
      ))}
    </>
  );
}

/** Shows the facts that help to decide, and folds the whole `context`. */
function FactList({ heading, facts, input, show, clock }: ContextProps & { heading: string }): Html {
  const { context, read, time } = facts;
  const rows = listFactRows({ input, context }, read, show, clock.zone);
  return (
    <section>
      <h2>
        {escapeMisleadingCharacters(heading)} <small>from your application, {clock.formatAge(time)}</small>
      </h2>
      <ValueRows pairs={rows.map((row) => [row.label, <FormattedValue shown={row} />])} />
      <details class="more all-facts" open={read.includes('')}>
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
