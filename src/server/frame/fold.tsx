import type { PropsWithChildren } from 'hono/jsx';
import { Icon, type Html } from './icon.tsx';

interface FoldProps {
  readonly label?: string;
  readonly isOpen?: boolean;
}

/** Hides what few readers need, such as IDs, raw arguments and error codes. */
export function Fold({ label = 'Details', isOpen = false, children }: PropsWithChildren<FoldProps>): Html {
  return (
    <details class="more" open={isOpen}>
      <summary>
        <Icon name="right" tone="arrow" /> {label}
      </summary>
      <div>{children}</div>
    </details>
  );
}

/** Folds technical details for some viewers, and shows them directly to the others. */
export function FoldIf({ when, children, ...fold }: PropsWithChildren<FoldProps & { readonly when: boolean }>): Html {
  return when ? <Fold {...fold}>{children}</Fold> : <>{children}</>;
}
