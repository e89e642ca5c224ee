import type { Html } from './icon.tsx';

/**
 * Keeps Enter in a text field from choosing among the buttons of its form. Browsers press the first button, unless it is
 * disabled.
 */
export function NoDefaultButton(): Html {
  return <input type="submit" disabled hidden />;
}
