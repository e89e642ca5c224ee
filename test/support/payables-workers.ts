import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Mandate } from './mandate.ts';
import { PAYABLES_RULES } from './payables.ts';

/** Configures `pay_invoice` for the workers that start from now on. */
export function configurePayables({ config, folder }: Mandate, definition: object, { isListed = true } = {}): void {
  const file = join(folder, 'mandate.rules.yaml');
  if (isListed) writeFileSync(file, PAYABLES_RULES);
  Object.assign(config, {
    kinds: [{ name: 'pay_invoice', module: '', definition }],
    ruled: { kinds: isListed ? ['pay_invoice'] : [], file },
  });
}
