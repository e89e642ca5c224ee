import type { Html } from '../frame/icon.tsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';

// About one screen of a phone.
const MAX_LINES = 24;
const MAX_CHARACTERS = 1_600;
const CHARACTERS_PER_LINE = 80;

interface Props {
  readonly text: string;
  readonly show?: ((text: string) => Html) | undefined;
  /** Replaces the plain text, for example with its paragraphs. */
  readonly children?: Html;
}

/** Folds a long text behind "Show all". The whole text is part of the page, so that the browser's search finds it. */
export function CollapsibleText({ text, show = escapeMisleadingCharacters, children = show(text) }: Props): Html {
  const lines = text.split('\n');
  const height = lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / CHARACTERS_PER_LINE)), 0);
  if (height <= MAX_LINES && text.length <= MAX_CHARACTERS) return <>{children}</>;
  const size =
    lines.length > MAX_LINES
      ? `${lines.length.toLocaleString('en')} lines`
      : `${text.length.toLocaleString('en')} characters`;
  return (
    <div class="fold">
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
