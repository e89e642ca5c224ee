import type { UsageDeps } from '../../activities/agent/workflow/model-usage.ts';
import type { RoleOptions } from './role-options.ts';

export function createUsageDeps({ store }: RoleOptions): UsageDeps {
  return { store };
}
