import type { PropsWithChildren } from 'hono/jsx';
import { describeEncodedData, splitEncodedData } from '../../values/encoded-data.ts';
import type { Html } from '../frame/icon.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';

// About one screen of a phone.
const BACKGROUND = { lines: 24, characters: 1_600 };
// Approvers must see an ordinary email or ticket whole.
const UNDER_REVIEW = { lines: 150, characters: 8_000 };
// A plan's steps follow its explanation, and must still begin on the first screen.
const LEAD_IN = { lines: 6, characters: 480 };
const CHARACTERS_PER_LINE = 80;

interface Props {
  readonly text: string;
  readonly show?: ((text: string) => Html) | undefined;
  /** Whether the text is part of the action, and not just about it. */
  readonly isUnderReview?: boolean;
  /** Whether the text comes before something that matters more. */
  readonly isLeadIn?: boolean | undefined;
  /** Replaces the plain text, for example with its paragraphs. */
  readonly children?: Html;
}

/** Returns whether a text is too long to stand beside its label. */
export function isLongValue(text: string): boolean {
  return text.length > CHARACTERS_PER_LINE || text.includes('\n');
}

/** Returns the class that moves a value below its label: on any screen, or only on a phone, as for an email address. */
export function classifyWidth(text: string): 'long-value' | 'wide-value' | undefined {
  if (isLongValue(text)) return 'long-value';
  return text.length > CHARACTERS_PER_LINE / 2 || /\S{20}/.test(text) ? 'wide-value' : undefined;
}

/** Shows an argument or a fact, with encoded data folded away. */
export function ValueText({ text, show }: Pick<Props, 'text' | 'show'>): Html {
  return (
    <>
      {splitEncodedData(text).map((part) =>
        part.isEncoded ? (
          <details class="encoded">
            <summary class="link">{describeEncodedData(part.text)}</summary>
            <code>{part.text}</code>
          </details>
        ) : (
          <CollapsibleText text={part.text} show={show} isUnderReview />
        ),
      )}
    </>
  );
}

export function CollapsibleText({
  text,
  show = escapeMisleadingCharacters,
  isUnderReview,
  isLeadIn = false,
  children = show(text),
}: Props): Html {
  const backgroundLimit = isLeadIn ? LEAD_IN : BACKGROUND;
  const limit = isUnderReview === true ? UNDER_REVIEW : backgroundLimit;
  const lines = text.split('\n');
  const height = lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / CHARACTERS_PER_LINE)), 0);
  if (height <= limit.lines && text.length <= limit.characters) return <>{children}</>;
  const size =
    lines.length > limit.lines
      ? `${lines.length.toLocaleString('en')} lines`
      : `${text.length.toLocaleString('en')} characters`;
  return <ShowAll {...{ size, isLeadIn }}>{children}</ShowAll>;
}

/** Folds all but the start. The rest is part of the page, so that the browser's search finds it. */
export function ShowAll({ size, isLeadIn, children }: PropsWithChildren<{ size: string; isLeadIn?: boolean }>): Html {
  return (
    <div class={isLeadIn === true ? 'fold is-lead-in' : 'fold'}>
      <div class="fold-text">{children}</div>
      <details>
        <summary class="link">
          <span class="when-closed">Show all {size}</span>
          <span class="when-open">Show less</span>
        </summary>
      </details>
    </div>
  );
}
