import type { RunState } from '../../contract/run/run.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';

export function RunWarnings({ run: { warnings = [] } }: { run: Pick<RunState, 'warnings'> }): Html {
  return (
    <>
      {warnings.map(({ text }) => (
        <section class="notice">
          <p>
            <b>Warning:</b> {escapeMisleadingCharacters(text)}
          </p>
        </section>
      ))}
    </>
  );
}
