import type { JsonObject } from '../../contract/json.ts';
import { summarizeResult } from '../../policy/review/result-line.ts';
import { Values } from '../approval/values.tsx';
import { escapeMisleadingCharacters, escapeNonAscii } from '../frame/escape-text.tsx';
import { Icon, type Html } from '../frame/icon.tsx';

/** Shows what an action has returned as one line with its link. The line unfolds to the rest. */
export function ActionReceipt({ receipt = {} }: { receipt: JsonObject | undefined }): Html {
  const { line, link, rest } = summarizeResult(receipt);
  if (line === '' && link === undefined) return <></>;
  const text = escapeMisleadingCharacters(line);
  return (
    <div class="action-receipt small">
      {rest === undefined ? (
        text
      ) : (
        <details class="more">
          <summary>
            <Icon name="right" tone="arrow" /> <span>{text}</span>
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
