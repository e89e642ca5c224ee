import type { ResultLine } from '../../policy/review/result-line.ts';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';
import { Values } from './values.tsx';

/** Shows what an action has returned in one line, which unfolds to the rest. A server chose the link, so it's spelled out. */
export function ResultSummary({
  result: { line, link, rest },
  label = 'Result',
}: {
  result: ResultLine;
  label?: string;
}): Html {
  if (line === '' && link === undefined && rest === undefined) return <></>;
  const text = (
    <span>
      <b>{label}</b> {escapeMisleadingCharacters(line)}
    </span>
  );
  return (
    <div class="result-line small">
      {rest === undefined ? (
        text
      ) : (
        <details class="more">
          <summary>
            <Icon name="right" tone="arrow" /> {text}
          </summary>
          <Values value={rest} />
        </details>
      )}
      {link !== undefined && (
        <p>
          <a href={link} rel="noreferrer">
            {escapeNonAscii(link)}
          </a>
        </p>
      )}
    </div>
  );
}
