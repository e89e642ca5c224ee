import type { PropsWithChildren } from 'hono/jsx';
import { Icon, type Html } from './icon.tsx';

interface FoldProps {
  readonly label?: string;
  readonly isOpen?: boolean;
  /** A further class. */
  readonly look?: string;
  /** Keeps it open through a live update that moves it. */
  readonly id?: string;
}

/** Hides what few readers need, such as IDs, raw arguments and error codes. */
export function Fold({
  label = 'Details',
  isOpen = false,
  look = '',
  id,
  children,
}: PropsWithChildren<FoldProps>): Html {
  return (
    <details class={`more ${look}`.trim()} id={id} open={isOpen}>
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
