import type { PropsWithChildren } from 'hono/jsx';
import { Fold } from '../frame/fold.tsx';
import type { Viewer } from '../frame/frame.tsx';
import type { Html } from '../frame/icon.tsx';

/** Returns whether the viewer has a use for hashes and the commands that check them. */
export function verifiesLedger({ isOperator, isAuditor }: Viewer): boolean {
  return isOperator || isAuditor;
}

/** Shows raw fields and hashes to operators and auditors, and folds them for everyone else. */
export function AuditDetails({ viewer, children }: PropsWithChildren<{ viewer: Viewer }>): Html {
  return verifiesLedger(viewer) ? <>{children}</> : <Fold>{children}</Fold>;
}
