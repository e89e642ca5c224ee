import { inject } from 'vitest';
import { openMandate, type Mandate, type MandateOptions } from './open-mandate.ts';

export type { Mandate } from './open-mandate.ts';

/**
 * Starts Mandate on the shared Temporal server. By default it uses the namespace of this test file, because parallel
 * files need separate ones. Parallel tests within a file use the file's spare namespaces.
 */
export function startMandate(
  options: MandateOptions & { readonly namespace?: string; readonly bundle?: string } = {},
): Promise<Mandate> {
  const {
    namespace = `pool-${process.env['VITEST_POOL_ID'] ?? '1'}`,
    bundle = inject('workflowBundle'),
    ...rest
  } = options;
  return openMandate({ address: inject('temporalAddress'), namespace, bundle }, rest);
}
