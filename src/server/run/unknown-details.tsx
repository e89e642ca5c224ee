import type { ShownArgument } from '../../contract/call/shown-call.ts';
import type { UnknownExplanation } from '../../policy/dispatch/unknown-text.ts';
import { Pairs, Values, type Pair } from '../approval/values.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';

interface DetailsProps {
  readonly unknown: UnknownExplanation;
  readonly viewer: Viewer;
  /** Set if the page says what to check once for several actions. */
  readonly omitsCheck?: boolean;
}

/** Shows when an action with an unknown outcome was sent, what came back, and what to check. */
export function UnknownDetails({ unknown: { sent, quotes, check }, viewer, omitsCheck }: DetailsProps): Html {
  return (
    <div class="unknown-details">
      {sent !== undefined && (
        <p>
          {sent.label} at <time datetime={sent.at}>{viewer.clock.formatDateTimeWithSeconds(sent.at)}</time>.
        </p>
      )}
      {quotes.map(({ label, text }) => (
        <pre class="excerpt">
          <small>{label}</small>
          <code>{escapeMisleadingCharacters(text)}</code>
        </pre>
      ))}
      {!omitsCheck && <p>{check}</p>}
    </div>
  );
}

export function SentValues({ values = [] }: { values: readonly ShownArgument[] | undefined }): Html {
  return values.length === 0 ? <></> : <Pairs pairs={values.map(toPair)} />;
}

function toPair({ label, text, value }: ShownArgument): Pair {
  return [label, <Values value={typeof value === 'object' ? value : text} />];
}

/** Comes after everything else, because it doesn't help with this outcome. */
export function SettingsAdvice({ advice, viewer }: { advice: string | undefined; viewer: Viewer }): Html {
  return advice === undefined || !viewer.isOperator ? <></> : <p class="small">For next time: {advice}</p>;
}
