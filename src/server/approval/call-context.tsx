import type { FactChange, InboxItem } from '../../contract/approval/request.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import type { ShowField } from '../../judge/rule-line.ts';
import { listOutdatedFacts } from '../../policy/call/fact-rows.ts';
import { toLabel } from '../../values/label.ts';
import type { Clock } from '../frame/clock.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { listFactRows } from '../../judge/display/shown-values.ts';
import { FormattedValue, ValueRows } from './value-rows.tsx';
import { Values, type Pair } from './values.tsx';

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
      <ChangedFacts changes={facts.changes ?? []} show={shown.show} />
      <FactList heading={outdated.length === 0 ? 'Facts' : 'Latest facts'} facts={facts} {...shown} />
      {outdated.map((seen) => (
        <FactList heading={`Facts when ${seen.by} decided`} facts={seen} {...shown} />
      ))}
    </>
  );
}

/** Shows the old and the new value of each fact whose change has made the call ask. */
function ChangedFacts({ changes, show }: { changes: readonly FactChange[]; show: readonly ShowField[] }): Html {
  if (changes.length === 0) return <></>;
  const pairs = changes.map(({ path, before, after }): Pair => {
    const label = show.find((field) => field.path === `context.${path}`)?.label ?? toLabel(path.replaceAll('.', '_'));
    return [
      label,
      <>
        <del>{formatChanged(before)}</del> → <ins>{formatChanged(after)}</ins>
      </>,
    ];
  });
  return (
    <section class="changed-facts">
      <h2>Changed facts</h2>
      <ValueRows pairs={pairs} />
    </section>
  );
}

function formatChanged(value: Json | undefined): Html {
  return value === undefined ? <b class="danger">missing</b> : <Values value={value} depth={1} />;
}

/** Shows the facts that help to decide, and folds the whole `context`. */
function FactList({ heading, facts, input, show, clock }: ContextProps & { heading: string }): Html {
  const { context, read, time } = facts;
  const rows = listFactRows({ input, context }, read, show, clock.zone);
  return (
    <section>
      <h2>
        {escapeMisleadingCharacters(heading)} <small>looked up {clock.formatAge(time)}</small>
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
