import type { InboxItem } from '../../contract/approval/request.ts';
import type { Json } from '../../contract/json.ts';
import { ownValue } from '../../contract/own-value.ts';
import type { Clock } from '../frame/clock.ts';
import { Icon, type Html } from '../frame/icon.tsx';
import { Pairs, Values, type Pair } from './values.tsx';

/** Shows the facts from the agent's program that the lines of the tool read, and folds the whole `context`. */
export function CallContext({ facts, clock }: { facts: NonNullable<InboxItem['facts']>; clock: Clock }): Html {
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
        Facts <small>from the program, {clock.formatAge(time)}</small>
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
