import type { PropsWithChildren } from 'hono/jsx';
import { Icon, type Html } from './icon.tsx';

/** Hides what few readers need, such as IDs, raw arguments and error codes. */
export function Fold({ label = 'Details', children }: PropsWithChildren<{ label?: string }>): Html {
  return (
    <details class="more">
      <summary>
        <Icon name="right" tone="arrow" /> {label}
      </summary>
      <div>{children}</div>
    </details>
  );
}
