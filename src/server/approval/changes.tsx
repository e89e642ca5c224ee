import { diffWordsWithSpace } from 'diff';
import type { Action } from '../../contract/action.ts';
import type { Html } from '../frame/icon.tsx';
import { Quote, escapeMisleadingCharacters } from '../frame/escape-text.tsx';

// Comparing more words takes seconds, and the result is unreadable.
const MOST_MARKS = 500;

/** Shows the changes of an approver beside the proposed text. */
export function PayloadChanges({ before, after, by }: { before: Action; after: Action; by: string }): Html {
  const names = Object.keys({ ...before.payload, ...after.payload });
  const changed = names.filter((name) => formatPayloadField(before, name) !== formatPayloadField(after, name));
  return (
    <>
      {changed.map((name) => {
        const [was, willBe] = [formatPayloadField(before, name), formatPayloadField(after, name)];
        const parts = diffWordsWithSpace(was, willBe, { maxEditLength: MOST_MARKS });
        return (
          <div class="versions">
            <Quote who={`${name}, changed by ${by}`}>
              <pre>
                {parts
                  ?.filter(({ removed }) => !removed)
                  .map(({ added, value }) =>
                    added ? <ins>{escapeMisleadingCharacters(value)}</ins> : escapeMisleadingCharacters(value),
                  ) ?? escapeMisleadingCharacters(willBe)}
              </pre>
            </Quote>
            <Quote who={`${name}, proposed`}>
              <pre>
                {parts
                  ?.filter(({ added }) => !added)
                  .map(({ removed, value }) =>
                    removed ? <del>{escapeMisleadingCharacters(value)}</del> : escapeMisleadingCharacters(value),
                  ) ?? escapeMisleadingCharacters(was)}
              </pre>
            </Quote>
          </div>
        );
      })}
    </>
  );
}

function formatPayloadField({ payload }: Action, name: string): string {
  const value = Object.hasOwn(payload, name) ? payload[name] : undefined;
  return typeof value === 'string' ? value : value === undefined ? '' : JSON.stringify(value, null, 2);
}
