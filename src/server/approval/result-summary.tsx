import type { ResultLine } from '../../policy/review/result-line.ts';
import { toLabel } from '../../values/label.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { Fold } from '../frame/fold.tsx';
import type { Html } from '../frame/icon.tsx';
import { Values } from './values.tsx';

/** Shows what an action has returned in one line, and folds the rest. The link comes from a server, so it's spelled out. */
export function ResultSummary({ result: { line, link, rest } }: { result: ResultLine }): Html {
  if (line === '' && link === undefined && rest === undefined) return <></>;
  return (
    <div class="result-line">
      <p>
        <b>Result</b> {escapeMisleadingCharacters(line)}{' '}
        {link !== undefined && (
          <a href={link} target="_blank" rel="noreferrer">
            {link}
          </a>
        )}
      </p>
      {rest !== undefined && (
        <Fold label="More of the result">
          <Values value={rest} label={toLabel} />
        </Fold>
      )}
    </div>
  );
}
