import { inject } from 'vitest';
import { openMandate, type Mandate, type MandateOptions, type Where } from './open-mandate.ts';

export type { Mandate } from './open-mandate.ts';

/**
 * Starts Mandate, by default on the shared Temporal server and in the namespace of this test file, because parallel
 * files need separate ones. Parallel tests within a file use the file's spare namespaces.
 */
export function startMandate(options: MandateOptions & Partial<Where> = {}): Promise<Mandate> {
  const {
    address = inject('temporalAddress'),
    namespace = `pool-${process.env['VITEST_POOL_ID'] ?? '1'}`,
    bundle = inject('workflowBundle'),
    ...rest
  } = options;
  return openMandate({ address, namespace, bundle }, rest);
}
