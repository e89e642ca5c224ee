import type { UsageDeps } from '../../activities/agent/workflow/model-usage.ts';
import { explainMissingPrice, priceModelCall } from '../../integrations/models/prices.ts';
import type { RoleOptions } from './role-options.ts';

export function createUsageDeps({ store }: RoleOptions): UsageDeps {
  return { store, priceModelCall, explainMissingPrice };
}
